/** Reads changelogs or global topics into tasks, concurrently with the main loop (SU13 to SU16). */
import { setImmediate } from "node:timers/promises";
import { errorMessageOf, partitionKey } from "@vitrine/core";
import { Consumer, type ConsumerBatch, sleep } from "@vitrine/kafka-client";
import { readBinaryStringRecords } from "@vitrine/protocol";
import type { StateRestoreListener } from "../api/config.ts";
import type { BinaryString } from "../serdes/binary-string.ts";
import { isRecoverable } from "./failures.ts";
import type { InstanceContext } from "./instance-context.ts";
import type { LocalTask, StateLog } from "./local-task.ts";
import { WakeSignal } from "./wake-signal.ts";

/** Short enough for running tasks to keep their latency. */
const POLL_LIMITS = { maxRecords: 2_000, maxBytes: 1 << 20 };
const POLL_TIMEOUT_MS = 1_000;
const FETCH_WAIT_MS = 250;
/** A task that is behind commits at this interval. */
const COMMIT_INTERVAL_MS = 1_000;
const PROGRESS_INTERVAL_MS = 5_000;

interface Entry {
  readonly local: LocalTask;
  readonly log: StateLog;
  /** False until the consumer has been moved to the log's offset. */
  isPositioned: boolean;
}

export interface ReaderListener {
  onRestored(local: LocalTask): void;
  /** The task's position is no longer in its log. */
  onInvalid(local: LocalTask, reason: string): void;
  onFailed(local: LocalTask, error: unknown): void;
}

export class StateReader {
  readonly #context: InstanceContext;
  readonly #listener: ReaderListener;
  readonly #consumer: Consumer<BinaryString>;
  readonly #entries = new Map<string, Entry>();
  readonly #tasks = new Map<LocalTask, { committedMs: number; loggedMs: number }>();
  readonly #wake = new WakeSignal();
  #hasChanged = false;
  #isRunning = false;

  constructor(context: InstanceContext, listener: ReaderListener) {
    this.#context = context;
    this.#listener = listener;
    const options = { fetchMaxWaitMs: FETCH_WAIT_MS, prefetchBytes: 2 << 20, dedicatedConnection: true };
    this.#consumer = new Consumer(context.engine, { ...options, readBatch: readBinaryStringRecords });
  }

