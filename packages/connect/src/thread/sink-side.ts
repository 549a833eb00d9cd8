/** The thread side of a sink task: converts consumed records and passes them to `put`. */
import { taskSettings } from "../config/parse-settings.ts";
import type { SinkTask } from "../plugin/connector.ts";
import type { ClosedPartition, SinkRecord, TopicOffset, TopicPartition } from "../plugin/record.ts";
import { isRetriable } from "./call-port.ts";
import { DeliveredRecord } from "./delivered-record.ts";
import { findPlugin } from "./load-plugins.ts";
import { openPipeline, type Pipeline, recordFailure } from "./pipeline.ts";
import { type EncodedRecords, decodeTransferred } from "./record-transfer.ts";
import { startTask, type TaskThread } from "./start-task.ts";
import type { TaskStart, TopicIds } from "./thread-calls.ts";

export class SinkSide {
  readonly #thread: TaskThread;
  readonly #task: SinkTask;
  readonly #pipeline: Pipeline;

  private constructor(thread: TaskThread, task: SinkTask, pipeline: Pipeline) {
    this.#thread = thread;
    this.#task = task;
    this.#pipeline = pipeline;
  }

  static async start(thread: TaskThread, start: TaskStart): Promise<SinkSide> {
    const plugin = await findPlugin(start.plugin, "sink");
    const config = taskSettings(plugin.config, start.settings);
    const pipeline = await openPipeline(start.pipeline, thread);
    /** A retried call may report the same record again. */
    const reported = new WeakSet<SinkRecord>();
    const report = async (record: SinkRecord, error: Error) => {
      // A transient error is not the record's fault: the call that reported it is retried (CN33).
      if (isRetriable(error)) throw error;
      if (reported.has(record)) return;
      await pipeline.skipOrFail(DeliveredRecord.rawOf(record), recordFailure("TASK_PUT", plugin.name, error));
      reported.add(record);
    };
    const task = await startTask(
      thread,
      start,
      () => plugin.task(config, start.own),
      (created, context) => created.start?.({ ...context, report, reportProblems: thread.health.reportProblems }),
    );
    return new SinkSide(thread, task, pipeline);
  }

  async open(partitions: readonly TopicPartition[]): Promise<void> {
    await this.#retrying(() => this.#task.open?.(partitions));
  }

  async put(encoded: EncodedRecords, topicIds: TopicIds): Promise<void> {
    const records = await this.#pipeline.toSink(decodeTransferred(encoded), topicIds);
    if (records.length > 0) await this.#retrying(() => this.#task.put(records));
  }

  async commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]> {
    return (await this.#retrying(() => this.#task.commit?.(offsets))) ?? offsets;
  }

  async committed(offsets: readonly TopicOffset[]): Promise<void> {
    await this.#retrying(() => this.#task.committed?.(offsets));
  }

  async close(partitions: readonly ClosedPartition[]): Promise<void> {
    await this.#retrying(() => this.#task.close?.(partitions));
  }

  async stop(): Promise<void> {
    await this.#task.stop?.();
  }

  #retrying<Result>(operation: () => Promise<Result> | Result): Promise<Result> {
    return this.#thread.health.retrying(operation, this.#thread.stopping);
  }
}
