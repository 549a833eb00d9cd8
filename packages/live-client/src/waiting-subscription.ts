/**
 * A page's subscription, which outlives those on the server (PC6 to PC9). Like a Kafka consumer, it reads a missing or
 * recreated topic once it appears, from its beginning or its last cursor. The other topics continue meanwhile.
 */
import { formatCursor, mergeCursor, parseCursor, type Problem } from "@vitrine/api";
import type { Start } from "./browser-types.ts";
import { nextCallNumber } from "./call-order.ts";
import type { LiveSocket } from "./live-socket.ts";
import type { KeyIds, RecordsEvent, RecordsHandle, RecordsHandlers, RecordsRequest } from "./live-types.ts";
import { notifyAll } from "./notify-listeners.ts";
import { watchRows } from "./watch-rows.ts";

/** The minimum interval between retries for a topic that exists but is still rejected. */
const RETRY_MS = 1_000;

type Request = Omit<RecordsRequest, "from"> & { readonly from: ReadonlyMap<string, string> };

interface Handlers extends Omit<RecordsHandlers, "opened"> {
  started?(start: Start): void;
  reset?(): void;
  /** Called when `holdsWrites` may have become false for a topic. */
  released(): void;
  closed(): void;
}

export class WaitingSubscription {
  readonly number = nextCallNumber();
  readonly #socket: LiveSocket;
  readonly #request: Request;
  readonly #handlers: Handlers;
  /** Where a topic starts, if not at `from`: at the last cursor of an ended subscription, or at the beginning. */
  readonly #starts = new Map<string, string>();
  /** Each topic's first cursor, and the keys that the token could read when the server last confirmed it. */
  readonly #started = new Map<string, { readonly cursor: string; readonly keyIds: readonly string[] | undefined }>();
  readonly #handles = new Set<RecordsHandle>();
  readonly #waiting = new Set<string>();
  #stopWatching: (() => void) | undefined;
  #existing: readonly string[] = [];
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
    this.#open([...new Set(request.topics)]);
  }

  /** Whether a record that is written now could be missed, because the server has not chosen the start yet. */
  holdsWrites(topic: string): boolean {
    return (
      !this.#started.has(topic) && !this.#starts.has(topic) && /^(latest|-)/.test(this.#request.from.get(topic) ?? "")
    );
  }

  /** Inside the records handler, it includes the handler's batch. */
  cursor(topic: string, batch = this.#batch): string | null {
    const open = [...this.#handles].map((handle) => handle.cursors().get(topic)).find(Boolean);
    const cursor = parseCursor(open ?? this.#starts.get(topic) ?? "");
    return cursor && formatCursor(batch?.topic === topic && batch.next ? mergeCursor(cursor, batch.next) : cursor);
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const handle of this.#handles) handle[isPaused ? "pause" : "resume"]();
  }

  /** Starts over for another user. `isSameUser`: the token only lost keys, which cannot concern a single key. */
  restart(isSameUser: boolean): void {
    if (isSameUser && this.#request.filter?.key !== undefined) return;
    this.#stop();
    this.#starts.clear();
    this.#started.clear();
    this.#hasRenewed = false;
    this.#notify(() => this.#handlers.reset?.());
    this.#open([...new Set(this.#request.topics)]);
  }

  close(): void {
    this.#stop();
    this.#handlers.closed();
  }

  fail(problem: Problem): void {
    this.close();
    this.#handlers.failed?.(problem);
  }

  #stop(): void {
    this.#run++;
    this.#waiting.clear();
    this.#unwatch();
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const handle of this.#handles) this.#end(handle);
  }

  #end(handle: RecordsHandle): void {
    for (const [topic, cursor] of handle.cursors()) this.#starts.set(topic, cursor);
    this.#handles.delete(handle);
    handle.close();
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
    const starts = topics.map((topic) => [topic, this.#starts.get(topic) ?? this.#request.from.get(topic)!] as const);
    const { gap, caughtUp } = this.#handlers;
    const handle = this.#socket.records(
      { ...this.#request, topics, from: topics.length === 1 ? starts[0]![1] : Object.fromEntries(starts) },
      {
        records: (batch) => this.#inTurn(() => this.#deliver(batch)),
        gap: (lost) => this.#inTurn(() => gap?.(lost)),
        caughtUp: (topic) => {
          this.#hasRenewed = false;
          return this.#inTurn(() => caughtUp?.(topic));
        },
        opened: (cursors, withEarlier, keyIds) => this.#onOpened(cursors, withEarlier, keyIds),
        failed: (problem) => this.#onFailed(handle, topics, problem),
      },
    );
    this.#handles.add(handle);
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
      const [earlier, keyIds] = [this.#started.get(topic), keyIdsByTopic.get(topic)];
      this.#started.set(topic, { cursor: earlier?.cursor ?? cursor, keyIds });
      if (earlier === undefined) {
        this.#notify(() => this.#handlers.started?.({ topic, cursor, hasEarlier: withEarlier.has(topic) }));
        this.#handlers.released();
      } else if (earlier.keyIds && keyIds?.every((id) => earlier.keyIds!.includes(id)) !== true)
        this.#reportGranted(topic, earlier.cursor, cursor);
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
    this.#end(handle);
    const { connection } = this.#socket;
    const isMissing = problem.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION" && problem["partition"] === undefined;
    if (problem.status === 403 && connection.canRenew && !this.#hasRenewed) {
      const run = this.#run;
      this.#hasRenewed = true;
      return void connection.renew().then(() => run === this.#run && this.#open(topics));
    }
    if (!isMissing && !problem.retriable) return this.fail(problem);
    const missing = String(problem["topic"]);
    const others = isMissing ? topics.filter((topic) => topic !== missing) : [];
    for (const topic of topics) if (!others.includes(topic)) this.#waiting.add(topic);
    if (others.length > 0) this.#open(others);
    if (isMissing && !this.#starts.has(missing)) {
      this.#starts.set(missing, "earliest");
      this.#handlers.released();
      // A topic that does not exist has no records to wait for.
      this.#notify(() => this.#handlers.caughtUp?.(missing));
    }
    this.#stopWatching ??= watchRows(
      this.#socket,
      "topics",
      (cell) => String(cell("name")),
      (names) => this.#retryExisting((this.#existing = names)),
    );
    this.#retryExisting(this.#existing);
  }

  #retryExisting(names: readonly string[]): void {
    const available = () => [...this.#waiting].filter((topic) => this.#existing.includes(topic));
    if (!names.some((name) => this.#waiting.has(name))) return;
    this.#timer ??= setTimeout(
      () => {
        this.#timer = undefined;
        const topics = available();
        for (const topic of topics) this.#waiting.delete(topic);
        if (this.#waiting.size === 0) this.#unwatch();
        if (topics.length > 0) this.#open(topics);
      },
      Math.max(0, this.#openedMs + RETRY_MS - performance.now()),
    );
  }

  #unwatch(): void {
    this.#stopWatching?.();
    this.#stopWatching = undefined;
    this.#existing = [];
  }
}
