/**
 * Writes a source's records in order within each partition, and retries until they are written. With a transactional
 * id, each write and its offsets form one transaction (CN37). Records that a leader rejects are reported one by one.
 */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type Failure, isRecordFailure, KafkaError, Producer, type ProducerRecord, sleep } from "@vitrine/kafka-client";
import type { Compression } from "@vitrine/protocol";
import { EVERY_PARTITION, type RawRecord } from "../thread/record-transfer.ts";
import type { RecordLocations } from "../thread/thread-calls.ts";
import { restartIfTopicDeleted, TaskRestart } from "./task-restart.ts";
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
/** The leader has lost the producer's state. The next attempt has a new producer id or epoch. */
const STATE_LOST: ReadonlySet<string> = new Set(["UNKNOWN_PRODUCER_ID", "OUT_OF_ORDER_SEQUENCE_NUMBER"]);

interface PendingRecord extends ProducerRecord {
  /** Among the records of the write. */
  readonly index: number;
  readonly isForEveryPartition?: boolean;
}

export class SourceWriter {
  readonly #options: SourceWriterOptions;
  readonly #producer: Producer;
  #writeCount = 0;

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
  async write(records: readonly RawRecord[], offsets: readonly ProducerRecord[] = []): Promise<RecordLocations> {
    const { signal, transactionalId } = this.#options;
    const isTransactional = transactionalId !== undefined;
    const locations = {
      partitions: new Int32Array(records.length).fill(-1),
      offsets: new Float64Array(records.length).fill(-1),
    };
    let pending = await this.#prepare(records);
    while (!signal.aborted) {
      if (isTransactional) {
        if (this.#producer.transactionPhase !== "ready") await this.#producer.initTransactions();
        this.#producer.beginTransaction();
      }
      const results = await this.#producer.produceAll([...pending, ...offsets]);
      pending.forEach(({ index }, at) => {
        locations.partitions[index] = results.partitions[at]!;
        locations.offsets[index] = results.offsets[at]!;
      });
      if (results.failures.size === 0) {
        if (isTransactional) await this.#commit();
        return locations;
      }
      if (isTransactional) await this.#abort(results.failures.values());
      const skipped = await this.#handleFailures(results.failures, pending);
      pending = pending.filter((_, at) => !skipped.has(at) && (isTransactional || results.failures.has(at)));
    }
    throw new Error("the task stopped before its records were written");
  }

  /**
   * Creates missing topics, and returns the records whose partition exists. Records without a key go to one partition
   * per write, in turn.
   */
  async #prepare(records: readonly RawRecord[]): Promise<PendingRecord[]> {
    const { topicOf } = this.#options;
    const nowMs = Date.now();
    const turn = this.#writeCount++;
    const counts = new Map<string, number>();
    const refreshed = new Set<string>();
    const pending: PendingRecord[] = [];
    for (const [index, record] of records.entries()) {
      const { topic, key, value, headers } = record;
      if (!counts.has(topic)) counts.set(topic, (await topicOf(topic)).partitions.length);
      if (record.partition !== null && record.partition >= counts.get(topic)! && !refreshed.has(topic)) {
        refreshed.add(topic);
        counts.set(topic, (await topicOf(topic, record.partition)).partitions.length);
      }
      const count = counts.get(topic)!;
      const partition = record.partition ?? (key === null ? turn % count : null);
      const timestampMs = record.timestampMs < 0 ? nowMs : record.timestampMs;
      if (partition === EVERY_PARTITION)
        for (let each = 0; each < count; each++)
          pending.push({ index, topic, partition: each, key, value, headers, timestampMs, isForEveryPartition: true });
      else if (partition !== null && partition >= count)
        this.#skip(`${topic} has ${count} partitions, but the record specifies partition ${partition}`);
      else pending.push({ index, topic, partition, key, value, headers, timestampMs });
    }
    return pending;
  }

  #skip(message: string): void {
    const { onSkip } = this.#options;
    if (onSkip === null) throw new Error(`${message}. errors.tolerance=all would skip it`);
    onSkip(message);
  }

  async #commit(): Promise<void> {
    await this.#producer.commitTransaction().catch((error: Error) => {
      throw new TaskRestart(`the outcome of the last transaction is unknown: ${error.message}`, 0);
    });
  }

  async #abort(failures: Iterable<Failure>): Promise<void> {
    // If the abort fails for another reason, initializing the producer for the next attempt aborts too.
    await this.#producer.abortTransaction().catch((error: KafkaError) => checkNotFenced(error.failure));
    for (const failure of failures) checkNotFenced(failure);
  }

  /**
   * Returns the records to omit from the next attempt, or throws if there is to be none. Indexes beyond `records` are
   * offsets.
   */
  async #handleFailures(
    failures: ReadonlyMap<number, Failure>,
    records: readonly PendingRecord[],
  ): Promise<Set<number>> {
    const { onRetry, signal, transactionalId } = this.#options;
    const skipped = new Set<number>();
    for (const [index, failure] of [...failures].sort(([a], [b]) => a - b)) {
      restartIfTopicDeleted(failure);
      const error = new KafkaError(failure);
      // Failures of AddPartitionsToTxn name no partition.
      const isNotAdded = transactionalId !== undefined && failure.partition === undefined;
      if (isNotAdded || STATE_LOST.has(failure.error) || isRetriable(error)) {
        if (signal.aborted && transactionalId === undefined)
          throw new Error(`the task stopped before its records for ${failure.topic}-${failure.partition} were written`);
        onRetry(failure.message);
        await sleep(RETRY_MS, signal);
        // Later records may have failed only because this one did, so none of them is skipped now.
        break;
      }
      if (index >= records.length) throw new Error(`the offset cannot be stored: ${failure.message}`);
      // Only a record that caused its failure is skipped. A missing permission would skip every record (CN33).
      if (!isRecordFailure(failure)) throw error;
      // Skipping it would affect every key: a copy would keep all the rows that a truncate removes.
      if (records[index]!.isForEveryPartition === true)
        throw new Error(
          `a truncate cannot be written: ${failure.message}. Set cleanup.policy=delete on a compacted topic and ` +
            "restart the task, or set skipped.operations=t and remove the old rows from the copies yourself",
        );
      const isTooLarge = failure.error === "MESSAGE_TOO_LARGE";
      this.#skip(failure.message + (isTooLarge ? ". Raise the topic's max.message.bytes, and restart the task" : ""));
      skipped.add(index);
    }
    return skipped;
  }
}

function checkNotFenced({ error, message }: Failure): void {
  if (FENCED.has(error)) throw new TaskRestart(`another worker has taken over this task: ${message}`, FENCED_MS);
}
