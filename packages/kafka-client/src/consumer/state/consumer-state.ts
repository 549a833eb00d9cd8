/**
 * A consumer's assignment, positions and buffered records. It decides what to request and what a response means, and
 * does no I/O. The rules are in `../SPEC.md`.
 */
import type { ErrorName, Position, TopicPartition } from "@vitrine/core";
import type { CallFailure } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { type Failure, failureOf } from "../../failure.ts";
import { type Fetched, PartitionState, type Step } from "./partition-state.ts";
import type { ConsumerBatch, LogOffsets, OffsetReset, PositionReset, TakeLimits } from "./types.ts";

/** A partition's part of a request. */
export interface Request extends TopicPartition {
  readonly step: Step;
}

export type Response =
  | ({ readonly type: "records" } & Fetched)
  /** The result of ListOffsets. */
  | { readonly type: "offsets"; readonly log: LogOffsets }
  /** The result of OffsetFetch, or of the reset policy where nothing is committed. */
  | { readonly type: "start"; readonly position: Position }
  /** The leader's log differs from what was read, starting at this offset (KIP-320, KIP-595). */
  | { readonly type: "diverged"; readonly offset: number; readonly log: LogOffsets }
  | { readonly type: "error"; readonly error: ErrorName | CallFailure; readonly failure?: Failure };

const RETRY_MS = 100;
const FAILURE_RETRY_MS = 1_000;

export class ConsumerState {
  /** Set when a position or an end offset changes without a batch. The reader clears it. */
  hasProgress = false;
  /** Set when a partition starts to fail. The reader clears it. */
  hasNewFailure = false;
  readonly #offsetReset: OffsetReset;
  /** The partition that returned records longest ago comes first (CO5). */
  readonly #partitions = new Map<string, PartitionState>();

  constructor(offsetReset: OffsetReset) {
    this.#offsetReset = offsetReset;
  }

  get all(): PartitionState[] {
    return [...this.#partitions.values()];
  }

  get active(): PartitionState[] {
    return this.all.filter((state) => state.isActive);
  }

  /** Does not copy the partitions as `all` does, because a tail calls it for every batch. */
  some(test: (state: PartitionState) => boolean): boolean {
    for (const state of this.#partitions.values()) if (test(state)) return true;
    return false;
  }

  /** Counts active partitions only, so that a paused partition does not stop the others (CO4). */
  hasBuffered(minBytes = 1): boolean {
    let sum = 0;
    return this.some((state) => state.isActive && (sum += state.bufferedBytes) >= minBytes);
  }

  get(partition: TopicPartition): PartitionState | undefined {
    return this.#partitions.get(partitionId(partition));
  }

  /** Replaces the assignment. Partitions that remain keep their state (CO10). Returns the new ones. */
  assign(partitions: readonly TopicPartition[]): PartitionState[] {
    const ids = new Set(partitions.map(partitionId));
    this.remove(this.all.filter((state) => !ids.has(partitionId(state))));
    const added = partitions.filter((at) => this.get(at) === undefined).map((at) => new PartitionState(at));
    for (const state of added) this.#partitions.set(partitionId(state), state);
    return added;
  }

  remove(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#partitions.delete(partitionId(partition));
  }

  take({ maxRecords = Infinity, maxBytes = Infinity, maxBatches = Infinity }: TakeLimits): ConsumerBatch[] {
    const budget = { records: maxRecords, bytes: maxBytes, isUnused: true };
    const batches: ConsumerBatch[] = [];
    const served: PartitionState[] = [];
    for (const state of this.#partitions.values()) {
      if (batches.length === maxBatches) break;
      const before = batches.length;
      while (state.isActive && batches.length < maxBatches) {
        const batch = state.take(budget);
        if (batch === null) break;
        batches.push(batch);
      }
      if (batches.length > before) served.push(state);
    }
    this.remove(served);
    for (const state of served) this.#partitions.set(partitionId(state), state);
    return batches;
  }

  /** Applies a partition's part of a response, unless the partition has moved since the request (CO3). */
  apply(request: Request, response: Response, nowMs: number): void {
    const state = this.get(request);
    const { step } = request;
    if (state?.step !== step) return;
    if (response.type === "start") {
      state.start = response.position;
      state.seek(response.position);
    } else if (response.type === "error") {
      if (response.error === "OFFSET_OUT_OF_RANGE" && step.kind === "fetch") {
        state.step = { kind: "out-of-range", from: step.from };
        state.lastError = null;
      } else this.#fail(state, response.error, response.failure ?? null, nowMs);
    } else if (!("from" in step)) {
      state.seek({ offset: step.kind === "earliest" ? response.log.logStart : response.log.end, epoch: -1 });
    } else if (response.type === "records") {
      const bytesBefore = state.bufferedBytes;
      if (state.append(step.from, response)) this.hasProgress = true;
      if (state.step !== step) state.lastFetch = { atMs: nowMs, sizeBytes: state.bufferedBytes - bytesBefore };
    } else {
      const { from } = step;
      const { log } = response;
      if (response.type === "diverged") this.#reset(state, { reason: "truncated", from }, response.offset, log, nowMs);
      else if (from.offset < log.logStart) this.#reset(state, { reason: "retention", from }, log.logStart, log, nowMs);
      else if (from.offset > log.end) {
        const offset = this.#offsetReset === "latest" ? log.end : log.logStart;
        this.#reset(state, { reason: "beyond_end", from }, offset, log, nowMs);
      } else {
        // The log has grown since the fetch.
        state.step = { kind: "fetch", from };
      }
    }
  }

  #reset(state: PartitionState, reset: PositionReset, offset: number, log: LogOffsets, nowMs: number): void {
    if (this.#offsetReset !== "none") state.reset(reset, { ...reset.from, offset, epoch: -1 }, log);
    else this.#fail(state, "OFFSET_OUT_OF_RANGE", outsideLog(state, reset.from.offset, log), nowMs);
  }

  #fail(state: PartitionState, error: ErrorName | CallFailure, failure: Failure | null, nowMs: number): void {
    if (failure !== null && state.failure === null) this.hasNewFailure = true;
    state.lastError = error;
    state.failure = failure;
    state.retryAtMs = nowMs + (failure === null ? RETRY_MS : FAILURE_RETRY_MS);
  }
}

/** A leader fills its response in the order of the request (CO15). */
export function inFetchOrder(states: readonly PartitionState[]): PartitionState[] {
  return states.toSorted(({ lastFetch: a }, { lastFetch: b }) => a.atMs - b.atMs || a.sizeBytes - b.sizeBytes);
}

export function outsideLog({ topic, partition }: TopicPartition, offset: number, { logStart, end }: LogOffsets) {
  const message = `offset ${offset} of ${topic}-${partition} is out of range; the log spans offsets ${logStart} to ${end}`;
  const reason = { kind: "outside-log" } as const;
  return failureOf("OFFSET_OUT_OF_RANGE", message, { topic, partition, offset, logStart, end, reason });
}
