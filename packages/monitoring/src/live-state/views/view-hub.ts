import { defaultHz, eventConcerns, maxHz, type Row, viewCols, viewName, type ViewSpec } from "@vitrine/api";
import { ContainedErrors } from "@vitrine/core";
import type { Visibility, VisibilitySource } from "@vitrine/kafka-client/engine";
import type { LiveSource } from "../source.ts";
import { type ViewQuery, viewQuery } from "./view-query.ts";
import { visibleEntry } from "./visible.ts";

/** A view message. `body` is the JSON of all its fields except `t`, `id` and `seq`. */
export interface ViewMessage {
  readonly t: "snap" | "delta" | "event" | "gap";
  readonly seq: number;
  readonly body: string;
  /** Event cursor to resume after this message; null: unchanged. */
  readonly next: string | null;
}

/** The destination of a view's messages: a WebSocket or an SSE stream. */
export interface ViewSink {
  write(messages: readonly ViewMessage[]): void;
  /** Backpressure. Skipped changes are included in a later message. */
  blocked(): boolean;
  /** The subscription ended with an error. No messages follow. */
  failed?(error: unknown): void;
}

/**
 * A client with several views. Those with the same rate are sent together, so the client never has a partition that is
 * offline in one view while another still counts it as online.
 */
export interface ViewPeer {
  /** Delivers at once all messages that `write` gives to the peer's sinks. */
  together(write: () => void): void;
}

export interface ViewRequest {
  readonly view: ViewSpec;
  readonly hz?: number | undefined;
  readonly from?: string | undefined;
  readonly sink: ViewSink;
  readonly peer?: ViewPeer;
}

export interface ViewSubscription {
  /** The granted frames per second. 0 if the view only pushes events. */
  readonly hz: number;
  /** Sends the first messages. Call it once, after confirming the subscription to the client. */
  begin(): void;
  /** Stops deltas. Events continue. */
  pause(): void;
  /** Sends a snapshot, and resumes deltas. */
  resume(): void;
  close(): void;
}

interface Sub {
  readonly view: ViewSpec;
  readonly name: string;
  readonly currentVisibility: VisibilitySource;
  /** The query applies `visibility`. Both are replaced when the viewer's permissions change. */
  query: ViewQuery;
  visibility: Visibility | undefined;
  readonly intervalMs: number;
  readonly sink: ViewSink;
  readonly peer: ViewPeer;
  seq: number;
  /** The table version that the subscriber has. */
  since: number;
  eventIndex: number;
  dueMs: number;
  paused: boolean;
  needsSnap: boolean;
  unwatch: () => void;
}

/** A delta, encoded once for all subscribers at the same version. `text` is null if nothing changed. */
type DeltaBody = { readonly lost: true } | { readonly lost: false; readonly text: string | null };
/** The deltas of one tick, by visibility and then by version and view. */
type DeltaBodies = Map<Visibility | undefined, Map<string, DeltaBody>>;

/** Divides the intervals of both 10 Hz and 4 Hz. */
const TICK_MS = 50;
/** The hub sleeps until its source reports a change. Permissions change without a report, so it checks this often. */
const SLEEP_MS_MAX = 2_000;
/**
 * Views with at most this interval stay due while idle, so their first change is sent at the next tick. Slower views
 * have totals that change constantly.
 */
const FAST_INTERVAL_MS = 250;

/**
 * Serves live views from one source to all subscribers. On each tick it reads and encodes the changes for the due
 * subscribers, once per view, version and visibility. A lagging subscriber costs a version number and a ring index,
 * never a queue.
 */
export class ViewHub {
  readonly #source: LiveSource;
  readonly #subs = new Set<Sub>();
  readonly #stopEvents: () => void;
  readonly #stopChanges: () => void;
  readonly #nowMs: () => number;
  readonly #errors: ContainedErrors;
  #timer: NodeJS.Timeout | null = null;
  #firesAtMs = Infinity;
  /** The source has reported a change that no tick has seen. */
  #hasNews = false;
  #isTicking = false;

  constructor(source: LiveSource, options: { readonly nowMs?: () => number; readonly errors?: ContainedErrors } = {}) {
    this.#source = source;
    this.#nowMs = options.nowMs ?? Date.now;
    this.#errors = options.errors ?? new ContainedErrors({ nowMs: () => performance.now() });
    this.#stopEvents = source.onEvents(() => this.#pushEvents());
    this.#stopChanges = source.onChange((isSecond) => (isSecond ? this.#runTick() : this.#onNews()));
  }

  get size(): number {
    return this.#subs.size;
  }

