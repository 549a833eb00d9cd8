/**
 * The console's single connection to the gateway, outside React. Incoming frames are queued and applied to the store in
 * batches, at most every 100 ms, inside an animation frame. The queue is not drained while the view is paused. A hidden
 * tab pauses its subscriptions on the server.
 */
import { type Problem, serdeParameters, type TopicSerdes } from "@vitrine/api";
import type { LiveStatus, RecordsGap, RecordsHandle } from "@vitrine/live-client";
import { currentUser, refreshSession } from "../access/session.ts";
import { recordServerTime } from "./clock.ts";
import { pointInTimeStore } from "./point-in-time.ts";
import { readHistoricalView } from "./historical-view.ts";
import { openSocket } from "./open-socket.ts";
import { startSampler } from "./sampler.ts";
import { foldFrames, forgetView, liveStore, publish } from "./store.ts";
import type { LinkState, TaggedFrame } from "./store.ts";
import type { TailRecord } from "./tail-record.ts";

interface RecordsRequest {
  readonly topic: string;
  /** null: all. */
  readonly partitions: readonly number[] | null;
  readonly from: string;
  readonly previewBytes: number;
  readonly serdes: TopicSerdes;
  readonly isolation: "committed" | "uncommitted";
  readonly credit: { readonly records: number; readonly bytes: number };
}

interface RecordsListener {
  records(records: readonly TailRecord[], bytes: number): void;
  caughtUp(): void;
  current(isCurrent: boolean): void;
  gap(gap: RecordsGap): void;
  opened(): void;
  failed(problem: Problem): void;
}

const flushEveryMs = 100; // views update up to four times a second, and events arrive at any time
const recordsWaitMs = 50; // well below the interval at which a busy tail is drawn
const hiddenFlushMs = 1_000; // a hidden tab gets no animation frames
const lingerMs = 3_000; // keeps a subscription across page navigation
const queueMax = 5_000; // frames queued while paused; the snapshot on resume replaces dropped ones
const staleAfterMs = 2_500; // the clock frame comes every second

interface Watch {
  users: number;
  stop: () => void;
  timer: ReturnType<typeof setTimeout> | null;
}

const eventsView = "events";

/**
 * These summarize the partitions. The server sends views of the same rate together, so at the rate of the partitions'
 * own views, a summary changes in the same frame as its parts. Their other figures still change once a second.
 */
const healthViews: ReadonlySet<string> = new Set(["cluster", "topics", "problems"]);
const partitionViewsHz = 4;

/** The timeline starts with the events that the gateway has retained. */
const eventsFrom = "earliest";

class Connection {
  readonly staleAfterMs = staleAfterMs;
  readonly #socket = openSocket("vitrine-console/0.1");
  readonly #watches = new Map<string, Watch>();
  /** Watched views that the server denied. */
  readonly #denied = new Set<string>();
  #queue: TaggedFrame[] = [];
  #flushTimer: ReturnType<typeof setTimeout> | null = null;
  #lastFlush = 0;
  #paused = false;

  start(): void {
    this.#socket.onStatus((status) => this.#onStatus(status));
    this.#socket.onClock((ts) => {
      recordServerTime(ts, Date.now());
      if (!this.#paused) publish({ ages: this.#socket.ages() });
    });
    document.addEventListener("visibilitychange", () => this.#pauseOrResumeSocket());
    startSampler(() => Date.now());
    this.#socket.start();
  }

  /** Age of the newest frame; null before the first. */
  ageMs(): number | null {
    return this.#socket.ageMs();
  }

  retryNow(): void {
    this.#socket.retryNow();
  }

  reconnect(): void {
    this.#socket.stop();
    this.#socket.start();
  }

