/**
 * The producer that the HTTP API, Connect, Streams and SQL all use. It is idempotent, and optionally transactional.
 *
 *     const producer = new Producer(engine);
 *     const { partition, offset } = await producer.produce({ topic: "orders", key, value });
 *
 * This file is the interface; it decides little. A call queues its records in the `Sender`, a state machine that forms
 * batches and decides what to retry. The `SendLoop` sends those batches through the engine, one request per broker.
 *
 * A lost response leaves it open whether a batch was stored. Each batch therefore has a producer id and a sequence
 * number, and is retried with the same ones. If the broker already has it, it returns the first attempt's offsets. So
 * the records of one partition are stored once, in the order of the calls, unless a call reports a failure.
 *
 * There are two pairs of methods. `produce` and `produceAll` choose partitions and wait for buffer space. `send` and
 * `sendEach` write to a given partition at once, for callers that apply backpressure themselves, as the HTTP routes do
 * by not reading the next body. Keys, values and headers are not copied, so they must not change until their outcome is
 * known.
 */
import { randomInt, randomUUID } from "node:crypto";
import { seededRandom } from "@vitrine/core";
import { runningDeadline, runningMs } from "@vitrine/core/running-time";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type Compression, partitionOfKey } from "@vitrine/protocol";
import { fail, type Failure, failureOf, KafkaError } from "../failure.ts";
import { type GroupMetadata, type OffsetToSend, TransactionDriver } from "./transaction-driver.ts";
import { findTopic } from "../metadata/topic-lookup.ts";
import type { TransactionPhase } from "./state/transaction-state.ts";
import { BufferBudget } from "./buffer-budget.ts";
import {
  type Acks,
  type BatchIdentity,
  type Delivery,
  isRecordFailure,
  type OutcomeListener,
  type ProduceOutcome,
} from "./delivery.ts";
import { sendWithKey } from "./idempotency-key.ts";
import type { AnyNewRecord, NewRecord } from "./new-record.ts";
import { groupByPartition, type ProducerRecord, type TopicLookup } from "./partitioning.ts";
import { PendingCalls } from "./pending-calls.ts";
import { ProducerSequences } from "./producer-sequences.ts";
import { SendLoop } from "./send-loop.ts";
import { Sender, type Submission } from "./state/sender.ts";
import { SequencerPool, SEQUENCES } from "./state/sequencers.ts";
import { producerIdOf, type WriteIdentity } from "./write-identity.ts";

export interface ProducerOptions {
  /** Default "all", which transactions always use. */
  readonly acks?: Acks;
  readonly compression?: Compression;
  /** How long a record is queued and retried. Default two minutes; may be `Infinity`. */
  readonly deliveryTimeoutMs?: number;
  /** Default: 32 MiB for this producer alone. */
  readonly budget?: BufferBudget;
  readonly transactionalId?: string;
  /** The coordinator aborts a transaction that is open for longer. Default one minute. */
  readonly transactionTimeoutMs?: number;
  /**
   * Whether to retry a batch after a transient rejection, such as too few in-sync replicas. Without a delivery timeout
   * it is also called every 30 seconds. Leader changes and lost responses are always retried. Default: true.
   */
  readonly shouldRetry?: (failure: Failure) => boolean;
  /** Whether a record's failure also fails the later records that are queued for its partition. Default: false. */
  readonly stopsPartition?: (failure: Failure) => boolean;
}

/** By the index of the record. Partition and offset are -1 for a record that failed. */
export interface ProduceResults {
  readonly partitions: Int32Array;
  readonly offsets: Float64Array;
  readonly failures: ReadonlyMap<number, Failure>;
}

const BUFFER_BYTES = 32 << 20;
const DELIVERY_TIMEOUT_MS = 120_000;
/** Calls that wait for buffer space or metadata. Further calls fail. */
const WAITING_CALLS_MAX = 100_000;
const BUFFER_FULL = failureOf("REQUEST_TIMED_OUT", `${WAITING_CALLS_MAX} calls already wait for buffer space`, {
  sideEffects: "none",
});

const CANCELLED = failureOf("TRANSACTION_ABORTABLE", "the producer was cancelled");

