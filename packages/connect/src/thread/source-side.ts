/** The thread side of a source task: polls, converts records, and tells the task where they were written. */
import { taskSettings } from "../config/parse-settings.ts";
import { offsetKey } from "../values/offset-key.ts";
import type { CapturedTables, SourceOffset, SourceTask } from "../plugin/connector.ts";
import type { Position, SourceRecord } from "../plugin/record.ts";
import { isRetriable, Moved } from "./call-port.ts";
import { withConverterDefaults } from "./converter-defaults.ts";
import { findPlugin } from "./load-plugins.ts";
import { openPipeline, type Pipeline } from "./pipeline.ts";
import { encodeForTransfer, RecordEncoder, transferOf } from "./record-transfer.ts";
import { startTask, type TaskThread } from "./start-task.ts";
import type { RecordLocations, SourceBatch, TaskStart } from "./thread-calls.ts";

export class SourceSide {
  readonly #thread: TaskThread;
  readonly #task: SourceTask;
  readonly #pipeline: Pipeline;
  /** Batches that await `written`, oldest first, without their skipped records; null for a checkpoint. */
  readonly #unacknowledged: (readonly SourceRecord[] | null)[] = [];
  #waiting = new AbortController();
  /** The size of the last batch. */
  #lastBytes = 0;

  private constructor(thread: TaskThread, task: SourceTask, pipeline: Pipeline) {
    this.#thread = thread;
    this.#task = task;
    this.#pipeline = pipeline;
  }

  static async start(thread: TaskThread, start: TaskStart): Promise<SourceSide> {
    const plugin = await findPlugin(start.plugin, "source");
    const config = taskSettings(plugin.config, start.settings);
    const pipeline = await openPipeline(withConverterDefaults(start, plugin), thread, plugin);
    const offsets = (partitions: readonly Position[]) => thread.worker.call("offsets", [start.connector, partitions]);
    const allOffsets = () => thread.worker.call("allOffsets", [start.connector]);
    const reportSkipped = (reason: string) => {
      void thread.worker.call("log", ["warn", `skipped ${reason}`]);
      void thread.worker.call("count", [{ skipped: 1, lastError: reason }]);
    };
    const reportProblems = thread.health.reportProblems;
    const reportTables = (captured: CapturedTables) => void thread.worker.call("tables", [captured]);
    const task = await startTask(
      thread,
      start,
      () => plugin.task(config, start.own),
      (created, context) =>
        created.start?.({ ...context, offsets, allOffsets, reportSkipped, reportProblems, reportTables }),
    );
    return new SourceSide(thread, task, pipeline);
  }

  async poll(): Promise<Moved<SourceBatch> | null> {
    this.#waiting = new AbortController();
    const { signal } = this.#waiting;
    const { health, ending } = this.#thread;
    if (ending.aborted) this.#waiting.abort();
    const records = await health
      .retrying(() => this.#task.poll(signal), signal)
      .catch((error: unknown) => {
        // A pause or a stop interrupted the retries; that is not a failure.
        if (signal.aborted && isRetriable(error)) return [];
        throw error;
      });
    if (records === undefined || records.length === 0) return this.#checkpoint();
    const encoder = new RecordEncoder(this.#lastBytes);
    const kept = await this.#pipeline.toLog(records, encoder);
    // The task may reuse its array in the next poll.
    if (this.needsLocations) this.#unacknowledged.push([...kept]);
    const encoded = encoder.finish();
    this.#lastBytes = encoded.bytes.length;
    return new Moved({ encoded, offsets: offsetsAfter(records), read: records.length }, transferOf(encoded));
  }

  /** A batch without records that only stores a position. */
  #checkpoint(): Moved<SourceBatch> | null {
    const checkpoint = this.#task.checkpoint?.() ?? null;
    if (checkpoint === null) return null;
    if (this.needsLocations) this.#unacknowledged.push(null);
    const encoded = encodeForTransfer([]);
    return new Moved({ encoded, offsets: offsetsAfter([checkpoint]), read: 0 }, transferOf(encoded));
  }

  interrupt(): void {
    this.#waiting.abort();
  }

  /** Whether the task implements `written`. If not, the worker saves a round trip to this thread. */
  get needsLocations(): boolean {
    return this.#task.written !== undefined;
  }

  /** Acknowledges the oldest batches, in order. */
  async written(locations: readonly RecordLocations[]): Promise<void> {
    for (const { partitions, offsets } of locations) {
      const records = this.#unacknowledged.shift() ?? null;
      // A task that counts these calls would acknowledge its next batch before it is written.
      if (records === null) continue;
      await this.#task.written?.(
        records.map((record, at) => ({
          record,
          topic: record.topic,
          partition: partitions[at]!,
          offset: offsets[at]!,
        })),
      );
    }
  }

  async committed(offsets: SourceBatch["offsets"]): Promise<void> {
    await this.#task.committed?.(offsets.map(([sourcePartition, sourceOffset]) => ({ sourcePartition, sourceOffset })));
  }

  async stop(): Promise<void> {
    this.#waiting.abort();
    await this.#task.stop?.();
  }
}

/** The last offset of each source partition, including filtered and skipped records. */
function offsetsAfter(records: readonly SourceOffset[]): SourceBatch["offsets"] {
  const offsets = new Map<string, readonly [Position, Position]>();
  for (const [at, { sourcePartition, sourceOffset }] of records.entries()) {
    const next = records[at + 1]?.sourcePartition;
    // Consecutive records usually share a partition, so only the last of a run needs its key computed.
    if (next === undefined || !isSame(sourcePartition, next))
      offsets.set(offsetKey(sourcePartition), [sourcePartition, sourceOffset]);
  }
  return [...offsets.values()];
}

/** A shallow comparison. A false negative only costs time. */
function isSame(one: Position, other: Position): boolean {
  if (one === other) return true;
  const [members, others] = [Object.entries(one), Object.entries(other)];
  return (
    members.length === others.length &&
    members.every(([name, value], at) => name === others[at]![0] && value === others[at]![1])
  );
}
