/**
 * A bounded read: fetches from the leaders until it reaches the limit or the log end or, in a long poll, until the
 * first record arrives.
 */
import { offsetOutOfRange } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import type { ErrorName, Position } from "@vitrine/core";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  Admin,
  earlierPositions,
  EARLIEST,
  fetchFromLeader,
  isPermanentReadError,
  LATEST,
  type LogRecord,
  type PartitionChunk,
  sleep,
  startPositions,
  unreadable,
} from "@vitrine/kafka-client";
import { problemOf, throwProblem, rejectAs } from "@vitrine/operations";
import { keyLimitOf } from "../access/key-limit.ts";
import { KeyHistory } from "../shared-tail/key-history.ts";
import { Latch } from "../latch.ts";
import { runSoon } from "../shared-tail/delivery-queue.ts";
import { isSelected, type KeySet, selectKeys } from "../shared-tail/state/key-index.ts";
import { cursorAt, type TailContext, TailMember } from "../shared-tail/tail-member.ts";
import type { ReadOptions } from "./read-options.ts";

/** How long to retry resolving the start offsets. It is long enough for an unresponsive leader to be replaced. */
const START_RETRY_TIMEOUT_MS = 5_000;
/** How long to retry fetches. With several partitions, an unavailable one is reported sooner. */
const RETRY_TIMEOUT_ONE_MS = 5_000;
const RETRY_TIMEOUT_MANY_MS = 1_000;
/** A read with a key filter may find nothing in a long log. After this long, it returns its cursor. */
const SCAN_MS = 5_000;
const FETCH_BYTES_MIN = 64 * 1024;

export interface PartRead {
  readonly partition: number;
  readonly records: LogRecord[];
  start: Position;
  next: Position;
  /** The end of the readable log, or -1 if unknown. */
  end: number;
  highWatermark: number;
  logStart: number;
}

/**
 * Reading started at `to`: the cursor belongs to a deleted topic with the same name, or the search for the last
 * matching records ended there.
 */
export interface ReadGap {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  readonly reason: "topic_recreated" | "not_searched";
}

export interface ReadResult {
  /** In the requested order. */
  readonly parts: readonly PartRead[];
  readonly upToDate: boolean;
  readonly gaps: readonly ReadGap[];
  /** Partitions that could not be read. Their positions do not advance. */
  readonly unavailable: readonly { readonly partition: number; readonly problem: Problem }[];
}

/**
 * Reads the records that the caller's key limit and filter allow. A long poll waits at the topic's shared tail if it
 * can.
 */
export async function readForCaller(
  context: TailContext,
  topic: TopicInfo,
  given: ReadOptions,
  signal: AbortSignal,
): Promise<ReadResult> {
  const { engine } = context;
  const keys = selectKeys(keyLimitOf(context, "READ", topic.name), given.filter);
  if (keys !== null && given.start.from === "last") {
    const history = await KeyHistory.last(engine, { ...given, topic, keys, signal }, given.start.count);
    const start = cursorAt(history.positions());
    const result = await readForCaller(context, topic, { ...given, start, isStartResolved: true }, signal);
    return { ...result, gaps: history.gaps };
  }
  const options = { ...given, keys };
  if (options.waitMs === 0) return readRecords(engine, topic, options, signal);
  const { partitions, isolation, filter } = options;
  const ready = new Latch();
  const wake = () => ready.open();
  const owner = { notify: () => runSoon(topic.name, wake), close: wake };
  const member = new TailMember(context, { topic: topic.name, partitions, isolation, filter }, owner);
  signal.addEventListener("abort", wake);
  try {
    if (options.until !== null || (await member.attach(topic, options.start)) === null) {
      member.takePrivateSlot();
      return await readRecords(engine, topic, options, signal);
    }
    const read = new BoundedRead(engine, topic, options, member.positions(), signal);
    if (!(await read.runShared(member, ready))) {
      member.takePrivateSlot();
      await read.run();
    }
    return { ...read.result(), gaps: [] };
  } finally {
    signal.removeEventListener("abort", wake);
    member.close();
  }
}

