/** The sender's queues, and the keys that decide which writes share one. */
import { Batch } from "./batch.ts";
import type { Delivery } from "../delivery.ts";
import { RecordQueue } from "./record-queue.ts";
import type { Sequencer } from "./sequencers.ts";

export interface PartitionQueue {
  readonly key: string;
  readonly partitionKey: string;
  readonly delivery: Delivery;
  readonly sequencer: Sequencer;
  readonly hasCallerIdentity: boolean;
  readonly pending: RecordQueue;
  batch: Batch | null;
  /** When the queue began to wait for a leader to accept or reject a batch. */
  waitingSinceMs: number | null;
}

interface QueueKeys {
  readonly delivery: Delivery;
  readonly partitionKey: string;
  /** The key of the queue for writes without a caller's identity. */
  readonly shared: string;
}

export class QueueKeyCache {
  readonly #isTransactional: boolean;
  #lastKeys: QueueKeys | null = null;

  constructor(isTransactional: boolean) {
    this.#isTransactional = isTransactional;
  }

  /** Consecutive writes usually share a queue, and every new string has to be flattened and hashed for its lookups. */
  keysOf(delivery: Delivery): QueueKeys {
    const { topic, partition, acks, timeoutMs, compression } = delivery;
    const last = this.#lastKeys?.delivery;
    const isSamePartition = last?.topic === topic && last.partition === partition;
    if (isSamePartition && last.acks === acks && last.timeoutMs === timeoutMs && last.compression === compression)
      return this.#lastKeys!;
    const partitionKey = `${topic.topicId}/${partition}`;
    const settings = this.#isTransactional ? "" : `/${acks}/${timeoutMs}/${compression ?? "none"}`;
    return (this.#lastKeys = { delivery, partitionKey, shared: partitionKey + settings });
  }
}
