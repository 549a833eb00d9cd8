/**
 * Writes a source's records in order within each partition, and retries until they are written. With a transactional
 * id, each write and its offsets form one transaction (CN37). Records that a leader rejects are reported one by one.
 */
import type { Engine, TopicInfo } from "@vitrine/engine";
import { type Failure, isRecordFailure, KafkaError, Producer, type ProducerRecord, sleep } from "@vitrine/kafka-client";
import type { Compression } from "@vitrine/protocol";
import type { RawRecord } from "../thread/record-transfer.ts";
import type { Places } from "../thread/thread-calls.ts";
import { checkTopicIsThere, StartOver } from "./start-over.ts";
import { isRetriable } from "./transient-errors.ts";

export interface SourceWriterOptions {
  readonly engine: Engine;
  /** Ends the retries. */
  readonly signal: AbortSignal;
  readonly compression: Compression;
  /** The same on every worker, so that a task fences its predecessor. */
  readonly transactionalId?: string;
  /** Creates the topic if it is missing. Waits briefly for `partition` if the topic does not have it yet. */
  readonly topicOf: (name: string, partition?: number) => Promise<TopicInfo>;
  readonly onRetry: (message: string) => void;
  /** Called for each rejected record, which is then skipped. Without it, the first such record fails the write. */
  readonly onSkip: ((message: string) => void) | null;
}

/** Leaves time to abort before the transaction times out. */
const TRANSACTION_WRITE_MS = 30_000;
const RETRY_MS = 300;
/** An isolated worker learns within its session timeout that it has lost the task. */
const FENCED_MS = 15_000;
const FENCED: ReadonlySet<string> = new Set([
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
]);
/** The leader has lost the producer's state. The epoch that follows the abort starts afresh. */
const STATE_LOST: ReadonlySet<string> = new Set(["UNKNOWN_PRODUCER_ID", "OUT_OF_ORDER_SEQUENCE_NUMBER"]);

export class SourceWriter {
  readonly #options: SourceWriterOptions;
  readonly #producer: Producer;

  constructor(options: SourceWriterOptions) {
    const { engine, signal, compression, transactionalId, onRetry, onSkip } = options;
    this.#options = options;
    this.#producer = new Producer(engine, {
      compression,
      ...(transactionalId === undefined
        ? { deliveryTimeoutMs: Infinity }
        : { deliveryTimeoutMs: TRANSACTION_WRITE_MS, transactionalId }),
      shouldRetry({ message }) {
        onRetry(message);
        return !signal.aborted;
      },
      stopsPartition: (failure) => onSkip === null || !isRecordFailure(failure),
    });
  }

  /** Fences the task's predecessor, and aborts its open transaction. */
  async begin(): Promise<void> {
    if (this.#options.transactionalId !== undefined) await this.#producer.initTransactions();
  }

  /** Resolves when all records are written or skipped. `offsets` are written in the same transaction. */
  async write(records: readonly RawRecord[], offsets: readonly ProducerRecord[] = []): Promise<Places> {
    const { signal, transactionalId } = this.#options;
    const nowMs = Date.now();
    let indexes = await this.#prepareTopics(records);
    while (!signal.aborted) {
      const batch = indexes.map((index) => {
        const record = records[index]!;
        return record.timestampMs < 0 ? { ...record, timestampMs: nowMs } : record;
      });
      if (transactionalId !== undefined) {
        if (this.#producer.transactionPhase !== "ready") await this.#producer.initTransactions();
        this.#producer.beginTransaction();
      }
      const results = await this.#producer.produceAll([...batch, ...offsets]);
      const failures = [...results.failures].sort(([a], [b]) => a - b);
      if (transactionalId === undefined) for (const [, failure] of failures) this.#skipOrThrow(failure);
      else if (failures.length === 0) await this.#commit();
      else {
        const skipped = await this.#abort(failures, batch.length);
        indexes = indexes.filter((_, at) => !skipped.has(at));
        continue;
      }
      const places = {
        partitions: new Int32Array(records.length).fill(-1),
        offsets: new Float64Array(records.length).fill(-1),
      };
      indexes.forEach((index, at) => {
        places.partitions[index] = results.partitions[at]!;
        places.offsets[index] = results.offsets[at]!;
      });
      return places;
    }
    throw new Error("the task stopped before its records were written");
  }

  /** Creates missing topics. Returns the indexes of the records whose partition exists. */
  async #prepareTopics(records: readonly RawRecord[]): Promise<number[]> {
    const { topicOf } = this.#options;
    const counts = new Map<string, number>();
    const refreshed = new Set<string>();
    const indexes: number[] = [];
    for (const [index, { topic, partition }] of records.entries()) {
      if (!counts.has(topic)) counts.set(topic, (await topicOf(topic)).partitions.length);
      if (partition !== null && partition >= counts.get(topic)! && !refreshed.has(topic)) {
        refreshed.add(topic);
        counts.set(topic, (await topicOf(topic, partition)).partitions.length);
      }
      const count = counts.get(topic)!;
      if (partition === null || partition < count) indexes.push(index);
      else this.#skip(`${topic} has ${count} partitions, but the record specifies partition ${partition}`);
    }
    return indexes;
  }

  #skip(message: string): void {
    const { onSkip } = this.#options;
    if (onSkip === null) throw new Error(`${message}. errors.tolerance=all would skip it`);
    onSkip(message);
  }

  /** Only a record that caused its failure is skipped. A missing permission would skip every record (CN33). */
  #skipOrThrow(failure: Failure): void {
    checkTopicIsThere(failure);
    if (isRecordFailure(failure)) return this.#skip(failure.message);
    const error = new KafkaError(failure);
    if (!isRetriable(error)) throw error;
    if (!this.#options.signal.aborted) throw new StartOver(failure.message, RETRY_MS);
    throw new Error(`the task stopped before its records for ${failure.topic}-${failure.partition} were written`);
  }

  async #commit(): Promise<void> {
    await this.#producer.commitTransaction().catch((error: Error) => {
      throw new StartOver(`the outcome of the last transaction is unknown: ${error.message}`, 0);
    });
  }

  /** Aborts, and returns the records to omit from the next attempt. Indexes from `recordCount` on are offsets. */
  async #abort(failures: readonly (readonly [number, Failure])[], recordCount: number): Promise<Set<number>> {
    const { onRetry, signal } = this.#options;
    const checkNotFenced = ({ error, message }: Failure) => {
      if (FENCED.has(error)) throw new StartOver(`another worker has taken over this task: ${message}`, FENCED_MS);
    };
    // If the abort fails for another reason, initializing the producer for the next attempt aborts too.
    await this.#producer.abortTransaction().catch((error: KafkaError) => checkNotFenced(error.failure));
    const skipped = new Set<number>();
    for (const [index, failure] of failures) {
      checkTopicIsThere(failure);
      checkNotFenced(failure);
      // Failures of AddPartitionsToTxn name no partition.
      if (failure.partition === undefined || STATE_LOST.has(failure.error) || isRetriable(new KafkaError(failure))) {
        onRetry(failure.message);
        await sleep(RETRY_MS, signal);
        break;
      }
      if (index >= recordCount) throw new Error(`the offset cannot be stored: ${failure.message}`);
      this.#skipOrThrow(failure);
      skipped.add(index);
    }
    return skipped;
  }
}
