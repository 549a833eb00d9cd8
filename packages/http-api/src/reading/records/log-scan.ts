/**
 * The source of a bounded read that fetches for itself. Unlike a tail, it gives up on unavailable partitions, and
 * rejects a position outside the log unless the caller lets it move (RD13).
 */
import { offsetOutOfRange, rejectAs, throwProblem } from "@vitrine/api";
import { isInTopic, type Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  Consumer,
  eventOf,
  isPermanentReadError,
  listConfirmedEnds,
  mayEndBeStale,
  sleep,
  unreadable,
} from "@vitrine/kafka-client";
import type { ConsumerBatch, Failure, TailEvent } from "@vitrine/kafka-client";
import type { Positions, RecordsEvent, Source } from "../reader/reader-state.ts";
import { isSelected, type KeySet } from "../shared-tail/state/key-index.ts";
import type { LogOffsets } from "../shared-tail/state/partition-buffer.ts";
import type { ReadOptions } from "./read-options.ts";

/** How long to retry fetches. With several partitions, an unavailable one is reported sooner. */
const RETRY_TIMEOUT_ONE_MS = 5_000;
const RETRY_TIMEOUT_MANY_MS = 1_000;
/** A read with a key filter may find nothing in a long log. After this long, it returns its cursor. */
const SCAN_MS = 5_000;
const FETCH_BYTES_MIN = 64 * 1024;

/** A bounded read in progress. */
export interface Page {
  readonly topic: TopicInfo;
  readonly options: ReadOptions;
  readonly keys: KeySet | null;
  readonly signal: AbortSignal;
  /** Both are set when the first source is open. */
  start: Map<number, Position> | null;
  waitUntilMs: number;
  /** Of the records so far. */
  count: number;
  sizeBytes: number;
}

export class LogScan implements Source {
  readonly isDone = false;
  readonly logs = new Map<number, LogOffsets>();
  readonly failures = new Map<number, Failure>();
  readonly #engine: Engine;
  readonly #page: Page;
  readonly #consumer: Consumer;
  readonly #positions: Map<number, Position>;
  readonly #events: TailEvent[] = [];
  /** The partitions that were read up to an end that covers every acknowledged record. */
  readonly #confirmed = new Set<number>();
  readonly #startMs = performance.now();
  /** Whether the last round had failures, and did not wait for records. */
  #needsRetry = false;

  constructor(engine: Engine, page: Page, positions: Positions) {
    this.#engine = engine;
    this.#page = page;
    this.#positions = new Map(positions);
    const { isolation, partitions } = page.options;
    this.#consumer = new Consumer(engine, { isolation, offsetReset: "latest", prefetchBytes: 0 });
    const { name: topic, topicId } = page.topic;
    this.#consumer.assign(partitions.map((partition) => ({ topic, partition })));
    for (const [partition, at] of positions) this.#consumer.seek({ topic, partition }, { ...at, topic: topicId });
  }

  positions(): Positions {
    return this.#positions;
  }

  poll(): TailEvent | null {
    const event = this.#events.shift() ?? null;
    if (event !== null && "next" in event) this.#positions.set(event.partition, event.next);
    return event;
  }

