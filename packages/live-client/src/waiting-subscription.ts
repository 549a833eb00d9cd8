/**
 * A page's subscription, which outlives those on the server (PC6 to PC9). Like a Kafka consumer, it reads a missing or
 * recreated topic once it appears, from its beginning or its last cursor. The other topics continue meanwhile.
 */
import { formatCursor, mergeCursor, parseCursor, type Problem } from "@vitrine/api";
import type { Start } from "./browser-types.ts";
import { nextCallNumber } from "./call-order.ts";
import { hasGainedKeys, type Observer } from "./client-activity.ts";
import { firstObstacle, type Freshness, type Obstacle, STARTING } from "./freshness.ts";
import type { LiveSocket } from "./live-socket.ts";
import type { KeyIds, RecordsEvent, RecordsHandle, RecordsHandlers, RecordsRequest } from "./live-types.ts";
import { notifyAll } from "./notify-listeners.ts";
import { wirePositions } from "./subscription.ts";
import { watchRows } from "./watch-rows.ts";

/** The minimum interval between retries for a topic that exists but is still rejected. */
const RETRY_MS = 1_000;
/** The server sends a clock frame every second. */
const FIRST_CLOCK_MS = 4_000;

type Request = Omit<RecordsRequest, "from"> & { readonly from: ReadonlyMap<string, string> };

interface Handlers extends Omit<RecordsHandlers, "opened" | "obstacle"> {
  /** Gets each state, in order with the records. A state may be repeated. */
  freshness(state: Freshness): void;
  started?(start: Start): void;
  reset?(): void;
  readonly observer: Observer | undefined;
  /** Called when `holdsWrites` may have become false for a topic. */
  released(): void;
  closed(): void;
}

/** A topic is being read, is `waiting` until it exists, or is `idle`: closed, or about to be read with a new token. */
interface TopicState {
  reader: RecordsHandle | "waiting" | "idle";
  /** Where it starts, if not at `from`: at the last cursor of an ended subscription, or at the beginning. */
  resumeAt?: string | undefined;
  /** What its reader last reported. */
  obstacle: Obstacle | null;
  /** The `caughtUp` handler has been called for it, or is about to be. */
  hasCaughtUp?: boolean;
  /** It is waiting because it does not exist, and not after a transient error. */
  isMissing?: boolean;
  /** Its first cursor, and the keys that the token could read when the server last confirmed it. */
  started?: { readonly cursor: string; readonly keyIds: readonly string[] | undefined };
}

export class WaitingSubscription {
  readonly number = nextCallNumber();
  readonly #socket: LiveSocket;
  readonly #request: Request;
  readonly #handlers: Handlers;
  readonly #topics = new Map<string, TopicState>();
  #stopWatching: (() => void) | undefined;
  #existing: readonly string[] = [];
  /** After a disconnect or during an outage, `#existing` may lack a new topic. */
  #isListStale = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  /** The batch whose handler is on the stack. */
  #batch: RecordsEvent | undefined;
  /** Incremented by a restart and by `close`, so that work from before is dropped. */
  #run = 0;
  #isPaused = false;
  #hasRenewed = false;
  #openedMs = 0;

  constructor(socket: LiveSocket, request: Request, handlers: Handlers) {
    this.#socket = socket;
    this.#request = request;
    this.#handlers = handlers;
    this.#start();
  }