type KeyedOptions = ReadOptions & { readonly keys?: KeySet | null };

export async function readRecords(
  engine: Engine,
  topic: TopicInfo,
  options: KeyedOptions,
  signal: AbortSignal,
): Promise<ReadResult> {
  const positions = await startPositions(engine, {
    topic,
    partitions: options.partitions,
    start: options.start,
    isolation: options.isolation,
    deadline: performance.now() + START_RETRY_TIMEOUT_MS,
  });
  const read = new BoundedRead(engine, topic, options, positions, signal);
  await read.run();
  const gaps = [...earlierPositions(topic, options.start)].flatMap(([partition, { offset: from }]) => {
    const to = positions.get(partition)?.offset;
    return to === undefined ? [] : [{ partition, from, to, reason: "topic_recreated" as const }];
  });
  return { ...read.result(), gaps };
}

class BoundedRead {
  readonly #engine: Engine;
  readonly #topic: TopicInfo;
  readonly #options: ReadOptions;
  readonly #keys: KeySet | null;
  readonly #waitUntilMs: number;
  readonly #signal: AbortSignal;
  readonly #parts: Map<number, PartRead>;
  readonly #failed = new Map<number, ErrorName | CallFailure>();
  readonly #damaged = new Map<number, PartitionChunk["damaged"]>();
  #count = 0;
  #bytes = 0;