/** Called for the records at these indexes of a call, which share a partition and an outcome. */
type ResultListener = (indexes: readonly number[], partition: number, outcome: ProduceOutcome) => void;

export class Producer {
  readonly budget: BufferBudget;
  readonly #engine: Engine;
  readonly #defaults: Omit<Delivery, "topic" | "partition">;
  readonly #sender: Sender;
  readonly #loop: SendLoop;
  readonly #transaction: TransactionDriver | null;
  readonly #calls = new PendingCalls();
  readonly #callerSequences = new ProducerSequences();
  readonly #lookups = new Map<string, Promise<TopicInfo | Failure>>();
  /** The last call that waits for buffer space or metadata. Later calls queue behind it, to preserve their order. */
  #lastWaiting: Promise<unknown> = Promise.resolve();
  #waitingCount = 0;
  #isClosed = false;
  #isCancelled = false;

  constructor(engine: Engine, options: ProducerOptions = {}) {
    const { acks = "all", compression = "none", deliveryTimeoutMs: timeoutMs = DELIVERY_TIMEOUT_MS } = options;
    const { transactionalId, transactionTimeoutMs, shouldRetry = () => true, stopsPartition = () => false } = options;
    const transaction =
      transactionalId === undefined ? null : new TransactionDriver(engine, transactionalId, transactionTimeoutMs);
    this.budget = options.budget ?? new BufferBudget(BUFFER_BYTES);
    this.#engine = engine;
    this.#defaults = { acks, compression, timeoutMs };
    this.#transaction = transaction;
    this.#sender = new Sender({
      cluster: engine,
      random: seededRandom(randomInt(2 ** 32)),
      // A random producer id needs no request, so the first write is fast and works without a controller.
      sequencers: transaction?.state ?? new SequencerPool(() => producerIdOf(randomUUID())),
      isTransactional: transaction !== null,
      cancellation: () => (this.#isCancelled ? CANCELLED : (transaction?.state.cancellation ?? null)),
      shouldRetry: (failure) => (transaction?.state.failure ?? null) === null && shouldRetry(failure),
      stopsPartition: (failure) => stopsPartition(failure) || (transaction !== null && !isRecordFailure(failure)),
    });
    const concurrentCalls = () => (transaction !== null || this.#calls.flushCount > 0 ? null : this.#calls.count);
    this.#loop = new SendLoop({ engine, sender: this.#sender, budget: this.budget, transaction, concurrentCalls });
  }