  /** Subscribes again after the user's permissions have changed. */
  retryDeniedViews(): void {
    for (const [name, watch] of this.#watches) {
      if (!this.#denied.has(name)) continue;
      watch.stop();
      watch.stop = this.#subscribe(name);
    }
  }

  /** While paused, frames are queued instead of applied. */
  togglePause(): void {
    this.#paused = !this.#paused;
    this.#pauseOrResumeSocket();
    publish({ paused: this.#paused });
    if (!this.#paused) this.#schedule();
  }

  /**
   * Switches every view except the events to a point in time, or to live if `at` is null. Returns whether anything
   * changed.
   */
  showPointInTime(at: string | null): boolean {
    if (at === (pointInTimeStore.getState().pointInTime?.at ?? null)) return false;
    pointInTimeStore.setState({
      pointInTime: at === null ? null : { at, offset: null, ts: null, error: null },
      changes: new Map(),
    });
    if (this.#paused) this.togglePause();
    this.#queue = this.#queue.filter(({ view }) => view === eventsView);
    for (const [name, watch] of this.#watches) {
      if (name === eventsView) continue;
      watch.stop();
      watch.stop = this.#subscribe(name);
    }
    return true;
  }

  /** Subscribes to a view, with reference counting. Returns a function that unsubscribes. */
  watch(name: string): () => void {
    const known = this.#watches.get(name);
    if (known) {
      known.users += 1;
      if (known.timer !== null) clearTimeout(known.timer);
      known.timer = null;
    } else this.#watches.set(name, { users: 1, timer: null, stop: this.#subscribe(name) });
    let released = false;
    return () => {
      if (released) return;
      released = true;
      this.#release(name);
    };
  }

  /** Subscribes to records. The caller manages flow-control credit. */
  records(request: RecordsRequest, listener: RecordsListener): RecordsHandle {
    return this.#socket.records(
      {
        topics: [request.topic],
        ...(request.partitions === null ? {} : { partitions: request.partitions }),
        from: request.from,
        credit: request.credit,
        autoCredit: false,
        isolation: request.isolation,
        maxWaitMs: recordsWaitMs,
        preview: request.previewBytes,
        valueFormat: "schema",
        serdes: serdeParameters(request.serdes),
      },
      {
        records: (batch) =>
          listener.records(
            batch.records.map((record) => ({ ...record, partition: batch.partition })),
            batch.bytes,
          ),
        caughtUp: () => listener.caughtUp(),
        obstacle: (_topic, obstacle) => listener.current(obstacle === null),
        gap: (gap) => listener.gap(gap),
        opened: () => listener.opened(),
        failed: (problem) => {
          if (problem.status === 403) void refreshSession();
          listener.failed(problem);
        },
      },
    );
  }

  #onStatus(status: LiveStatus): void {
    const before = liveStore.getState().link.state;
    const link = linkOf(status);
    publish({ link });
    // A browser does not reveal why a WebSocket handshake failed, and a restarted gateway has lost its sessions.
    if (link.state === before || (link.state === "open" && before === "connecting")) return;
    void refreshSession().then(() => {
      // Another tab may have replaced the session with one that is valid.
      if (link.state === "refused" && before === "open" && currentUser() !== null) this.retryNow();
    });
  }

  #onViewFailed(name: string, { status }: Problem): void {
    if (status !== 403) return;
    this.#denied.add(name);
    this.#queue = this.#queue.filter(({ view }) => view !== name);
    forgetView(name);
    publish();
    void refreshSession();
  }

  #subscribe(name: string): () => void {
    this.#denied.delete(name);
    const { pointInTime } = pointInTimeStore.getState();
    if (pointInTime !== null && name !== eventsView)
      return readHistoricalView(name, pointInTime.at, (frame) => {
        foldFrames([
          { view: name, frame: { t: "restart" } },
          { view: name, frame },
        ]);
        publish();
      });
    return this.#socket.watch(
      name,
      {
        frame: (frame) => this.#enqueue({ view: name, frame }),
        restart: () => this.#enqueue({ view: name, frame: { t: "restart" } }),
        failed: (problem) => this.#onViewFailed(name, problem),
      },
      name === eventsView ? { from: eventsFrom } : healthViews.has(name) ? { hz: partitionViewsHz } : {},
    );
  }

  #release(name: string): void {
    const watch = this.#watches.get(name);
    if (!watch) return;
    watch.users -= 1;
    if (watch.users > 0) return;
    watch.timer = setTimeout(() => {
      watch.stop();
      this.#watches.delete(name);
      this.#denied.delete(name);
    }, lingerMs);
  }

  #pauseOrResumeSocket(): void {
    if (this.#paused || document.hidden) this.#socket.pause();
    else this.#socket.resume();
  }

  #enqueue(frame: TaggedFrame): void {
    this.#queue.push(frame);
    if (this.#queue.length > queueMax) this.#queue.splice(0, this.#queue.length - queueMax);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#flushTimer !== null || this.#paused || this.#queue.length === 0) return;
    const waitMs = Math.max(0, this.#lastFlush + flushEveryMs - performance.now());
    this.#flushTimer = setTimeout(() => {
      if (document.hidden) setTimeout(() => this.#flush(), hiddenFlushMs);
      else requestAnimationFrame(() => this.#flush());
    }, waitMs);
  }

  #flush(): void {
    this.#flushTimer = null;
    if (this.#paused) return;
    this.#lastFlush = performance.now();
    const frames = this.#queue;
    this.#queue = [];
    foldFrames(frames);
    publish();
  }
}

function linkOf(status: LiveStatus): LinkState {
  switch (status.state) {
    case "live":
      return { state: "open" };
    case "refused":
      return { state: "refused", detail: status.reason ?? "" };
    case "idle":
    case "connecting":
      // Only the first attempt counts as connecting; later ones are reconnects.
      return { state: status.attempt === 0 && liveStore.getState().link.state !== "lost" ? "connecting" : "lost" };
    case "waiting":
    case "stopped":
      return { state: "lost" };
  }
}

export function describeGap({
  partition,
  from,
  to,
  reason,
}: Pick<RecordsGap, "partition" | "from" | "to" | "reason">): string {
  const range = `Partition ${partition}, offsets ${from.toLocaleString("en-US")} up to ${to.toLocaleString("en-US")}`;
  switch (reason) {
    case "retention":
      return `${range}: deleted by retention before they could be read.`;
    case "truncated":
      return (
        `Partition ${partition}: the log was truncated to offset ${to.toLocaleString("en-US")} after a leader ` +
        "election; records from that offset on no longer exist."
      );
    case "topic_recreated":
      return `Partition ${partition}: the topic was deleted and recreated; the old records are gone and reading restarted.`;
    case "sampled":
      return `${range}: skipped because records arrive faster than the page can show them.`;
    case "not_searched":
      return `${range}: not searched for matching records. Use Search to read them.`;
    case "too_large":
      return `${range}: too large to be sent.`;
    default:
      return `${range}: missing (${reason}).`;
  }
}

export const connection = new Connection();
export type { RecordsHandle } from "@vitrine/live-client";