  /** For a task that is being read, it only checks again whether the task is restored. */
  add(local: LocalTask): void {
    if (!this.#tasks.has(local)) {
      this.#tasks.set(local, { committedMs: performance.now(), loggedMs: performance.now() });
      for (const log of local.logs)
        this.#entries.set(partitionKey(log.topic.name, log.partition), { local, log, isPositioned: false });
      this.#hasChanged = true;
    }
    this.#wake.wake();
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#run()
      .catch(this.#context.fail)
      .finally(() => (this.#isRunning = false));
  }

  remove(local: LocalTask): void {
    if (!this.#tasks.delete(local)) return;
    for (const { topic, partition } of local.logs) this.#entries.delete(partitionKey(topic.name, partition));
    this.#hasChanged = true;
    this.#wake.wake();
  }

  close(): void {
    void this.#consumer.close();
  }

  /** Only this loop moves the consumer, so a batch always belongs to the entry that was positioned before the poll. */
  async #run(): Promise<void> {
    const { stopped } = this.#context;
    for (await setImmediate(); !stopped.aborted; await setImmediate()) {
      if (this.#hasChanged) this.#assign();
      const batches = await this.#poll();
      if (stopped.aborted) return;
      this.#wake.reset();
      this.#discardOutdated();
      for (const batch of batches) this.#apply(batch);
      this.#followPositions(batches);
      for (const local of this.#tasks.keys())
        try {
          this.#checkProgress(local);
        } catch (error) {
          this.#listener.onFailed(local, error);
        }
    }
  }

  /** Restarting the active tasks would not restart this loop for the global ones, so it retries here. */
  async #poll(): Promise<ConsumerBatch<BinaryString>[]> {
    try {
      return await this.#consumer.poll({ ...POLL_LIMITS, timeoutMs: POLL_TIMEOUT_MS, signal: this.#wake.signal });
    } catch (error) {
      if (!isRecoverable(error)) throw error;
      this.#context.log.warnThrottled("retry", `${errorMessageOf(error)}; retrying`);
      await sleep(FETCH_WAIT_MS, this.#context.stopped);
      return [];
    }
  }

  /** SU18, at the first fetch of each log and after an outage. */
  #discardOutdated(): void {
    for (const { topic, partition, log: offsets, longestPauseMs } of this.#consumer.assignment()) {
      const entry = this.#entries.get(partitionKey(topic, partition));
      if (entry?.isPositioned !== true || offsets === null) continue;
      const { local, log } = entry;
      const isOutdated =
        log.lag === null
          ? local.mayMissTombstones(log, offsets.end)
          : local.mayMissTombstonesAfter(log, longestPauseMs);
      if (isOutdated) this.#listener.onInvalid(local, `it is older than the delete.retention.ms of topic ${topic}`);
    }
  }

  #assign(): void {
    this.#hasChanged = false;
    const entries = [...this.#entries.values()];
    const partitionOf = ({ log }: Entry) => ({ topic: log.topic.name, partition: log.partition });
    this.#consumer.assign(entries.map(partitionOf));
    for (const entry of entries.filter(({ isPositioned }) => !isPositioned)) {
      const { nextOffset: offset, topic } = entry.log;
      this.#consumer.seek(
        partitionOf(entry),
        offset === null ? "earliest" : { offset, epoch: -1, topic: topic.topicId },
      );
      entry.isPositioned = true;
    }
  }

  #apply({ topic, partition, records, next, reset }: ConsumerBatch<BinaryString>): void {
    const entry = this.#entries.get(partitionKey(topic, partition));
    if (entry?.isPositioned !== true) return;
    const { local, log } = entry;
    if (reset !== null) {
      const reason = `offset ${reset.from.offset} is no longer in ${topic}-${partition} (${reset.reason})`;
      return this.#listener.onInvalid(local, reason);
    }
    log.startOffset ??= log.nextOffset ?? records[0]!.offset;
    try {
      local.apply(log, records, next.offset);
    } catch (error) {
      this.#listener.onFailed(local, error);
    }
  }

  /** Positions also advance without a batch: past transaction markers and aborted records. */
  #followPositions(batches: readonly ConsumerBatch<BinaryString>[]): void {
    for (const { topic, partition, position, log: offsets } of this.#consumer.assignment()) {
      const entry = this.#entries.get(partitionKey(topic, partition));
      if (entry?.isPositioned !== true || position === null || offsets === null) continue;
      const { local, log } = entry;
      log.startOffset ??= log.nextOffset ?? position.offset;
      local.isDirty ||= log.nextOffset !== position.offset;
      log.nextOffset = position.offset;
      log.lag = Math.max(0, offsets.end - position.offset);
      if (log.endOffset === null || local.isRestored) continue;
      if (!log.isAnnounced) this.#notify("onRestoreStart", local, log);
      log.isAnnounced = true;
      if (batches.some((batch) => batch.topic === topic && batch.partition === partition))
        this.#notify("onBatchRestored", local, log);
    }
  }

  #checkProgress(local: LocalTask): void {
    const times = this.#tasks.get(local)!;
    const nowMs = performance.now();
    const { logs } = local;
    // A log is announced only after a fetch has confirmed its position.
    const isDone = !local.isRestored && logs.every((log) => log.isAnnounced && log.nextOffset! >= log.endOffset!);
    const isDue = isDone || logs.every(({ lag }) => lag === 0) || nowMs - times.committedMs >= COMMIT_INTERVAL_MS;
    if (isDue && local.isDirty) {
      local.task.flush();
      local.commitState();
      times.committedMs = nowMs;
    }
    if (isDone) {
      const records = logs.reduce((sum, log) => sum + log.restoredRecords, 0);
      if (records > 0) this.#context.log.write("info", `task ${local.id} restored ${records} records`);
      for (const log of logs) this.#notify("onRestoreEnd", local, log);
      return this.#listener.onRestored(local);
    }
    if (local.role === "standby" || local.isRestored || nowMs - times.loggedMs < PROGRESS_INTERVAL_MS) return;
    times.loggedMs = nowMs;
    const progress = local.restoreProgress();
    if (progress === null) return;
    const { restored, remaining } = progress;
    const waits = logs.every(({ lag }) => lag === 0) ? "; it waits for an open transaction of its previous owner" : "";
    this.#context.log.write(
      "info",
      `task ${local.id} has restored ${restored} of ${restored + remaining} offsets${waits}`,
    );
  }

  #notify(event: keyof StateRestoreListener, { id: taskId }: LocalTask, log: StateLog): void {
    const { storeName, topic, partition, restoredRecords } = log;
    const offsets = { startOffset: log.startOffset!, offset: log.nextOffset!, endOffset: log.endOffset! };
    const progress = { taskId, storeName, topic: topic.name, partition, ...offsets, restoredRecords };
    this.#context.log.guard("restore listener", () => this.#context.restoreListener()?.[event]?.(progress));
  }
}