  /** Resolves when the record is acknowledged, or rejects with a `KafkaError`. */
  produce(record: ProducerRecord): Promise<{ readonly partition: number; readonly offset: number }> {
    return new Promise((resolve, reject) =>
      this.#admit([record], (_indexes, partition, outcome) => {
        if (outcome.ok) resolve({ partition, offset: outcome.firstOffset });
        else reject(new KafkaError(outcome.failure));
      }),
    );
  }

  /** Resolves when every record has its outcome, and never rejects. Much cheaper than one `produce` per record. */
  produceAll(records: readonly ProducerRecord[]): Promise<ProduceResults> {
    const partitions = new Int32Array(records.length).fill(-1);
    const offsets = new Float64Array(records.length).fill(-1);
    const failures = new Map<number, Failure>();
    let remaining = records.length;
    if (remaining === 0) return Promise.resolve({ partitions, offsets, failures });
    return new Promise((resolve) =>
      this.#admit(records, (indexes, partition, outcome) => {
        if (outcome.ok) {
          let offset = outcome.firstOffset;
          for (const index of indexes) {
            partitions[index] = partition;
            offsets[index] = offset++;
          }
        } else for (const index of indexes) failures.set(index, outcome.failure);
        remaining -= indexes.length;
        if (remaining === 0) resolve({ partitions, offsets, failures });
      }),
    );
  }

  /** The partition that `produce` would choose now. */
  partitionFor(topic: TopicInfo, key: Uint8Array | null): number {
    if (topic.partitions.length === 1) return 0;
    if (key !== null) return partitionOfKey(key, topic.partitions.length);
    return this.#sender.stickyPartition(topic, runningMs());
  }

  /**
   * Writes the records in one batch: all at consecutive offsets, or none.
   *
   * The producer's own sequence numbers protect only its own retries. If an HTTP client repeats a request, perhaps to
   * another process, that is a new call. An `identity`, such as an Idempotency-Key, determines the batch's producer id
   * and sequence instead, so that the broker recognizes the repeated call too, and writes nothing.
   */
  send(delivery: Delivery, records: readonly NewRecord[], identity: WriteIdentity | null = null) {
    const rejection = this.#rejection();
    if (rejection !== null) return Promise.resolve<ProduceOutcome>({ ok: false, failure: rejection });
    if (identity !== null && this.#transaction !== null) throw new TypeError("a transaction has its own identity");
    if (records.some(({ condition }) => !condition !== !records[0]!.condition))
      throw new TypeError("either all records of a call have a condition, or none has");
    const deadlineMs = runningDeadline(delivery.timeoutMs);
    const send = (batchIdentity?: BatchIdentity, onEnd?: () => void) =>
      new Promise<ProduceOutcome>((resolve) => {
        const onOutcome: OutcomeListener = (_index, _count, outcome) => {
          onEnd?.();
          resolve(outcome);
        };
        this.#submit(delivery, { records, deadlineMs, isAtomic: true, onOutcome, identity: batchIdentity });
      });
    if (identity === null && records.length > 0) return send(undefined, this.#calls.begin());
    return this.#calls.track(() => {
      if (identity === null) return send();
      if (identity.kind === "batch") return send(identity);
      const write = { engine: this.#engine, delivery, records, deadline: deadlineMs, send };
      if (identity.kind === "key") return sendWithKey(identity, write);
      if (identity.kind === "producer") return this.#callerSequences.send(identity, write);
      return send({ producerId: identity.producerId, producerEpoch: 0, baseSequence: identity.offset % SEQUENCES });
    });
  }

  /**
   * Writes the records in order. Each has its own outcome, so an invalid record does not affect the others. A key or
   * value that is a string has one character per byte; it is not encoded as UTF-8.
   */
  sendEach(delivery: Delivery, records: readonly AnyNewRecord[], listener: OutcomeListener): void {
    const failure = this.#rejection();
    if (failure !== null) return listener(0, records.length, { ok: false, failure });
    const end = this.#calls.begin();
    let remaining = records.length;
    const onOutcome: OutcomeListener = (index, count, outcome) => {
      if ((remaining -= count) === 0) end();
      listener(index, count, outcome);
    };
    const deadlineMs = runningDeadline(delivery.timeoutMs);
    this.#submit(delivery, { records, deadlineMs, isAtomic: false, onOutcome });
  }

  /** Resolves when all earlier calls have their outcome. It reports no failures; those calls do. */
  flush(): Promise<void> {
    this.#loop.schedule();
    return this.#calls.flush();
  }

  /** Rejects further records, and aborts an open transaction or else flushes. The engine stays open. */
  async close(): Promise<void> {
    this.#isClosed = true;
    // If the abort fails, the transaction times out instead.
    if (this.transactionPhase === "open") await this.abortTransaction().catch(() => undefined);
    await this.flush();
  }

  /** Fails all records, queued or future, instead of sending or retrying them (PR20). It does not end a transaction. */
  cancel(): void {
    this.#isCancelled = true;
    this.#loop.schedule();
  }

  get transactionPhase(): TransactionPhase {
    return this.#transaction?.state.phase ?? "uninitialized";
  }

  /**
   * Fences earlier producers with the same transactional id, and completes or aborts their last transaction. Call it
   * before the first transaction, or to take the id back after a fatal error.
   */
  initTransactions(): Promise<void> {
    return this.#transactional().init();
  }

  beginTransaction(): void {
    this.#transactional().state.begin();
  }

  /** Commits a group's offsets with the transaction. With member fields, the group fences a stale member (KIP-447). */
  sendOffsets(offsets: readonly OffsetToSend[], group: GroupMetadata): Promise<void> {
    return this.#calls.track(() => this.#transactional().sendOffsets(offsets, group));
  }

  /** Flushes and commits. If a record or offset of the transaction has failed, it aborts instead and rejects. */
  commitTransaction(): Promise<void> {
    return this.#transactional().end("commit", () => this.flush());
  }

  /** Fails the queued records, waits for those in flight, and aborts. Does nothing if no transaction is open. */
  abortTransaction(): Promise<void> {
    return this.#transactional().end("abort", () => this.flush());
  }

  #transactional(): TransactionDriver {
    return this.#transaction ?? fail(failureOf("INVALID_TXN_STATE", "the producer has no transactional id"));
  }

  /** Why no new records are accepted; null if they are. */
  #rejection(): Failure | null {
    if (this.#isClosed) return failureOf("INVALID_REQUEST", "the producer is closed");
    return this.#transaction?.state.writeRejection() ?? null;
  }

  #submit(delivery: Delivery, submission: Submission): void {
    if (submission.records.length === 0) throw new RangeError("a write must contain at least one record");
    this.#loop.submit(this.#transaction === null ? delivery : { ...delivery, acks: "all" }, submission);
  }

  /**
   * Queues the records once the buffer has space and their topics are known.
   *
   * Calls are queued in the order in which they were made. Suppose that the first call waits for the metadata of
   * `orders`, and the second is made just after that has arrived, but before the first has resumed. The second needs to
   * wait for nothing, and would get the lower offset. So while any call waits, every later one waits behind it.
   */
  #admit(records: readonly ProducerRecord[], listener: ResultListener): void {
    const rejection = this.#rejection();
    if (rejection !== null) return listener([...records.keys()], -1, { ok: false, failure: rejection });
    const end = this.#calls.begin();
    let remaining = records.length;
    const report: ResultListener = (indexes, partition, outcome) => {
      if (!outcome.ok) this.#transaction?.state.onFailure(outcome.failure);
      if ((remaining -= indexes.length) === 0) end();
      listener(indexes, partition, outcome);
    };
    if (this.#waitingCount >= WAITING_CALLS_MAX)
      return report([...records.keys()], -1, { ok: false, failure: BUFFER_FULL });
    const deadlineMs = runningDeadline(this.#defaults.timeoutMs);
    const topics = new Map<string, TopicInfo | Failure | Promise<TopicInfo | Failure>>();
    let mustWait = this.#waitingCount > 0 || this.budget.isFull;
    for (const { topic: name } of records) {
      if (topics.has(name)) continue;
      const known = this.#engine.topic(name);
      mustWait ||= known === undefined;
      topics.set(name, known ?? this.#lookUp(name));
    }
    const lookup = (name: string) => topics.get(name) as TopicInfo | Failure;
    if (!mustWait) return this.#enqueue(records, lookup, deadlineMs, report);
    this.#waitingCount++;
    this.#lastWaiting = this.#lastWaiting.then(async () => {
      for (const [name, topic] of topics) topics.set(name, await topic);
      await this.budget.room();
      this.#waitingCount--;
      // The transaction may have failed during the wait, and then takes no more records.
      const failure = this.#transaction?.state.failure ?? null;
      this.#enqueue(records, failure === null ? lookup : () => failure, deadlineMs, report);
    });
  }

  /** Calls that wait for the same topic share one lookup. It resolves with the failure instead of rejecting. */
  #lookUp(name: string): Promise<TopicInfo | Failure> {
    return this.#lookups.getOrInsertComputed(name, () =>
      findTopic(this.#engine, name)
        .catch((error: KafkaError) => error.failure)
        .finally(() => this.#lookups.delete(name)),
    );
  }

  #enqueue(records: readonly ProducerRecord[], lookup: TopicLookup, deadlineMs: number, report: ResultListener): void {
    const { groups, failures } = groupByPartition(records, lookup, (topic) => this.partitionFor(topic, null));
    for (const [index, failure] of failures) report([index], -1, { ok: false, failure });
    for (const { topic, partition, records: ofPartition, indexes } of groups) {
      const onOutcome: OutcomeListener = (from, count, outcome) =>
        report(count === indexes.length ? indexes : indexes.slice(from, from + count), partition, outcome);
      const delivery = { topic, partition, ...this.#defaults };
      this.#submit(delivery, { records: ofPartition, deadlineMs, isAtomic: false, onOutcome });
    }
  }
}
