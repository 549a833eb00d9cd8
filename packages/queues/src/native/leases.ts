/** The ShareFetch requests of one queue to one leader: acquiring jobs, and waiting for them. */
import { randomUUID } from "node:crypto";
import { type Uuid, uuidFromBytes } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { sizeOf, waitAtMost } from "@vitrine/kafka-client";
import {
  ApiKey,
  jsonTag,
  newShareFetchRequest,
  QUEUE_LIMITS,
  QUEUE_TAG,
  type QueueFetch,
  type QueueFetched,
  type ShareFetchRequest,
  type ShareFetchResponsePartitionData,
  tagJson,
} from "@vitrine/protocol/types";
import type { ReceivedJob, ReceiveOptions } from "../backend.ts";
import { acquiredOffsets } from "./acquired-records.ts";
import { carryAccepts } from "./carried-accepts.ts";
import { confirmLocks } from "./confirm-locks.ts";
import { callLeader, errorIn, keyOf, type LeaderError, type SourcePartition } from "./leader-call.ts";
import { decodeReceipt, encodeReceipt } from "./receipt.ts";
import type { Settler } from "./settler.ts";

/** The keys, values and headers of one receive. A larger job is delivered alone. */
export const RECEIVE_BYTES_MAX = 8 * 1024 * 1024;
const REQUEST_MS = 8_000;
/** A wait request cannot be cancelled, so it occupies a connection for this long after its last waiter has left. */
const WAIT_MS = 5_000;
/** How long one acquisition continues to skip offsets without a record. */
const SKIPPING_MS = 2_000;
const SETTLE_WAIT_MS = 1_000;
const RECORD_LIMIT_MODE = 1;

/** The remaining capacity of a receive. */
export interface Demand extends Omit<ReceiveOptions, "waitMs"> {
  readonly bytesMax: number;
  /** The receive has no job yet, so it takes one of any size. */
  readonly isEmpty: boolean;
}

export interface PartitionError extends LeaderError {
  readonly at: SourcePartition;
}

export interface Acquired {
  readonly jobs: readonly ReceivedJob[];
  readonly bytes: number;
  readonly errors: readonly PartitionError[];
}

interface Fetched {
  /** The partitions that have records, in request order. */
  readonly rows: readonly (QueueFetched & { at: SourcePartition; data: ShareFetchResponsePartitionData })[];
  readonly errors: readonly PartitionError[];
  readonly lockMs: number;
}

export class Leases {
  readonly #engine: Engine;
  readonly #settler: Settler;
  readonly #queue: string;

  constructor(engine: Engine, settler: Settler, queue: string) {
    this.#engine = engine;
    this.#settler = settler;
    this.#queue = queue;
  }

