/** Produces the collected records, and commits them with the input offsets and the local state (SU5 to SU8). */
import { errorMessageOf } from "@vitrine/core";
import {
  BufferBudget,
  type ConsumerGroupMetadata,
  type Failure,
  isRecordFailure,
  KafkaError,
  type OffsetToCommit,
  Producer,
  retry,
  sleep,
} from "@vitrine/kafka-client";
import { RetriableError, StreamsError } from "../api/errors.ts";
import { HELD_BYTES_MAX, OutputHold } from "../bursts/output-hold.ts";
import type { OutputRecord } from "../core/task-host.ts";
import type { StreamsGroup } from "../group/streams-group.ts";
import { isRecoverable } from "./failures.ts";
import type { InstanceContext } from "./instance-context.ts";
import type { LocalTask } from "./local-task.ts";
import type { PartitionBuffer } from "./record-collector.ts";
import { RepartitionPurger } from "./repartition-purger.ts";

/** Small records take several times their size on the heap. */
const BUFFER_BYTES = 4 << 20;
/** Committed readers see a transaction's records only at its end, and a request for each slice would be costly. */
const LINGER_MS = 50;
const RETRY_MS = 100;
const RETRY_MAX_MS = 2_000;

export class Committer {
  readonly #context: InstanceContext;
  readonly #group: StreamsGroup;
  readonly #budget = new BufferBudget(BUFFER_BYTES);
  readonly #purger: RepartitionPurger;
  readonly #hold: OutputHold;
  #producer: Producer;
  /** The last generation in which this member's assignment was known. */
  #member: ConsumerGroupMetadata | null = null;
  /** Why the work since the last commit must be discarded. */
  #failure: unknown = null;
  #lossCount = 0;
  #transactionStartMs: number | null = null;
  #lastSendMs = 0;
  /** At least once: the offsets that are safe to commit, by task. */
  readonly #pendingOffsets = new Map<string, readonly OffsetToCommit[]>();
  #sendingOffsets: Promise<void> | null = null;

  constructor(context: InstanceContext, group: StreamsGroup) {
    this.#context = context;
    this.#group = group;
    this.#hold = new OutputHold(context.plan, context.settings);
    this.#purger = new RepartitionPurger(context);
    this.#producer = this.#newProducer();
  }

  /** How many more bytes the tasks may output before they wait for acknowledgements. */
  get roomBytes(): number {
    return BUFFER_BYTES - this.#budget.usedBytes - this.#context.collector.bytes;
  }

  /** Whether only a commit can make room for more output. */
  get isCommitRequested(): boolean {
    return this.#hold.isHolding && this.roomBytes <= 0;
  }

  /** The age of the transaction that is not yet committed or aborted; 0 without one. */
  get transactionAgeMs(): number {
    return this.#transactionStartMs === null ? 0 : performance.now() - this.#transactionStartMs;
  }

  /** Whether busy tasks may collect more output before the next `send` (SU26). */
  get mayLinger(): boolean {
    return this.#transactionStartMs !== null && performance.now() - this.#lastSendMs < LINGER_MS;
  }

