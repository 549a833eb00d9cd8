/** One batch from its first attempt to its outcome: where it goes, and which results are retried (PR4 to PR8). */
import type { PartitionInfo } from "@vitrine/kafka-client/engine";
import { type BatchConditions, buildBatch } from "@vitrine/protocol";
import type { Failure } from "../../failure.ts";
import { batchConditions } from "../conditions.ts";
import type { BatchIdentity, ClusterMetadata, Delivery, Failed, ProduceOutcome } from "../delivery.ts";
import type { AnyNewRecord } from "../new-record.ts";
import type { AttemptResult } from "./produce-response.ts";
import type { Job } from "./record-queue.ts";
import { notConfirmedInTime, notSentInTime, rejectedAfterUnknown, rejectedByLeader } from "../write-failures.ts";

const BACKOFF_MS = 10;
const BACKOFF_MAX_MS = 200;
/** A batch without a deadline reports a timeout to `shouldRetry` at this interval. */
const PERIOD_MS = 30_000;
/** Metadata may lack a new topic for a moment. After this time, the topic has been deleted. */
const UNKNOWN_TOPIC_MS = 2_000;
/** A batch stores timestamps as zig-zag differences from its first one, which must stay below 2^53. */
const TIMESTAMP_SPREAD_MS = 2 ** 52;

export interface BatchContext {
  readonly cluster: ClusterMetadata;
  readonly shouldRetry: (failure: Failure) => boolean;
  /** If it returns a failure, no further attempt starts. */
  readonly cancellation: () => Failure | null;
}

export class Batch {
  readonly delivery: Delivery;
  readonly jobs: readonly Job[];
  readonly records: readonly AnyNewRecord[];
  readonly identity: BatchIdentity | null;
  readonly conditions: BatchConditions | null;
  /** No attempt starts before this time. */
  retryAtMs = 0;
  /** The deadline, or the end of the current period if there is none. */
  expiresAtMs: number;
  isLeaderless = false;
  readonly #context: BatchContext;
  readonly #createdMs: number;
  #bytes: Uint8Array | null = null;
  #backoffMs = BACKOFF_MS;
  /** Set once an attempt has ended with an unknown outcome. */
  #mayBeWritten = false;
  #sentInEpoch = -1;
  /** The last attempt with an unknown outcome. */
  #lost: { readonly epoch: number; readonly result: Failed } | null = null;
  /** The last retried rejection, which explains a timeout best. */
  #rejection: Failure | null = null;

  constructor(
    context: BatchContext,
    { delivery, jobs, identity }: Pick<Batch, "delivery" | "jobs" | "identity">,
    nowMs: number,
  ) {
    this.#context = context;
    this.delivery = delivery;
    this.jobs = jobs;
    // `concat` copies in bulk, which `flatMap` does not.
    this.records = jobs[0]!.records.concat(...jobs.slice(1).map((job) => job.records));
    this.identity = identity;
    this.conditions = batchConditions(delivery, this.records);
    this.#createdMs = nowMs;
    this.expiresAtMs = this.#expiry(nowMs);
  }

  get mayBeWritten(): boolean {
    return this.#mayBeWritten;
  }

