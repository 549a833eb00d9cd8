/**
 * The calls between a worker and a connector thread, in both directions. All arguments and results are copied or
 * transferred.
 */
import type { CapturedTables, SettingFault, TaskConfig } from "../plugin/connector.ts";
import type { ClosedPartition, Position, TopicOffset, TopicPartition } from "../plugin/record.ts";
import type { PluginDescription } from "./describe-plugin.ts";
import type { RawRecord, EncodedRecords } from "./record-transfer.ts";

export type Settings = ReadonlyMap<string, string>;

/** Where a plugin is found. */
export interface PluginRef {
  readonly name: string;
  /** URL of the exporting module; null for a built-in plugin. */
  readonly module: string | null;
}

export interface PluginUse {
  readonly plugin: PluginRef;
  /** The plugin's settings, without their prefix. */
  readonly settings: Settings;
}

/** A converter, transform or predicate in a pipeline. */
export interface PartUse extends PluginUse {
  /** The prefix of its settings, such as `transforms.hide`. */
  readonly within: string;
}

export interface TransformUse extends PartUse {
  readonly predicate: (PartUse & { readonly negate: boolean }) | null;
}

/** A task's converters, transforms and error policy. */
export interface PipelineConfig {
  readonly key: PartUse;
  readonly value: PartUse;
  readonly header: PartUse;
  readonly transforms: readonly TransformUse[];
  readonly errors: ErrorPolicy;
}

export interface ErrorPolicy {
  readonly tolerate: boolean;
  /** How long a conversion or transform is retried before the task fails. */
  readonly retryTimeoutMs: number;
  readonly retryDelayMaxMs: number;
  /** Logs each skipped record with its topic, partition and offset. */
  readonly log: boolean;
}

export interface TaskStart extends PluginUse {
  readonly connector: string;
  readonly task: number;
  readonly own: TaskConfig;
  readonly pipeline: PipelineConfig;
}

export interface SourceBatch {
  readonly encoded: EncodedRecords;
  /** The last offset of each source partition, including filtered and skipped records. */
  readonly offsets: readonly (readonly [partition: Position, offset: Position])[];
  /** Records polled, before transforms. */
  readonly read: number;
}

export interface PlannedTasks {
  readonly tasks: readonly TaskConfig[];
  /** null: the plan holds until the configuration changes. */
  readonly againAfterMs: number | null;
}

/** The partition and offset of each record of a batch. */
export interface RecordLocations {
  readonly partitions: Int32Array;
  readonly offsets: Float64Array;
}

/** The result of validating converters and transforms. */
export interface PipelineCheck {
  readonly errors: readonly SettingFault[];
  /** The full names of the settings that they read, whether configured or not. */
  readonly uses: readonly string[];
}

/** Topic name to topic id. Topics of clusters without topic ids are absent. */
export type TopicIds = ReadonlyMap<string, string>;

/** Calls from the worker to the thread. */
export type ThreadCalls = {
  describe(module: string): Promise<readonly PluginDescription[]>;
  validate(use: PluginUse): Promise<readonly SettingFault[]>;
  validatePipeline(pipeline: PipelineConfig): Promise<PipelineCheck>;
  plan(connector: string, use: PluginUse, maxTasks: number): Promise<PlannedTasks>;
  /** Returns the offsets to store for the connector's successor. */
  cleanUp(connector: string, use: PluginUse): Promise<SourceBatch["offsets"]>;
  /** Returns whether the task implements `written`. */
  startSource(start: TaskStart): Promise<boolean>;
  /** Returns null if the poll was empty or interrupted. */
  poll(): Promise<SourceBatch | null>;
  /** Ends the wait of a poll. */
  interrupt(): void;
  /** The task is about to stop: calls that are being retried fail with their last error. */
  stopRetrying(): void;
  /** Acknowledges the oldest unacknowledged batches. */
  written(locations: readonly RecordLocations[]): Promise<void>;
  committed(offsets: SourceBatch["offsets"]): Promise<void>;
  startSink(start: TaskStart): Promise<void>;
  open(partitions: readonly TopicPartition[]): Promise<void>;
  /** Sets or replaces the records of the next `put`. They are converted while the running one waits (CN32a). */
  stage(encoded: EncodedRecords, topicIds: TopicIds): void;
  put(): Promise<void>;
  /** Offsets that may be committed. */
  commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]>;
  sinkCommitted(offsets: readonly TopicOffset[]): Promise<void>;
  close(partitions: readonly ClosedPartition[]): Promise<void>;
  stop(): Promise<void>;
};

/** The stage and the error of a failed record. */
export interface RecordFailure {
  readonly stage: Stage;
  /** The converter, transform or connector that failed. */
  readonly className: string;
  readonly error: string;
  readonly message: string;
  readonly stack: string;
}

/** Kafka's stage names, as used in dead letter queue headers. */
export type Stage = "TASK_PUT" | "TRANSFORMATION" | "KEY_CONVERTER" | "VALUE_CONVERTER" | "HEADER_CONVERTER";

/** Increments of a task's counters. */
export interface Counts {
  readonly filtered?: number;
  readonly skipped?: number;
  readonly retries?: number;
  readonly lastError?: string;
  readonly lastFailedRecord?: TopicOffset;
}

/** Calls from the thread to the worker. */
export type WorkerCalls = {
  offsets(connector: string, partitions: readonly Position[]): Promise<readonly (Position | null)[]>;
  allOffsets(connector: string): readonly Position[];
  log(level: "info" | "warn" | "error", message: string): void;
  count(counts: Counts): void;
  /** Why the task cannot reach its source or target; null: it can again. */
  connection(problem: string | null): void;
  /** Everything that an operator must fix now. */
  problems(lines: readonly string[]): void;
  tables(captured: CapturedTables): void;
  /** Resolves when the record is in the dead-letter topic, or there is none. */
  deadLetter(record: RawRecord, failure: RecordFailure): Promise<void>;
};