  /** Whether a record that is written now could be missed, because the server has not chosen the start yet. */
  holdsWrites(topic: string): boolean {
    if (this.#handlers.observer?.isProbe) return false;
    const { started, resumeAt } = this.#topics.get(topic) ?? {};
    return !started && !resumeAt && /^(latest|-)/.test(this.#request.from.get(topic) ?? "");
  }

  /** Inside the records handler, it includes the handler's batch. */
  cursor(topic: string, batch = this.#batch): string | null {
    const cursor = parseCursor(this.#positionOf(topic) ?? "");
    if (cursor === null) return null;
    return formatCursor(batch?.topic === topic && batch.next ? mergeCursor(cursor, batch.next) : cursor);
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const handle of this.#handles()) handle[isPaused ? "pause" : "resume"]();
  }

  /** Starts over for another user. `isSameUser`: the token only lost keys, which cannot concern a single key. */
  restart(isSameUser: boolean): void {
    if (isSameUser && this.#request.filter?.key !== undefined) return;
    this.#stop();
    this.#start();
    this.#notify(() => this.#handlers.reset?.());
  }

  close(): void {
    this.#stop();
    this.#handlers.closed();
  }

  fail(problem: Problem): void {
    this.close();
    this.#handlers.freshness({ ...STARTING, status: "error" });
    this.#handlers.failed?.(problem);
  }

  /** Call it when the connection's state changes, which a topic that is waiting does not notice (PC16). */
  reportFreshness(): void {
    this.#isListStale ||= !this.#socket.isWelcomed;
    const state: Freshness = {
      connection: this.#socket.pageStatus,
      status: [...this.#topics.values()].every(({ hasCaughtUp }) => hasCaughtUp) ? "caught-up" : "loading",
      obstacle: firstObstacle(Array.from(this.#topics, ([name, topic]) => this.#obstacleOf(name, topic))),
    };
    if (this.#request.wantsProgress) this.#notify(() => this.#handlers.freshness(state));
  }

  #obstacleOf(name: string, { reader, isMissing, obstacle }: TopicState): Obstacle | null {
    if (reader !== "waiting") return obstacle;
    if (!isMissing || this.#isListStale) return "unavailable";
    return this.#existing.includes(name) ? "loading" : null;
  }

  #setObstacle(topics: readonly string[], obstacle: Obstacle | null): void {
    for (const topic of topics) this.#topics.get(topic)!.obstacle = obstacle;
    this.reportFreshness();
  }

  #start(): void {
    this.#hasRenewed = false;
    for (const topic of this.#request.topics) this.#topics.set(topic, { reader: "idle", obstacle: "loading" });
    this.#open([...this.#topics.keys()]);
    this.reportFreshness();
  }

  #stop(): void {
    this.#run++;
    this.#unwatch();
    for (const handle of this.#handles()) handle.close();
    this.#move(this.#topics.keys(), "idle");
  }

  /** The only transition. A topic's position survives its reader. */
  #move(topics: Iterable<string>, reader: TopicState["reader"]): void {
    for (const topic of topics) Object.assign(this.#topics.get(topic)!, { resumeAt: this.#positionOf(topic), reader });
  }

  #positionOf(topic: string): string | undefined {
    const { reader, resumeAt } = this.#topics.get(topic) ?? {};
    return (typeof reader === "object" && reader.cursors().get(topic)) || resumeAt;
  }

  #handles(): Set<RecordsHandle> {
    return new Set(Array.from(this.#topics.values(), ({ reader }) => reader).filter((one) => typeof one === "object"));
  }

  /** Serializes the handler calls, because topics that appear later have separate subscriptions. */
  #inTurn<Result>(call: () => Result | Promise<Result>): Promise<Result | undefined> {
    const run = this.#run;
    const done = this.#turn.then(() => (run === this.#run ? call() : undefined));
    this.#turn = done.catch(() => {});
    return done;
  }

  #notify(listener: () => void): void {
    void this.#inTurn(() => notifyAll([listener], (call) => call()));
  }

  #open(topics: readonly string[]): void {
    this.#openedMs = performance.now();
    const starts = new Map(topics.map((topic) => [topic, this.#positionOf(topic) ?? this.#request.from.get(topic)!]));
    const { gap, caughtUp, observer } = this.#handlers;
    const handle = this.#socket.records(
      { ...this.#request, topics, from: wirePositions(topics, starts) },
      {
        records: (batch) => this.#inTurn(() => this.#deliver(batch)),
        gap: (lost) => this.#inTurn(() => gap?.(lost)),
        caughtUp: (topic) => {
          this.#hasRenewed = false;
          this.#topics.get(topic)!.hasCaughtUp = true;
          return this.#inTurn(() => caughtUp?.(topic));
        },
        obstacle: (topic, obstacle) => this.#setObstacle([topic], obstacle),
        logStart: (partition, offset) => observer && this.#notify(() => observer.logStart?.(partition, offset)),
        expired: () => observer && this.#notify(() => observer.expired?.()),
        opened: (cursors, withEarlier, keyIds) => this.#onOpened(cursors, withEarlier, keyIds),
        failed: (problem) => this.#onFailed(handle, topics, problem),
      },
    );
    this.#move(topics, handle);
    if (this.#isPaused) handle.pause();
  }

  #deliver(batch: RecordsEvent): void | Promise<void> {
    this.#batch = batch;
    try {
      return this.#handlers.records(batch);
    } finally {
      this.#batch = undefined;
    }
  }

  #onOpened(cursors: ReadonlyMap<string, string>, withEarlier: ReadonlySet<string>, keyIdsByTopic: KeyIds): void {
    for (const [topic, cursor] of cursors) {
      const state = this.#topics.get(topic)!;
      const [earlier, keyIds] = [state.started, keyIdsByTopic.get(topic)];
      state.started = { cursor: earlier?.cursor ?? cursor, keyIds };
      this.#notify(() => this.#handlers.observer?.keys?.(topic, keyIds));
      if (earlier === undefined) {
        this.#notify(() => this.#handlers.started?.({ topic, cursor, hasEarlier: withEarlier.has(topic) }));
        this.#handlers.released();
      } else if (hasGainedKeys(earlier.keyIds, keyIds)) this.#reportGranted(topic, earlier.cursor, cursor);
    }
  }

  /** The subscription has passed the records of its new keys up to `cursor` (PC14). */
  #reportGranted(topic: string, firstCursor: string, cursor: string): void {
    const first = parseCursor(firstCursor);
    for (const [partition, { offset: to }] of parseCursor(cursor) ?? []) {
      const from = first?.get(partition)?.offset ?? 0;
      if (from < to) this.#notify(() => this.#handlers.gap?.({ topic, partition, from, to, reason: "granted" }));
    }
  }

  #onFailed(handle: RecordsHandle, topics: readonly string[], problem: Problem): void {
    handle.close();
    this.#move(topics, "idle");
    const isMissing = problem.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION" && problem["partition"] === undefined;
    this.#setObstacle(topics, "loading");
    if (problem.status === 403 && this.#socket.canRenew && !this.#hasRenewed) {
      const run = this.#run;
      this.#hasRenewed = true;
      return void this.#socket.renew().then(() => run === this.#run && this.#open(topics));
    }
    if (!isMissing && !problem.retriable) return this.fail(problem);
    const missing = String(problem["topic"]);
    const { observer } = this.#handlers;
    this.#notify(() => (isMissing ? observer?.missing?.(missing) : observer?.retrying(problem)));
    const others = isMissing ? topics.filter((topic) => topic !== missing) : [];
    this.#move(topics, "waiting");
    if (others.length > 0) this.#open(others);
    const state = this.#topics.get(missing);
    if (isMissing && state && !state.resumeAt) {
      state.resumeAt = "earliest";
      this.#handlers.released();
      // A topic that does not exist has no records to wait for.
      state.hasCaughtUp = true;
      this.#notify(() => this.#handlers.caughtUp?.(missing));
    }
    for (const topic of topics) this.#topics.get(topic)!.isMissing = isMissing;
    this.#stopWatching ??= this.#watchTopics();
    this.reportFreshness();
    this.#retryExisting(this.#existing);
  }

  #watchTopics(): () => void {
    this.#isListStale = false;
    const nameOf = (cell: (column: string) => unknown) => String(cell("name"));
    const stopRows = watchRows(this.#socket, "topics", nameOf, (names) => this.#retryExisting(names));
    const setStale = (isStale: boolean) => {
      if (isStale === this.#isListStale) return;
      this.#isListStale = isStale;
      this.reportFreshness();
    };
    // An outage can also hold back the request for the list, and then no clock frame reports it.
    const silence = setTimeout(setStale, FIRST_CLOCK_MS, true);
    const stopClock = this.#socket.onClock((_serverTs, hasOutage) => {
      clearTimeout(silence);
      setStale(hasOutage);
    });
    return () => {
      clearTimeout(silence);
      stopRows();
      stopClock();
    };
  }

  #retryExisting(names: readonly string[]): void {
    const hasChanged = this.#request.topics.some((topic) => names.includes(topic) !== this.#existing.includes(topic));
    this.#existing = names;
    if (hasChanged) this.reportFreshness();
    const isWaiting = (topic: string) => this.#topics.get(topic)?.reader === "waiting";
    const retry = () => {
      this.#timer = undefined;
      const topics = this.#existing.filter(isWaiting);
      if (topics.length > 0) this.#open(topics);
      if (!this.#request.topics.some(isWaiting)) this.#unwatch();
    };
    const delayMs = Math.max(0, this.#openedMs + RETRY_MS - performance.now());
    if (names.some(isWaiting)) this.#timer ??= setTimeout(retry, delayMs);
  }

  #unwatch(): void {
    this.#stopWatching?.();
    clearTimeout(this.#timer);
    this.#stopWatching = this.#timer = undefined;
    this.#existing = [];
  }
}
