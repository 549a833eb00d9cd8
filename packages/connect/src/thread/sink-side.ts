/** The thread side of a sink task: converts consumed records and passes them to `put`. */
import { taskSettings } from "../config/parse-settings.ts";
import type { SinkTask } from "../plugin/connector.ts";
import type { ClosedPartition, SinkRecord, TopicOffset, TopicPartition } from "../plugin/record.ts";
import { isRetriable } from "./call-port.ts";
import { DeliveredRecord } from "./delivered-record.ts";
import { findPlugin } from "./load-plugins.ts";
import { type Converted, openPipeline, type Pipeline, recordFailure } from "./pipeline.ts";
import { type EncodedRecords, decodeTransferred, type RawRecord } from "./record-transfer.ts";
import { startTask, type TaskThread } from "./start-task.ts";
import type { TaskStart, TopicIds } from "./thread-calls.ts";

const ignore = () => undefined;

interface Staged {
  readonly records: readonly RawRecord[];
  readonly topicIds: TopicIds;
  readonly ahead: Promise<Converted>;
}

export class SinkSide {
  readonly #thread: TaskThread;
  readonly #task: SinkTask;
  readonly #pipeline: Pipeline;
  /** The records of the next `put`. */
  #staged: Staged | null = null;
  /** The latest conversion. The pipeline converts one record at a time, so the next conversion waits for it. */
  #converting: Promise<unknown> = Promise.resolve();
  /** Whether the task's `put` is running. */
  #isPutting = false;

  private constructor(thread: TaskThread, task: SinkTask, pipeline: Pipeline) {
    this.#thread = thread;
    this.#task = task;
    this.#pipeline = pipeline;
  }

  static async start(thread: TaskThread, start: TaskStart): Promise<SinkSide> {
    const plugin = await findPlugin(start.plugin, "sink");
    const config = taskSettings(plugin.config, start.settings);
    const pipeline = await openPipeline(start.pipeline, thread, {
      takesTextAsBytes: plugin.takesTextAsBytes?.(config) === true,
      keepsZeros: plugin.keepsZeros === true,
    });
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

  stage(encoded: EncodedRecords, topicIds: TopicIds): void {
    const records = decodeTransferred(encoded);
    const ahead = this.#inTurn(() => this.#pipeline.convertAhead(records, topicIds, () => this.#isPutting));
    this.#staged = { records, topicIds, ahead };
  }

  async put(): Promise<void> {
    const { records: raw, topicIds, ahead } = this.#staged!;
    this.#staged = null;
    const records = await this.#inTurn(async () => this.#pipeline.toSink(raw, topicIds, await ahead));
    if (records.length === 0) return;
    this.#isPutting = true;
    await this.#retrying(() => this.#task.put(records)).finally(() => (this.#isPutting = false));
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

  #inTurn<Result>(convert: () => Promise<Result>): Promise<Result> {
    const result = this.#converting.then(convert);
    this.#converting = result.then(ignore, ignore);
    return result;
  }

  #retrying<Result>(operation: () => Promise<Result> | Result): Promise<Result> {
    return this.#thread.health.retrying(operation, this.#thread.stopping);
  }
}
