/** One assigned partition: the position of the application, the position of the next fetch, and the records between. */
import { type ErrorName, isInTopic, type Position, type TopicPartition } from "@vitrine/core";
import type { CallFailure } from "@vitrine/kafka-client/engine";
import { sizeOfBytes, type StoredRecord } from "@vitrine/protocol";
import type { Failure } from "../../failure.ts";
import type { ConsumerBatch, LogOffsets, PartitionStatus, PositionReset, SeekTarget } from "./types.ts";

/** What to request next. Every change makes a new object, so its identity shows whether a response is stale (CO3). */
export type Step =
  | { readonly kind: "committed" | "earliest" | "latest" }
  | { readonly kind: "fetch" | "out-of-range"; readonly from: Position };

export type Fetched = Pick<ConsumerBatch, "records" | "next" | "leader" | "compression"> & { readonly log: LogOffsets };

/** The remainder of a poll's limits. */
export interface Budget {
  records: number;
  bytes: number;
  isUnused: boolean;
}

/** The approximate heap size of a decoded record without its key and value. */
const RECORD_OVERHEAD_BYTES = 200;

export class PartitionState implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  position: Position | null = null;
  /** The result of the last lookup of the committed offset. */
  start: Position | null = null;
  step: Step = { kind: "committed" };
  /** The step of the fetch that is in flight. */
  fetching: Step | null = null;
  log: LogOffsets | null = null;
  logRequestedMs = 0;
  #longestPauseMs = 0;
  #hasFetchedSinceSeek = false;
  isPaused = false;
  /** The rebalance callback that is running for the partition (CO11, CO12). */
  callback: "assigned" | "revoked" | null = null;
  lastError: ErrorName | CallFailure | null = null;
  failure: Failure | null = null;
  retryAtMs = 0;
  bufferedBytes = 0;
  /** When a response last had data for the partition, and how much (CO15). */
  lastFetch = { atMs: -1, sizeBytes: 0 };
  #buffer: { readonly batch: ConsumerBatch; readonly sizeBytes: number }[] = [];
  /** Records of the first buffered batch that were returned already. */
  #taken = 0;
  #hasSubstituteId: boolean | null = null;

  constructor({ topic, partition }: TopicPartition) {
    this.topic = topic;
    this.partition = partition;
  }

  get isActive(): boolean {
    return !this.isPaused && this.callback === null;
  }

  get status(): PartitionStatus {
    const { topic, partition, position, log, logRequestedMs, isPaused, lastError, failure } = this;
    const longestPauseMs = this.#longestPauseMs;
    return { topic, partition, position, log, logRequestedMs, longestPauseMs, isPaused, lastError, failure };
  }

  /** Call when a successful fetch has updated `log`. `before` is the position without its records. */
  onFetched(before: Position | null, requestedMs: number, receivedMs: number): void {
    const isBehind = before !== null && this.log !== null && before.offset < this.log.highWatermark;
    if (isBehind && this.#hasFetchedSinceSeek)
      this.#longestPauseMs = Math.max(this.#longestPauseMs, receivedMs - this.logRequestedMs);
    this.#hasFetchedSinceSeek = true;
    this.logRequestedMs = requestedMs;
  }

  seek(target: SeekTarget): void {
    this.#longestPauseMs = 0;
    this.#hasFetchedSinceSeek = false;
    this.#clearBuffer();
    this.position = typeof target === "string" ? null : target;
    this.step = typeof target === "string" ? { kind: target } : { kind: "fetch", from: target };
    this.log = null;
    this.#clearErrors();
  }

  /** Discards the records that were fetched but not returned, so that they are fetched again. */
  discardBuffer(): void {
    if (this.#buffer.length === 0) return;
    this.#clearBuffer();
    this.step = { kind: "fetch", from: this.position! };
  }

  /** Checks the position against the topic that has the name now (CO8). */
  followTopic(topicId: string, hasSubstituteId: boolean): void {
    if (!("from" in this.step)) return;
    const { from } = this.step;
    // A broker upgrade replaces the substitute id of a topic with its real one.
    const isComparable = (this.#hasSubstituteId ?? hasSubstituteId) === hasSubstituteId;
    this.#hasSubstituteId = hasSubstituteId;
    if (from.topic === topicId) return;
    if (!isComparable || isInTopic(from, topicId)) this.seek({ ...this.position!, topic: topicId });
    else {
      this.seek(this.position!);
      this.reset({ reason: "topic_recreated", from: this.position! }, { offset: 0, epoch: -1, topic: topicId }, null);
    }
  }

  /** Buffers a response. Returns whether the position or the end offset changed without a batch to show it. */
  append(from: Position, { records, next: after, log, leader, compression }: Fetched): boolean {
    const hasNewEnd = this.log?.end !== log.end;
    this.log = log;
    this.#clearErrors();
    if (after.offset === from.offset) return hasNewEnd;
    const { topic, partition } = this;
    const next = { ...from, offset: after.offset, epoch: after.epoch };
    this.#push({ topic, partition, records, next, reset: null, log, leader, compression });
    this.#skipEmptyBatches();
    return records.length === 0;
  }

  /** Continues at `next`, and reports that after the records that are already buffered. */
  reset(reset: PositionReset, next: Position, log: LogOffsets | null): void {
    const { topic, partition } = this;
    this.log = null;
    this.#clearErrors();
    this.#push({ topic, partition, records: [], next, reset, log, leader: -1, compression: "none" });
  }

  /** The next batch, or as much of it as the budget allows; null if that is nothing. Advances the position (CO1). */
  take(budget: Budget): ConsumerBatch | null {
    const first = this.#buffer[0];
    if (first === undefined) return null;
    const { batch } = first;
    const start = this.#taken;
    const end = spend(budget, batch.records, start);
    const isRest = end === batch.records.length;
    if (!isRest && end === start) return null;
    // The epoch of the batch's end is never lower than a record's own, so it cannot suggest a false truncation.
    const next = isRest ? batch.next : { ...batch.next, offset: batch.records[end - 1]!.offset + 1 };
    this.position = next;
    this.#taken = end;
    if (isRest) {
      this.#shift();
      this.#skipEmptyBatches();
    }
    return isRest && start === 0 ? batch : { ...batch, records: batch.records.slice(start, end), next };
  }

  #push(batch: ConsumerBatch): void {
    let sizeBytes = RECORD_OVERHEAD_BYTES;
    for (const record of batch.records) sizeBytes += RECORD_OVERHEAD_BYTES + sizeOf(record);
    this.#buffer.push({ batch, sizeBytes });
    this.bufferedBytes += sizeBytes;
    this.step = { kind: "fetch", from: batch.next };
  }

  #shift(): void {
    this.bufferedBytes -= this.#buffer.shift()!.sizeBytes;
    this.#taken = 0;
  }

  /** Transaction markers and aborted records advance the position without being returned (CO2). */
  #skipEmptyBatches(): void {
    for (let first = this.#buffer[0]; first !== undefined; first = this.#buffer[0]) {
      if (first.batch.records.length > 0 || first.batch.reset !== null) return;
      this.position = first.batch.next;
      this.#shift();
    }
  }

  #clearBuffer(): void {
    this.#buffer = [];
    this.#taken = 0;
    this.bufferedBytes = 0;
  }

  #clearErrors(): void {
    this.lastError = null;
    this.failure = null;
    this.retryAtMs = 0;
  }
}

/** Charges records from `start` on to the budget, and returns the index of the first that does not fit. */
function spend(budget: Budget, records: readonly StoredRecord[], start: number): number {
  let end = Math.min(records.length, start + budget.records);
  if (budget.bytes !== Infinity)
    for (let index = start; index < end; index++) {
      const sizeBytes = sizeOf(records[index]!);
      if (sizeBytes > budget.bytes && !budget.isUnused) end = index;
      else budget.bytes -= sizeBytes;
      budget.isUnused = false;
    }
  budget.records -= end - start;
  return end;
}

function sizeOf({ key, value }: StoredRecord): number {
  return sizeOfBytes(key) + sizeOfBytes(value);
}