  /** Fetches the partitions that are behind, or else waits for a first record. Returns false if the read is over. */
  async load(): Promise<boolean> {
    const { options, keys, count, waitUntilMs } = this.#page;
    if (this.#needsRetry && !(await this.#backOff())) return false;
    if (keys !== null && performance.now() >= Math.max(waitUntilMs, this.#startMs + SCAN_MS)) return false;
    const isBelow = (at: number, end = Infinity) => !this.logs.has(at) || this.#positions.get(at)!.offset < end;
    const open = options.partitions.filter((at) => isBelow(at, options.until ?? Infinity));
    const isRetried = (at: number) => this.failures.has(at) && !this.#confirmed.has(at);
    const behind = open.filter((at) => isBelow(at, this.logs.get(at)?.end) || isRetried(at));
    if (behind.length === 0 && !(await this.confirmEnds(open))) {
      this.#needsRetry = this.failures.size > 0;
      return true;
    }
    const available = open.filter((at) => !this.failures.has(at));
    const waitMs = waitUntilMs - performance.now();
    if (behind.length > 0) await this.#fetch(behind, 0);
    else if (count === 0 && waitMs > 0 && available.length > 0) await this.#fetch(available, waitMs);
    else return false;
    this.#needsRetry = behind.length > 0 && this.failures.size > 0;
    return true;
  }

  /** For partitions at their fetched end. Returns false if one has a later end, or a failure, as a result (RD14). */
  async confirmEnds(reached: readonly number[]): Promise<boolean> {
    const { options, signal } = this.#page;
    const topic = this.#engine.topicById(this.#page.topic.topicId) ?? this.#page.topic;
    const partitions: number[] = [];
    for (const at of reached) {
      if (this.#confirmed.has(at)) continue;
      if (mayEndBeStale(topic, at, this.#positions.get(at)!, this.logs.get(at)!.end)) partitions.push(at);
      else this.#confirmed.add(at);
    }
    if (partitions.length === 0) return true;
    const listed = await listConfirmedEnds(this.#engine, topic, { partitions, isolation: options.isolation, signal });
    for (const [at, { error, offset: end }] of listed) {
      const log = this.logs.get(at)!;
      if (end > log.end) this.logs.set(at, { ...log, end, highWatermark: Math.max(end, log.highWatermark) });
      if (error !== "NONE") this.failures.set(at, unreadable(this.#engine, topic.name, at, error));
      else if (end <= this.#positions.get(at)!.offset) this.#confirmed.add(at);
    }
    return partitions.every((at) => this.#confirmed.has(at));
  }

  /** Returns false if the failures are reported instead. */
  async #backOff(): Promise<boolean> {
    const timeoutMs = this.#positions.size === 1 ? RETRY_TIMEOUT_ONE_MS : RETRY_TIMEOUT_MANY_MS;
    const leftMs = this.#startMs + timeoutMs - performance.now();
    const isPermanent = this.failures.values().every(({ error }) => isPermanentReadError(error));
    if (isPermanent || leftMs <= 0 || this.#page.count > 0) return false;
    await sleep(Math.min(100, leftMs), undefined, this.#engine);
    return !this.#page.signal.aborted;
  }

  async #fetch(partitions: readonly number[], maxWaitMs: number): Promise<void> {
    const { options, keys, count, sizeBytes, signal } = this.#page;
    const { name: topic, topicId } = this.#page.topic;
    const current = this.#engine.topicById(topicId) ?? rejectDeleted(topic);
    const maxRecords = keys === null ? options.limit - count : Infinity;
    const maxBytes = Math.min(options.bytes - sizeBytes, Math.max(FETCH_BYTES_MIN, maxRecords * 2_048));
    const byLeader = Map.groupBy(partitions, (partition) => current.partitions[partition]?.leader);
    const wanted = [...byLeader.values()].flat().map((partition) => ({ topic, partition }));
    const results = await this.#consumer.fetchOnce(wanted, { maxWaitMs, maxBytes, maxRecords }, signal);
    for (const { status, batch } of results) {
      const { partition, position, log, lastError, failure } = status;
      const error = lastError ?? (signal.aborted ? "timeout" : null);
      if (error !== null) {
        if (error !== "timeout" || maxWaitMs === 0)
          this.failures.set(partition, failure ?? unreadable(this.#engine, topic, partition, error));
      } else if (batch?.reset) this.#onReset(batch);
      else if (log !== null) {
        this.#onLog(partition, log);
        if (batch !== null) this.#onRecords(eventOf(batch, topicId) as RecordsEvent);
        else this.#positions.set(partition, { offset: position!.offset, epoch: position!.epoch });
      }
    }
  }

  #onLog(partition: number, log: LogOffsets): void {
    const { offset } = this.#positions.get(partition)!;
    // An offset above the high watermark is valid, because a new leader's high watermark may still be catching up.
    const isHeldBack = offset > log.end && offset <= log.highWatermark;
    if (isHeldBack && this.#page.options.strict && offset === this.#page.start!.get(partition)!.offset)
      throwProblem(offsetOutOfRange({ topic: this.#page.topic.name, partition, offset, ...log }));
    this.failures.delete(partition);
    this.logs.set(partition, log);
  }

  #onRecords(event: RecordsEvent): void {
    const until = this.#page.options.until ?? Infinity;
    const start = this.#positions.get(event.partition)!;
    if (start.offset > until) return;
    const { keys } = this.#page;
    let { records, next } = event;
    if (records.at(-1)!.offset >= until) next = { offset: until, epoch: next.epoch };
    if (keys !== null || next !== event.next)
      records = records.filter((one) => one.offset < until && isSelected(keys, one));
    if (records.length > 0) this.#events.push({ ...event, records, next, start });
    else this.#positions.set(event.partition, next);
  }

  #onReset(batch: ConsumerBatch): void {
    const { topic, partition, next, log } = batch;
    const { reason, from } = batch.reset!;
    if (reason === "topic_recreated") rejectDeleted(topic);
    // Retention moved the log start after the lookup. A request that arrived now would start here.
    const isOvertaken = reason === "retention" && this.#isAtResolvedStart(partition, from);
    if (this.#page.options.strict && !isOvertaken) {
      if (reason === "truncated") rejectTruncated(batch, from);
      throwProblem(offsetOutOfRange({ topic, partition, offset: from.offset, logStart: log!.logStart, end: log!.end }));
    }
    // The ETag covers the start, so that a cache does not keep deleted records.
    if (reason === "retention") this.#page.start!.set(partition, next);
    // The gap comes first, so that the cursor moves even if other partitions fill the page.
    this.#events.unshift(eventOf(batch, this.#page.topic.topicId));
  }

  /**
   * Whether nothing has been read yet, and the server chose the offset: for a position such as `earliest` or `-3`, or
   * for a cursor in a deleted topic of the same name.
   */
  #isAtResolvedStart(partition: number, { offset }: Position): boolean {
    const { start } = this.#page.options;
    const given = start.from === "cursor" ? start.positions.get(partition) : undefined;
    const isGiven = given !== undefined && isInTopic(given, this.#page.topic.topicId);
    return !isGiven && !this.logs.has(partition) && offset === this.#page.start!.get(partition)!.offset;
  }
}

function rejectDeleted(topic: string): never {
  rejectAs("UNKNOWN_TOPIC_OR_PARTITION", `the topic ${topic} was deleted`, { topic, retriable: false });
}

function rejectTruncated({ topic, partition, next: { offset: at } }: ConsumerBatch, from: Position): never {
  const detail =
    `the log of ${topic}-${partition} was truncated at offset ${at}, below the cursor ${from.offset}@${from.epoch}: ` +
    `records read from offset ${at} onwards are no longer in the log`;
  const hint = `discard the records read from offset ${at} onwards and resume there, or add clamp=1`;
  rejectAs("OFFSET_OUT_OF_RANGE", detail, { status: 410, partition, truncated_to: at, hint });
}