  /** The same for every attempt. */
  get bytes(): Uint8Array {
    const { compression = "none" } = this.delivery;
    return (this.#bytes ??= buildBatch(this.records, { ...this.identity, compression }));
  }

  /** Returns the partition whose leader gets the next attempt, the final failure, or null to wait for `retryAtMs`. */
  next(nowMs: number): PartitionInfo | Failed | null {
    const { cluster } = this.#context;
    const { delivery } = this;
    const cancellation = this.#context.cancellation();
    if (cancellation !== null) return this.#fail(cancellation);
    const invalid = this.#bytes === null ? invalidTimestamps(this.records) : null;
    if (invalid !== null) return this.#fail(rejectedByLeader(cluster, delivery, "INVALID_TIMESTAMP", invalid));
    if (nowMs >= this.expiresAtMs) return this.#expire(nowMs);
    if (nowMs < this.retryAtMs) return null;
    const topic = cluster.topic(delivery.topic.name);
    const partition = topic?.topicId === delivery.topic.topicId ? topic.partitions[delivery.partition] : undefined;
    this.isLeaderless = partition === undefined || partition.leader === -1;
    this.#sentInEpoch = partition?.leaderEpoch ?? -1;
    if (partition !== undefined && !this.isLeaderless) return partition;
    if (partition !== undefined || nowMs - this.#createdMs <= UNKNOWN_TOPIC_MS) return this.#backOff(nowMs);
    const message = `topic ${delivery.topic.name} no longer exists`;
    return this.#fail(rejectedByLeader(cluster, delivery, "UNKNOWN_TOPIC_OR_PARTITION", message));
  }

  /** Returns the final outcome, or null if the batch will be retried. */
  onAttempt(result: AttemptResult, nowMs: number): ProduceOutcome | null {
    if (result === "not-appended") return this.#backOff(nowMs);
    if (result.ok) return result;
    const { failure } = result;
    if (this.conditions !== null && result.invalidRecords && failure.error === "OPERATION_NOT_ATTEMPTED")
      return this.#conditionsFailed(result);
    const hadEffects = failure.sideEffects !== "none";
    // Without an identity, the leader cannot detect a duplicate.
    if (hadEffects && this.identity === null) return result;
    const isLost = failure.sideEffects === "possible" && failure.error !== "KAFKA_STORAGE_ERROR";
    if (!isLost && result.isRecovering !== true) {
      if (!failure.retriable && !hadEffects) return this.#fail(failure, result.invalidRecords);
      // Only a retry can resolve the unknown outcome of an earlier attempt.
      const mustRetry = this.#mayBeWritten && failure.retriable;
      if (this.#context.shouldRetry(failure)) this.#backoffMs = BACKOFF_MAX_MS;
      else if (!mustRetry) return this.#fail(failure);
    }
    this.#mayBeWritten ||= hadEffects;
    if (hadEffects) {
      this.#lost = { epoch: this.#sentInEpoch, result };
      // A leader in this process writes its base offset into the bytes, and no leader would accept them again.
      this.#bytes = null;
    }
    this.#rejection = failure;
    return this.#backOff(nowMs);
  }

  /** A lost attempt may still reach this leader and succeed, unless it expects an outdated version (PR23). */
  #conditionsFailed(result: Failed): Failed {
    const isPermanent = result.invalidRecords!.some(
      ({ index, failure }) => failure.reason?.kind === "mismatch" && this.records[index]!.condition!.expected !== null,
    );
    return this.#lost?.epoch === this.#sentInEpoch && !isPermanent ? this.#lost.result : result;
  }

  #backOff(nowMs: number): null {
    this.retryAtMs = Math.min(nowMs + this.#backoffMs, this.expiresAtMs);
    this.#backoffMs = Math.min(2 * this.#backoffMs, BACKOFF_MAX_MS);
    return null;
  }

  #expiry(nowMs: number): number {
    const { deadlineMs } = this.jobs[0]!;
    return deadlineMs === Infinity ? nowMs + PERIOD_MS : deadlineMs;
  }

  #expire(nowMs: number): Failed | null {
    const { cluster, shouldRetry } = this.#context;
    const delivery = this.delivery.timeoutMs === Infinity ? { ...this.delivery, timeoutMs: PERIOD_MS } : this.delivery;
    const failure = this.#mayBeWritten
      ? notConfirmedInTime(cluster, delivery)
      : (this.#rejection ?? notSentInTime(cluster, delivery));
    this.expiresAtMs = this.#expiry(nowMs);
    this.#rejection = null;
    return this.expiresAtMs > nowMs && shouldRetry(failure) ? this.#backOff(nowMs) : { ok: false, failure };
  }

  #fail(failure: Failure, invalidRecords?: Failed["invalidRecords"]): Failed {
    if (!this.#mayBeWritten || failure.sideEffects !== "none")
      return { ok: false, failure, ...(invalidRecords && { invalidRecords }) };
    return { ok: false, failure: rejectedAfterUnknown(this.#context.cluster, this.delivery, failure) };
  }
}

/** Why no batch can represent the records' timestamps; null if one can. */
function invalidTimestamps(records: readonly AnyNewRecord[]): string | null {
  const firstMs = records[0]!.timestampMs;
  for (const { timestampMs } of records) {
    if (!Number.isInteger(timestampMs) || Math.abs(timestampMs) > 2 ** 63)
      return `timestamp ${timestampMs} is not a 64-bit integer`;
    if (Math.abs(timestampMs - firstMs) >= TIMESTAMP_SPREAD_MS)
      return `timestamps ${firstMs} and ${timestampMs} are too far apart for one batch; use milliseconds since 1970`;
  }
  return null;
}