  /** `from` must be a cursor that the ring can read; see `EventRing.resume`. */
  subscribe(options: ViewRequest, currentVisibility: VisibilitySource = () => undefined): ViewSubscription {
    const visibility = currentVisibility();
    const { view, sink } = options;
    const hz = Math.min(options.hz ?? defaultHz(view), maxHz(view));
    const sub: Sub = {
      view,
      name: viewName(view),
      query: viewQuery(this.#source.tables, view, this.#source.selfId, visibility),
      currentVisibility,
      visibility,
      intervalMs: hz === 0 ? 0 : Math.max(TICK_MS, Math.round(1000 / hz / TICK_MS) * TICK_MS),
      sink,
      peer: options.peer ?? { together: (write) => write() },
      seq: 0,
      since: 0,
      eventIndex: this.#source.events.end,
      dueMs: 0,
      paused: false,
      needsSnap: true,
      unwatch: () => {},
    };
    return {
      hz,
      begin: () => this.#update(sub, () => this.#begin(sub, options.from)),
      pause: () => {
        sub.paused = true;
      },
      resume: () => {
        if (!sub.paused) return;
        sub.paused = false;
        sub.needsSnap = true;
        this.#update(sub, () => this.#snap(sub));
        this.#tickIn(TICK_MS);
      },
      close: () => this.#remove(sub),
    };
  }

  close(): void {
    this.#stopEvents();
    this.#stopChanges();
    this.#subs.clear();
    this.#stopTimer();
  }

  /** One round of the ticker; tests call it with their own time. */
  tick(nowMs: number): void {
    for (const sub of this.#subs) this.#followVisibility(sub);
    const due = [...this.#subs].filter(
      (sub) => sub.intervalMs > 0 && untilDueMs(sub, nowMs) <= 0 && !sub.paused && !sub.sink.blocked(),
    );
    const waiting = [...this.#subs].filter((sub) => sub.intervalMs === 0 && !sub.sink.blocked());
    if (due.length > 0) this.#source.refresh();
    // Without a refresh, changes may still be waiting in the source.
    this.#hasNews &&= due.length === 0 && this.#subs.values().some((sub) => sub.intervalMs > 0 && !sub.paused);
    const bodies: DeltaBodies = new Map();
    const { version } = this.#source.tables;
    for (const [peer, subs] of Map.groupBy(due, (sub) => sub.peer))
      peer.together(() => this.#servePeer(subs, nowMs, version, bodies));
    // Push-only subscribers catch up on events that they missed while blocked.
    for (const sub of waiting) {
      this.#update(sub, () => {
        this.#sendEvents(sub);
        if (sub.needsSnap) this.#snap(sub);
      });
    }
  }

  #servePeer(due: readonly Sub[], nowMs: number, version: number, bodies: DeltaBodies): void {
    const usedIntervals = new Set<number>();
    for (const sub of due) {
      const { seq } = sub;
      this.#update(sub, () => {
        this.#sendEvents(sub);
        if (sub.needsSnap) this.#snap(sub);
        else this.#delta(sub, nowMs, version, bodies);
      });
      if (sub.seq !== seq || sub.intervalMs > FAST_INTERVAL_MS) usedIntervals.add(sub.intervalMs);
    }
    // At most one frame is sent per interval. Fast views stay due until one of them has had a frame, and then all wait.
    for (const sub of due)
      if (usedIntervals.has(sub.intervalMs)) sub.dueMs = (Math.floor(nowMs / sub.intervalMs) + 1) * sub.intervalMs;
  }

  /** An error ends only this subscription, and is reported to its sink. */
  #update(sub: Sub, update: () => void): void {
    try {
      this.#followVisibility(sub);
      update();
    } catch (error) {
      this.#errors.take("view", `the view ${sub.name}`, error);
      this.#remove(sub);
      this.#errors.run("view", `the view ${sub.name}`, () => sub.sink.failed?.(error));
    }
  }

  /** After a change, the next tick sends a snapshot, which drops the rows that became hidden and adds the others. */
  #followVisibility(sub: Sub): void {
    const visibility = sub.currentVisibility();
    if (visibility === sub.visibility) return;
    sub.visibility = visibility;
    sub.query = viewQuery(this.#source.tables, sub.view, this.#source.selfId, visibility);
    sub.needsSnap = true;
    sub.dueMs = 0;
  }

  #begin(sub: Sub, from: string | undefined): void {
    sub.dueMs =
      this.#subs.values().find((one) => one.peer === sub.peer && one.intervalMs === sub.intervalMs)?.dueMs ?? 0;
    this.#subs.add(sub);
    sub.unwatch = this.#source.watch?.(sub.view) ?? sub.unwatch;
    this.#tickIn(TICK_MS);
    this.#source.refresh();
    const { events } = this.#source;
    const start = from === undefined ? null : events.resume(from);
    if (start !== null) {
      if (start.gap !== null) this.#write(sub, "gap", `"reason":"${start.gap}"`, null);
      sub.eventIndex = start.index;
      this.#sendEvents(sub);
    } else sub.eventIndex = events.end;
    this.#snap(sub);
  }

  #pushEvents(): void {
    for (const sub of this.#subs) this.#update(sub, () => this.#sendEvents(sub));
    this.#onNews();
  }

  #sendEvents(sub: Sub): void {
    const { events } = this.#source;
    if (sub.eventIndex >= events.end || sub.sink.blocked()) return;
    if (sub.eventIndex < events.begin) {
      this.#write(sub, "gap", `"reason":"slow"`, null);
      sub.eventIndex = events.end;
      sub.needsSnap = true;
      this.#snap(sub);
      return;
    }
    const messages: ViewMessage[] = [];
    for (const entry of events.from(sub.eventIndex)) {
      const visible = eventConcerns(sub.view, entry.e) ? visibleEntry(sub.visibility, entry) : null;
      if (visible !== null) messages.push({ t: "event", seq: ++sub.seq, body: visible.body, next: visible.next });
    }
    sub.eventIndex = events.end;
    if (messages.length > 0) sub.sink.write(messages);
  }

  #snap(sub: Sub): void {
    if (sub.sink.blocked()) return;
    this.#source.refresh();
    const { rows, info } = sub.query.snapshot();
    const next = this.#source.events.cursor;
    sub.needsSnap = false;
    sub.since = this.#source.tables.version;
    sub.eventIndex = this.#source.events.end;
    this.#write(sub, "snap", snapBody({ view: sub.view, nowMs: this.#nowMs(), next, rows, info }), next);
  }

  #delta(sub: Sub, nowMs: number, version: number, byVisibility: DeltaBodies): void {
    if (sub.since === version) return;
    const bodies = byVisibility.getOrInsertComputed(sub.visibility, () => new Map<string, DeltaBody>());
    const key = `${sub.since} ${sub.name}`;
    let delta = bodies.get(key);
    if (delta === undefined) {
      const change = sub.query.changesSince(sub.since);
      delta =
        change === "lost" ? { lost: true } : { lost: false, text: change === null ? null : deltaBody(nowMs, change) };
      bodies.set(key, delta);
    }
    if (delta.lost) {
      this.#snap(sub);
      return;
    }
    sub.since = version;
    if (delta.text !== null) this.#write(sub, "delta", delta.text, null);
  }

  #write(sub: Sub, t: ViewMessage["t"], body: string, next: string | null): void {
    sub.sink.write([{ t, seq: ++sub.seq, body, next }]);
  }

  #remove(sub: Sub): void {
    if (this.#subs.delete(sub)) sub.unwatch();
    if (this.#subs.size > 0) return;
    this.#stopTimer();
    this.#hasNews = false;
  }

  #onNews(): void {
    // A tick sends what its own refresh changes. Ages change at every refresh, and must not keep the hub awake.
    if (this.#hasNews || this.#isTicking || this.#subs.size === 0) return;
    this.#hasNews = true;
    this.#tickIn(this.#waitMs());
  }

  #runTick(): void {
    if (this.#subs.size === 0) return;
    this.#stopTimer();
    this.#isTicking = true;
    try {
      this.tick(this.#nowMs());
    } finally {
      this.#isTicking = false;
      this.#tickIn(this.#waitMs());
    }
  }

  /** The time until a subscriber that may lack something can be served. */
  #waitMs(): number {
    const { tables, events } = this.#source;
    const nowMs = this.#nowMs();
    let waitMs = SLEEP_MS_MAX;
    for (const sub of this.#subs) {
      const { paused, needsSnap, intervalMs, since, eventIndex } = sub;
      const lacksRows = needsSnap || (intervalMs > 0 && (this.#hasNews || since !== tables.version));
      if (!paused && (lacksRows || eventIndex < events.end)) waitMs = Math.min(waitMs, untilDueMs(sub, nowMs));
    }
    return Math.max(TICK_MS, waitMs);
  }

  #tickIn(waitMs: number): void {
    const atMs = performance.now() + waitMs;
    if (atMs >= this.#firesAtMs || this.#subs.size === 0) return;
    this.#stopTimer();
    this.#firesAtMs = atMs;
    this.#timer = setTimeout(() => this.#runTick(), waitMs).unref();
  }

  #stopTimer(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#firesAtMs = Infinity;
  }
}

/** The JSON of a `snap` frame's fields, except `t`, `id` and `seq`. */
export function snapBody(snap: {
  readonly view: ViewSpec;
  readonly nowMs: number;
  readonly next: string;
  readonly rows: readonly Row[];
  readonly info: unknown;
}): string {
  const cols = JSON.stringify(viewCols(snap.view));
  const info = snap.info === undefined ? "" : `,"info":${JSON.stringify(snap.info)}`;
  return `"ts":${snap.nowMs},"next":${JSON.stringify(snap.next)},"cols":${cols},"rows":${JSON.stringify(snap.rows)}${info}`;
}

function deltaBody(
  nowMs: number,
  change: { readonly rows: readonly Row[]; readonly gone: readonly string[]; readonly info: unknown },
): string {
  const gone = change.gone.length === 0 ? "" : `,"gone":${JSON.stringify(change.gone)}`;
  const info = change.info === undefined ? "" : `,"info":${JSON.stringify(change.info)}`;
  return `"ts":${nowMs},"rows":${JSON.stringify(change.rows)}${gone}${info}`;
}

/** A delta is due within one interval, unless the clock has been set back (PB112). */
function untilDueMs({ dueMs, intervalMs }: Sub, nowMs: number): number {
  return dueMs - nowMs > intervalMs ? 0 : dueMs - nowMs;
}