  /** Fences the process that had this state directory before, and ends its transaction. */
  async open(): Promise<void> {
    if (this.#context.settings.isExactlyOnce) await this.#retry(() => this.#producer.initTransactions());
  }

  /** Dooms the work since the last commit. */
  fail(error: unknown): void {
    if (this.#failure === null || (isRecoverable(this.#failure) && !isRecoverable(error))) this.#failure = error;
    this.#context.wake();
  }

  throwIfFailed(): void {
    this.#context.stopped.throwIfAborted();
    if (this.#failure !== null) throw this.#failure;
  }

  onLost(reason: string): void {
    this.fail(new RetriableError(`this instance lost its tasks: ${reason}`));
    this.#lossCount++;
    this.#pendingOffsets.clear();
    if (!this.#context.settings.isExactlyOnce) this.#producer.cancel();
  }

  /** Returns false during a rebalance. */
  followGroup(): boolean {
    const { consumer } = this.#group;
    const { canCommit } = consumer.groupState();
    if (canCommit) this.#member = consumer.groupMetadata();
    return canCommit;
  }

  /** Hands the collected records to the producer, unless they are held until the commit. */
  async send(phase: "processing" | "burst" | "commit"): Promise<void> {
    const { collector, settings } = this.#context;
    this.#lastSendMs = performance.now();
    this.#hold.step(phase, collector.bytes, this.transactionAgeMs);
    if (this.#hold.hasOverrun)
      throw new StreamsError(
        `a burst with more than ${HELD_BYTES_MAX >> 20} MiB of output took longer than transactionTimeoutMs ` +
          `(${settings.transactionTimeoutMs}); raise that setting, or add repartition() before the slow operator`,
      );
    this.#group.checkSession();
    while (collector.needsLookup) await collector.lookUpTopics();
    this.throwIfFailed();
    if (!this.#hold.isHolding) collector.take(this.#produce);
    collector.followMetadata();
  }

  /** The tasks must be flushed, and must not run until this has finished. */
  async commit(tasks: readonly LocalTask[], { awaitsOffsets }: { readonly awaitsOffsets: boolean }): Promise<void> {
    await this.send("commit");
    const offsets = new Map(tasks.map((task) => [task.id, task.offsets(this.#group.consumer)]));
    if (tasks.length > 0) {
      if (this.#context.settings.isExactlyOnce) await this.#commitTransaction([...offsets.values()].flat());
      else await this.#flush();
      this.#context.stopped.throwIfAborted();
      for (const task of tasks) task.commitState();
    }
    if (this.#context.settings.isExactlyOnce) return;
    this.throwIfFailed();
    for (const [id, rows] of offsets) this.#pendingOffsets.set(id, rows);
    if (this.#pendingOffsets.size > 0) this.#sendingOffsets ??= this.#sendOffsets();
    if (!awaitsOffsets) return;
    await this.#sendingOffsets;
    this.throwIfFailed();
  }

  /** Ends the uncommitted work. When it resolves, the changelogs and the committed offsets no longer change. */
  async abort(): Promise<void> {
    this.#context.collector.discard();
    this.#transactionStartMs = null;
    const producer = this.#producer;
    if (this.#context.settings.isExactlyOnce) {
      if (producer.transactionPhase === "open") await producer.abortTransaction().catch(() => undefined);
    } else {
      await producer.flush();
      await this.#sendingOffsets;
      this.#producer = this.#newProducer();
    }
  }

  /** After `abort`, and after all active tasks were rolled back. */
  async reopen(): Promise<void> {
    if (isRecoverable(this.#failure)) this.#failure = null;
    if (this.#producer.transactionPhase !== "ready") await this.open();
  }

  close(): void {
    this.#pendingOffsets.clear();
    this.#producer.cancel();
  }

  readonly #produce = (buffer: PartitionBuffer, records: readonly OutputRecord[]): void => {
    const producer = this.#producer;
    this.#beginTransaction();
    const { topic, partition } = buffer;
    const { compressionType: compression } = this.#context.settings;
    const delivery = { topic, partition, acks: "all", timeoutMs: Infinity, compression } as const;
    producer.sendEach(delivery, records, (index, count, outcome) => {
      if (outcome.ok) buffer.nextOffset = outcome.firstOffset + count;
      // Only the first failure identifies a record: the producer fails the later records with the same one.
      else if (this.#failure === null && count === 1 && isRecordFailure(outcome.failure))
        this.fail(this.#context.collector.onRejected(topic.name, records[index]!, outcome.failure));
      else this.fail(new KafkaError(outcome.failure));
    });
    if (this.#budget.isFull) void this.#budget.room().then(this.#context.wake);
  };

  #beginTransaction(): void {
    if (this.#producer.transactionPhase !== "ready") return;
    this.#producer.beginTransaction();
    this.#transactionStartMs = performance.now();
  }

  async #flush(): Promise<void> {
    await this.#producer.flush();
    this.throwIfFailed();
  }

  async #commitTransaction(offsets: readonly OffsetToCommit[]): Promise<void> {
    const producer = this.#producer;
    this.followGroup();
    // After a loss the member soon has a valid generation again, so nothing may be awaited after this check.
    this.throwIfFailed();
    this.#beginTransaction();
    // The commit waits for the offsets and the records together, and reports the first failure of either.
    producer.sendOffsets(offsets, this.#member!).catch(() => undefined);
    await this.#retry(
      () => producer.commitTransaction(),
      () => producer.transactionPhase === "in-doubt",
    );
    this.#transactionStartMs = null;
    this.#purger.onCommitted(offsets);
  }

  /** Runs while the tasks continue. It never rejects. */
  async #sendOffsets(): Promise<void> {
    const pending = this.#pendingOffsets;
    const { log, stopped } = this.#context;
    do {
      const sent = [...pending];
      const offsets = sent.flatMap(([, rows]) => rows);
      const lossCount = this.#lossCount;
      try {
        await this.#group.consumer.commit(offsets);
        for (const [id, rows] of sent) if (pending.get(id) === rows) pending.delete(id);
        this.#purger.onCommitted(offsets);
      } catch (error) {
        if (lossCount !== this.#lossCount) continue;
        if (!isRecoverable(error)) {
          pending.clear();
          this.fail(error);
        } else if (this.followGroup()) log.warnThrottled("retry", `${errorMessageOf(error)}; retrying`);
        await sleep(RETRY_MS, stopped);
      }
    } while (pending.size > 0 && !stopped.aborted);
    this.#sendingOffsets = null;
  }

  #retry(attempt: () => Promise<void>, isRetriable: (error: unknown) => boolean = isRecoverable): Promise<void> {
    const { log, stopped: signal } = this.#context;
    const logged = (error: unknown) => {
      if (signal.aborted || !isRetriable(error)) return false;
      log.warnThrottled("retry", `${errorMessageOf(error)}; retrying`);
      return true;
    };
    const backoff = { timeoutMs: Infinity, backoffMs: RETRY_MS, backoffMaxMs: RETRY_MAX_MS, signal };
    return retry(attempt, { ...backoff, isRetriable: logged });
  }

  #newProducer(): Producer {
    const { engine, settings, directory, log, stopped } = this.#context;
    const { applicationId, transactionTimeoutMs } = settings;
    const transactionalId = `${applicationId}-${directory.processId}`;
    const shouldRetry = ({ message }: Failure) => {
      if (!stopped.aborted) log.warnThrottled("retry", `${message}; retrying`);
      return !stopped.aborted;
    };
    const transaction = settings.isExactlyOnce ? { transactionalId, transactionTimeoutMs } : {};
    return new Producer(engine, { budget: this.#budget, shouldRetry, stopsPartition: () => true, ...transaction });
  }
}
