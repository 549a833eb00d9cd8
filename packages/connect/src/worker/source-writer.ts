/**
 * Writes a source's records in order within each partition, idempotently (KIP-98), and retries until they are written.
 * Records that a leader rejects permanently are reported one by one.
 */
import type { Engine, TopicInfo } from "@vitrine/engine";
import { batchRoom, brokerCall, FORGOTTEN, sendBatch } from "@vitrine/kafka-client";
import { ApiKey, newInitProducerIdRequest } from "@vitrine/protocol/types";
import { pause } from "../thread/retry.ts";
import type { RawRecord } from "../thread/record-transfer.ts";
import type { Places } from "../thread/thread-calls.ts";
import { batchesOf, checkRecordIsAtFault, dealRecords, type Indexed, type WriterOptions } from "./deal-records.ts";
import { checkTopicIsThere } from "./start-over.ts";

export interface SourceWriterOptions extends WriterOptions {
  readonly engine: Engine;
  readonly signal: AbortSignal;
}

/** One partition: what goes there goes one batch after the other. */
interface Lane {
  readonly topic: TopicInfo;
  readonly partition: number;
  sequence: number;
  producer: number;
  last: Promise<void>;
}

const TRY_MS = 30_000;
const PAUSE_MS = 500;
const SEQUENCES = 2 ** 31;
export class SourceWriter {
  readonly #options: SourceWriterOptions;
  readonly #lanes = new Map<string, Lane>();
  #producer: Promise<number> | null = null;
  /** Where records without a key go: one partition for each call, in turn. */
  #turn = 0;

  constructor(options: SourceWriterOptions) {
    this.#options = options;
  }

  /** Resolves when all are written or told; a place of -1 is one that was refused. */
  async write(records: readonly RawRecord[]): Promise<Places> {
    const places = {
      partitions: new Int32Array(records.length).fill(-1),
      offsets: new Float64Array(records.length).fill(-1),
    };
    const dealt = await dealRecords(records, this.#turn++, this.#options);
    await Promise.all(
      dealt.map(({ topic, partition, records: batch }) => {
        const lane = this.#laneOf(topic, partition);
        const written = lane.last.then(() => this.#writeAll(lane, batch, places));
        // Who comes after a failure is not written either: the task has ended.
        lane.last = written;
        written.catch(() => undefined);
        return written;
      }),
    );
    return places;
  }

  #laneOf(topic: TopicInfo, partition: number): Lane {
    const key = `${topic.topicId}/${partition}`;
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      lane = { topic, partition, sequence: 0, producer: -1, last: Promise.resolve() };
      this.#lanes.set(key, lane);
    }
    return lane;
  }

  async #writeAll(lane: Lane, records: readonly Indexed[], places: Places): Promise<void> {
    for (const batch of batchesOf(records, batchRoom(lane.topic))) await this.#writeBatch(lane, batch, places);
  }

  async #writeBatch(lane: Lane, batch: readonly Indexed[], places: Places): Promise<void> {
    const { engine, signal, compression, onRetry, refused } = this.#options;
    const { topic, partition } = lane;
    const records = batch.map(({ made }) => made);
    for (let isAgain = false; !signal.aborted; isAgain = true) {
      if (isAgain) await pause(PAUSE_MS, signal);
      const producerId = await this.#producerId().catch((error: Error) => onRetry(error.message));
      if (producerId === undefined) continue;
      if (lane.producer !== producerId) {
        lane.producer = producerId;
        lane.sequence = 0;
      }
      const identity = { producerId, producerEpoch: 0, baseSequence: lane.sequence };
      const delivery = { topic, partition, acks: "all", timeoutMs: TRY_MS, compression } as const;
      const outcome = await sendBatch(engine, delivery, records, performance.now() + TRY_MS, identity);
      if (outcome.ok) {
        lane.sequence = (lane.sequence + records.length) % SEQUENCES;
        for (const [index, { at }] of batch.entries()) {
          places.partitions[at] = partition;
          places.offsets[at] = outcome.firstOffset + index;
        }
        return;
      }
      const { failure } = outcome;
      checkTopicIsThere(failure);
      if (FORGOTTEN.has(failure.error)) this.#producer = null;
      else if (!failure.retriable && failure.sideEffects === "none") {
        checkRecordIsAtFault(failure);
        if (batch.length === 1) return refused(batch[0]!.record!, failure.message);
        // Some of them are at fault; the others go without them, in their order.
        const middle = batch.length >> 1;
        await this.#writeBatch(lane, batch.slice(0, middle), places);
        return this.#writeBatch(lane, batch.slice(middle), places);
      }
      onRetry(failure.message);
    }
    throw new Error(`the task stopped before its records for ${topic.name}-${partition} were written`);
  }

  #producerId(): Promise<number> {
    this.#producer ??= this.#newProducer().catch((error: unknown) => {
      this.#producer = null;
      throw error;
    });
    return this.#producer;
  }

  async #newProducer(): Promise<number> {
    const request = newInitProducerIdRequest({ transactionalId: null, transactionTimeoutMs: 60_000 });
    const { producerId, errorCode } = await brokerCall(this.#options.engine, ApiKey.InitProducerId, request, null);
    if (errorCode !== 0) throw new Error(`failed to get a producer id: error ${errorCode}`);
    return producerId;
  }
}