  /** `partitions` have the same leader, which serves them in this order. */
  async acquire(partitions: readonly SourcePartition[], demand: Demand): Promise<Acquired> {
    const deadline = performance.now() + SKIPPING_MS;
    const jobs: ReceivedJob[] = [];
    let [bytes, gapsAhead, order, isFull] = [0, 0, partitions, false];
    const { worker, running } = demand;
    const terms = { worker, lockMs: demand.lockMs, isShared: running !== undefined, isReserved: true };
    for (;;) {
      const leaseId = newLeaseId();
      const { rows, errors, lockMs } = await this.#fetch(
        order,
        { type: "receive", ...terms },
        {
          memberId: leaseId,
          maxRecords: Math.min(QUEUE_LIMITS.recordsMax, demand.max - jobs.length + gapsAhead),
          maxBytes: Math.max(1, demand.bytesMax - bytes),
        },
      );
      const settlements: Promise<unknown>[] = [];
      let hasGaps = false;
      for (const { at, data, stateEpoch, deliveryCountLimit = Infinity, isReserved, isUnconfirmed } of rows) {
        const { topic, topicId, partition } = at;
        for (const found of acquiredOffsets(keyOf(topicId, partition), data, { queue: this.#queue, topicId })) {
          const { offset, deliveryCount } = found;
          const receipt = { topicId, partition, offset, leaseId, deliveryCount, stateEpoch };
          gapsAhead = "action" in found ? found.gapsAfter : 0;
          if ("action" in found) {
            hasGaps ||= found.action.type === "gap";
            settlements.push(this.#settler.settle(this.#queue, receipt, found.action));
            continue;
          }
          const { record } = found;
          const isFirst = demand.isEmpty && jobs.length === 0;
          isFull ||= jobs.length === demand.max || (!isFirst && bytes + sizeOf([record]) > demand.bytesMax);
          if (isFull) {
            settlements.push(this.#settler.settle(this.#queue, receipt, { type: "return" }));
            continue;
          }
          bytes += sizeOf([record]);
          const text = encodeReceipt(this.#queue, receipt);
          const isAlone = deliveryCount > deliveryCountLimit;
          jobs.push({
            receipt: text,
            topic,
            partition,
            record,
            deliveryCount,
            lockMs: demand.lockMs ?? lockMs,
            isAlone,
            // An unconfirmed lock was extended, which has made it an ordinary one.
            isReserved: isReserved === true && isUnconfirmed !== true,
          });
        }
      }
      // Until they are settled, these offsets count against the limit of jobs in flight.
      if (settlements.length > 0) await waitAtMost(SETTLE_WAIT_MS, Promise.all(settlements));
      const isDone = !hasGaps || isFull || jobs.length === demand.max;
      if (isDone || demand.signal.aborted || performance.now() >= deadline) return { jobs, bytes, errors };
      const last = rows.at(-1)!.at;
      order = [last, ...partitions.filter((at) => at !== last)];
    }
  }

  /** Acquires nothing. Resolves when a partition has a job or an error, after a few seconds, or on the signal. */
  async wait(partitions: readonly SourcePartition[], workers: readonly string[], signal: AbortSignal) {
    const terms = { memberId: newLeaseId(), maxRecords: 1, maxBytes: 1, maxWaitMs: WAIT_MS };
    const { rows, errors } = await this.#fetch(partitions, { type: "wait", workers }, terms, signal);
    return { hasJobs: rows.length > 0, errors };
  }

  async returnJobs(receipts: readonly string[]): Promise<void> {
    const valid = receipts.flatMap((text) => decodeReceipt(this.#queue, text) ?? []);
    await Promise.all(valid.map((receipt) => this.#settler.settle(this.#queue, receipt, { type: "return" })));
  }

  async #fetch(
    partitions: readonly SourcePartition[],
    tag: QueueFetch,
    terms: Pick<ShareFetchRequest, "memberId" | "maxRecords" | "maxBytes"> & { readonly maxWaitMs?: number },
    signal?: AbortSignal,
  ): Promise<Fetched> {
    const topics = Array.from(
      Map.groupBy(partitions, ({ topicId }) => topicId),
      ([topicId, rows]) => ({
        topicId,
        partitions: rows.map(({ partition }) => ({
          partitionIndex: partition,
          partitionMaxBytes: 0,
          acknowledgementBatches: [],
        })),
      }),
    );
    const sizes = { batchSize: terms.maxRecords, shareAcquireMode: RECORD_LIMIT_MODE };
    const request = newShareFetchRequest({ groupId: this.#queue, ...terms, ...sizes, topics });
    request.unknownTags = [jsonTag(QUEUE_TAG, tag)];
    const options = {
      node: partitions[0]!.leader,
      timeoutMs: REQUEST_MS + request.maxWaitMs,
      ...(signal && { signal }),
    };
    const endAccepts = carryAccepts(request, (keys) =>
      tag.type === "receive" ? this.#settler.takeAccepts(this.#queue, options.node, keys) : [],
    );
    const result = await callLeader(this.#engine, ApiKey.ShareFetch, request, options).catch((error: unknown) => {
      endAccepts(null);
      throw error;
    });
    endAccepts(result.ok ? result.body : null);
    const failure = result.ok ? errorIn(result.body) : { error: result.reason, message: null };
    if (!result.ok || failure !== null)
      return { rows: [], errors: partitions.map((at) => ({ ...failure!, at })), lockMs: 0 };

    const responses = new Map<string, ShareFetchResponsePartitionData>();
    for (const { topicId, partitions: rows } of result.body.responses)
      for (const data of rows) responses.set(keyOf(topicId, data.partitionIndex), data);
    const rows: Fetched["rows"][number][] = [];
    const errors: PartitionError[] = [];
    for (const at of partitions) {
      const data = responses.get(keyOf(at.topicId, at.partition));
      if (data === undefined) continue;
      const [error, fetched] = [errorIn(data), tagJson(data, QUEUE_TAG) as QueueFetched | null];
      if (error !== null) errors.push({ ...error, at });
      else if (fetched !== null) rows.push({ ...fetched, at, data });
    }
    const extension = { type: "extend", lockMs: tag.type === "receive" ? tag.lockMs : null } as const;
    const confirm = async ({ at: { topicId, partition }, data, stateEpoch }: Fetched["rows"][number]) => {
      const lease = { topicId, partition, leaseId: terms.memberId as Uuid, stateEpoch };
      data.acquiredRecords = await confirmLocks(data.acquiredRecords, (offset, deliveryCount) =>
        this.#settler.settle(this.#queue, { ...lease, offset, deliveryCount }, extension),
      );
    };
    await Promise.all(rows.filter(({ isUnconfirmed }) => isUnconfirmed).map(confirm));
    return { rows, errors, lockMs: result.body.acquisitionLockTimeoutMs };
  }
}

/** `randomUUID` draws from a buffer, which makes it cheaper than `randomBytes`. */
function newLeaseId(): Uuid {
  return uuidFromBytes(Buffer.from(randomUUID().replaceAll("-", ""), "hex"));
}
