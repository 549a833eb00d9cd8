/** Writes each poll of a source and its offsets atomically, in one transaction (CN37). */
import type { Engine } from "@vitrine/engine";
import {
  addPartitionsToTransaction,
  batchRoom,
  fail,
  type Failure,
  KafkaError,
  sendBatch,
  type TransactionalProducer,
  TransactionalProducers,
} from "@vitrine/kafka-client";
import { pause } from "../thread/retry.ts";
import type { RawRecord } from "../thread/record-transfer.ts";
import type { Places } from "../thread/thread-calls.ts";
import {
  batchesOf,
  checkRecordIsAtFault,
  type Dealt,
  dealRecords,
  type Indexed,
  type WriterOptions,
} from "./deal-records.ts";
import { checkTopicIsThere, StartOver } from "./start-over.ts";

export interface TransactionalWriterOptions extends WriterOptions {
  readonly engine: Engine;
  /** The same for every worker that has this task: who begins ends what the one before left open. */
  readonly transactionalId: string;
  readonly signal: AbortSignal;
}

const WRITE_MS = 30_000;
const PAUSE_MS = 300;
/** A worker that was cut off hears that it lost the task within its session. */
const FENCED_MS = 15_000;
const FENCED: ReadonlySet<string> = new Set([
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
]);

export class TransactionalWriter {
  readonly #options: TransactionalWriterOptions;
  readonly #producers: TransactionalProducers;
  #turn = 0;

  constructor(options: TransactionalWriterOptions) {
    this.#options = options;
    this.#producers = new TransactionalProducers(options.engine, options.transactionalId);
  }

  /** Whoever had the task before can write nothing more, and what it had not committed is undone. */
  async begin(): Promise<void> {
    await this.#producers.lend(() => Promise.resolve());
  }

  /** Resolves when records and offsets count; a place of -1 is one that was refused. */
  async write(records: readonly RawRecord[], offsets: readonly Dealt[]): Promise<Places> {
    const { onRetry, refused, signal } = this.#options;
    const places = {
      partitions: new Int32Array(records.length).fill(-1),
      offsets: new Float64Array(records.length).fill(-1),
    };
    let parts = await dealRecords(records, this.#turn++, this.#options);
    /** One by one, to find the record that no leader takes. */
    let isSearching = false;
    while (!signal.aborted) {
      const trouble = await this.#producers.lend((producer) =>
        this.#attempt(producer, [...parts, ...offsets], places, isSearching),
      );
      if (trouble === null) return places;
      const { failure, batch } = trouble;
      checkTopicIsThere(failure);
      if (FENCED.has(failure.error))
        throw new StartOver(`another worker has taken over this task: ${failure.message}`, FENCED_MS);
      if (failure.retriable || failure.sideEffects !== "none" || batch.length === 0) {
        onRetry(failure.message);
        await pause(PAUSE_MS, signal);
      } else if (batch.length > 1) isSearching = true;
      else {
        const [{ record }] = batch as readonly [Indexed];
        if (record === null) throw new Error(`the offset cannot be stored: ${failure.message}`);
        checkRecordIsAtFault(failure);
        await refused(record, failure.message);
        parts = parts.map((part) => ({ ...part, records: part.records.filter((one) => one.record !== record) }));
        isSearching = false;
      }
    }
    throw new Error("the task stopped before its records were written");
  }

  /** null: committed. Else what was refused, and nothing counts. */
  async #attempt(
    producer: TransactionalProducer,
    parts: readonly Dealt[],
    places: Places,
    isSearching: boolean,
  ): Promise<{ readonly failure: Failure; readonly batch: readonly Indexed[] } | null> {
    const { engine, compression } = this.#options;
    let batch: readonly Indexed[] = [];
    try {
      const partitions = parts.map(({ topic, partition }) => ({ topic: topic.name, partition }));
      await addPartitionsToTransaction(engine, producer, partitions);
      const { transactionalId, producerId, producerEpoch } = producer;
      for (const { topic, partition, records } of parts) {
        let baseSequence = 0;
        for (const piece of batchesOf(records, isSearching ? 1 : batchRoom(topic))) {
          batch = piece;
          const delivery = { topic, partition, acks: "all", timeoutMs: WRITE_MS, compression } as const;
          const identity = { transactionalId, producerId, producerEpoch, baseSequence };
          const made = piece.map((one) => one.made);
          const outcome = await sendBatch(engine, delivery, made, performance.now() + WRITE_MS, identity);
          if (!outcome.ok) fail(outcome.failure);
          for (const [index, { at }] of piece.entries()) {
            // Offsets have no place among the records.
            if (at < 0) continue;
            places.partitions[at] = partition;
            places.offsets[at] = outcome.firstOffset + index;
          }
          baseSequence += piece.length;
        }
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      // Where the abort does not get through either, the next transaction begins with one.
      await this.#producers.end(producer, false).catch(() => undefined);
      return { failure: error.failure, batch };
    }
    try {
      await this.#producers.end(producer, true);
      return null;
    } catch (error) {
      throw new StartOver(`the outcome of the last transaction is unknown: ${(error as Error).message}`, 0);
    }
  }
}