  constructor(
    engine: Engine,
    topic: TopicInfo,
    options: KeyedOptions,
    positions: ReadonlyMap<number, Position>,
    signal: AbortSignal,
  ) {
    this.#engine = engine;
    this.#topic = topic;
    this.#options = options;
    this.#keys = options.keys ?? null;
    this.#waitUntilMs = performance.now() + options.waitMs;
    this.#signal = signal;
    this.#parts = new Map(
      options.partitions.map((partition) => {
        const position = positions.get(partition)!;
        return [
          partition,
          { partition, records: [], start: position, next: position, end: -1, highWatermark: -1, logStart: 0 },
        ];
      }),
    );
  }

  /** Returns false if `run` has to continue the read, or to find out why a partition is unavailable. */
  async runShared(member: TailMember, ready: Latch): Promise<boolean> {
    let last = -1;
    while (!this.#signal.aborted && !this.#full()) {
      const event = member.take();
      const leftMs = this.#waitUntilMs - performance.now();
      if (event?.type === "records") this.#add(this.#parts.get((last = event.partition))!, event);
      if (event !== null) continue;
      if (!member.isAttached || this.#count > 0 || leftMs <= 0) break;
      await ready.wait(Math.ceil(leftMs));
    }
    const isDone = member.isAttached && (this.#full() || !member.hasErrors);
    for (const [partition, position] of member.positions()) {
      const part = this.#parts.get(partition)!;
      // The limits may have cut the last event short.
      if (partition !== last || !this.#full()) part.next = position;
      if (isDone) Object.assign(part, member.logOf(partition));
    }
    member.detach();
    return isDone;
  }

  async run(): Promise<void> {
    const startMs = performance.now();
    const retryDeadlineMs = startMs + (this.#parts.size === 1 ? RETRY_TIMEOUT_ONE_MS : RETRY_TIMEOUT_MANY_MS);
    const scanUntilMs = this.#keys === null ? Infinity : Math.max(this.#waitUntilMs, startMs + SCAN_MS);
    while (!this.#signal.aborted && !this.#full() && performance.now() < scanUntilMs) {
      const open = this.#open();
      if (open.length === 0) {
        const leftMs = this.#waitUntilMs - performance.now();
        if (this.#count > 0 || leftMs <= 0 || this.#waitable().length === 0) break;
        await this.#round(this.#waitable(), Math.ceil(leftMs));
      } else {
        await this.#round(open, 0);
        if (this.#failed.size > 0) {
          const isPermanent = [...this.#failed.values()].every(isPermanentReadError);
          if (isPermanent || performance.now() >= retryDeadlineMs || this.#count > 0) break;
          await sleep(Math.min(100, retryDeadlineMs - performance.now()), undefined, this.#engine);
        }
      }
    }
  }

  result(): Omit<ReadResult, "gaps"> {
    const unavailable = [...this.#failed].map(([partition, error]) => ({
      partition,
      problem: problemOf(
        unreadable(
          this.#engine,
          this.#topic.name,
          partition,
          error,
          this.#parts.get(partition)!.next.offset,
          this.#damaged.get(partition),
        ),
      ),
    }));
    const parts = [...this.#parts.values()];
    if (unavailable.length === parts.length && this.#count === 0) throwProblem(unavailable[0]!.problem);
    return {
      parts,
      unavailable,
      upToDate: unavailable.length === 0 && parts.every((part) => part.next.offset >= part.end),
    };
  }

  #full(): boolean {
    return this.#count >= this.#options.limit || this.#bytes >= this.#options.bytes;
  }

  /** Partitions that may have more records. */
  #open(): PartRead[] {
    return [...this.#parts.values()].filter(
      (part) => !this.#done(part) && (part.end === -1 || part.next.offset < part.end),
    );
  }

  #waitable(): PartRead[] {
    return [...this.#parts.values()].filter((part) => !this.#done(part) && !this.#failed.has(part.partition));
  }

  #done(part: PartRead): boolean {
    return this.#options.until !== null && part.next.offset >= this.#options.until && part.end !== -1;
  }

  /**
   * Sends one fetch per leader, in parallel. In a long poll, the first response with records or an error cancels the
   * others.
   */
  async #round(parts: readonly PartRead[], waitMs: number): Promise<void> {
    const topic = this.#engine.topicById(this.#topic.topicId);
    if (topic === undefined)
      rejectAs("UNKNOWN_TOPIC_OR_PARTITION", `the topic ${this.#topic.name} was deleted`, {
        topic: this.#topic.name,
        retriable: false,
      });
    const stop = new AbortController();
    const { signal } = stop;
    // Not `AbortSignal.any`: see `TailGate.signalOf`.
    const onAbort = () => stop.abort();
    if (this.#signal.aborted) onAbort();
    this.#signal.addEventListener("abort", onAbort);
    const unwatch = this.#engine.onMetadata(() => {
      const now = this.#engine.topicById(topic.topicId);
      if (parts.some((part) => now?.partitions[part.partition]?.leader !== topic.partitions[part.partition]?.leader))
        stop.abort();
    });
    const missing = this.#keys === null ? this.#options.limit - this.#count : Infinity;
    const bytes = Math.min(this.#options.bytes - this.#bytes, Math.max(FETCH_BYTES_MIN, missing * 2_048));
    const groups = Map.groupBy(parts, (part) => topic.partitions[part.partition]?.leader ?? -1);
    const responses = await Promise.all(
      [...groups].map(async ([leader, group]) => {
        if (leader === -1) return { group, outcome: { ok: false as const, reason: "LEADER_NOT_AVAILABLE" as const } };
        const outcome = await fetchFromLeader(this.#engine, {
          topic,
          leader,
          positions: new Map(group.map((part) => [part.partition, part.next])),
          waitMs,
          bytes,
          isolation: this.#options.isolation,
          signal,
          recordsMax: missing,
        });
        const hasResult =
          outcome.ok && outcome.chunks.some((chunk) => chunk.records.length > 0 || chunk.error !== "NONE");
        if (waitMs > 0 && hasResult) stop.abort();
        return { group, outcome };
      }),
    );
    unwatch();
    this.#signal.removeEventListener("abort", onAbort);
    for (const { group, outcome } of responses) {
      if (outcome.ok) for (const chunk of outcome.chunks) await this.#take(chunk);
      else if (!(waitMs > 0 && outcome.reason === "timeout"))
        for (const part of group) this.#failed.set(part.partition, outcome.reason);
    }
  }

  async #take(chunk: PartitionChunk): Promise<void> {
    const part = this.#parts.get(chunk.partition)!;
    if (chunk.divergesAt !== null) return this.#diverged(part, chunk.divergesAt);
    if (chunk.error === "OFFSET_OUT_OF_RANGE") return this.#outOfRange(part);
    if (chunk.error !== "NONE") {
      this.#failed.set(part.partition, chunk.error);
      this.#damaged.set(part.partition, chunk.damaged);
      return;
    }
    this.#failed.delete(part.partition);
    part.end = chunk.end;
    part.highWatermark = chunk.highWatermark;
    part.logStart = chunk.logStart;
    // An offset above the high watermark is not an error, because a new leader's high watermark may still be catching
    // up.
    const isHeldBack = part.next.offset > chunk.end && part.next.offset <= chunk.highWatermark;
    if (isHeldBack && this.#options.strict && part.records.length === 0)
      throwProblem(
        offsetOutOfRange({
          topic: this.#topic.name,
          partition: part.partition,
          offset: part.next.offset,
          logStart: chunk.logStart,
          end: chunk.end,
          highWatermark: chunk.highWatermark,
        }),
      );
    this.#add(part, chunk);
  }

  #add(part: PartRead, chunk: Pick<PartitionChunk, "records" | "next">): void {
    const { until, limit, bytes } = this.#options;
    for (const record of chunk.records) {
      if (until !== null && record.offset >= until) {
        part.next = { offset: until, epoch: chunk.next.epoch };
        return;
      }
      if (!isSelected(this.#keys, record)) continue;
      const size = (record.value?.length ?? 0) + (record.key?.length ?? 0);
      if (this.#count >= limit || (this.#count > 0 && this.#bytes + size > bytes)) {
        this.#bytes = Math.max(this.#bytes, bytes);
        return;
      }
      part.records.push(record);
      part.next = { offset: record.offset + 1, epoch: chunk.next.epoch };
      this.#count += 1;
      this.#bytes += size;
    }
    part.next = chunk.next;
  }

  #diverged(part: PartRead, at: number): void {
    if (!this.#options.strict) {
      part.next = { offset: at, epoch: -1 };
      return;
    }
    rejectAs(
      "OFFSET_OUT_OF_RANGE",
      `the log of ${this.#topic.name}-${part.partition} was truncated at offset ${at}, below the cursor ` +
        `${part.next.offset}@${part.next.epoch}: records read from offset ${at} onwards are no longer in the log`,
      {
        status: 410,
        partition: part.partition,
        truncated_to: at,
        hint: `discard the records read from offset ${at} onwards and resume there, or add clamp=1`,
      },
    );
  }

  /** Whether nothing has been read yet, and the caller gave no offset but a position such as `earliest` or `-3`. */
  #isAtResolvedStart(part: PartRead): boolean {
    const { start, isStartResolved } = this.#options;
    const isGiven = start.from === "cursor" && start.positions.has(part.partition) && isStartResolved !== true;
    return !isGiven && part.end === -1 && part.next.offset === part.start.offset;
  }

  async #outOfRange(part: PartRead): Promise<void> {
    const request = { partitions: [part.partition], isolation: this.#options.isolation, timeoutMs: 2_000 };
    const [first, last] = await Promise.all([
      new Admin(this.#engine).listOffsets(this.#topic, { ...request, timestamp: EARLIEST }),
      new Admin(this.#engine).listOffsets(this.#topic, { ...request, timestamp: LATEST }),
    ]);
    const logStart = first.get(part.partition)!;
    const end = last.get(part.partition)!;
    const error = logStart.error === "NONE" ? end.error : logStart.error;
    if (error !== "NONE") {
      this.#failed.set(part.partition, error);
      return;
    }
    const { offset } = part.next;
    if (offset < logStart.offset && this.#isAtResolvedStart(part)) {
      // Retention moved the log start after the lookup. A request that arrived now would start here.
      part.start = part.next = { offset: logStart.offset, epoch: -1 };
      return;
    }
    if (this.#options.strict && (offset < logStart.offset || offset > end.offset))
      throwProblem(
        offsetOutOfRange({
          topic: this.#topic.name,
          partition: part.partition,
          offset,
          logStart: logStart.offset,
          end: end.offset,
        }),
      );
    part.next = { offset: Math.min(Math.max(offset, logStart.offset), end.offset), epoch: -1 };
  }
}
