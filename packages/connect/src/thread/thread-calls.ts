/**
 * The calls between a worker and a connector thread, in both directions. All arguments and results are copied or
 * transferred.
 */
import type { SettingFault, TaskConfig } from "../plugin/connector.ts";
import type { ClosedPartition, Position, TopicOffset, TopicPartition } from "../plugin/record.ts";
import type { PluginDescription } from "./describe-plugin.ts";
import type { RawRecord, EncodedRecords } from "./record-transfer.ts";

export type Settings = ReadonlyMap<string, string>;

/** Where a plugin is found. */
export interface PluginRef {
  readonly name: string;
  /** URL of the module that exports it; null: it is one of our own. */
  readonly module: string | null;
}

export interface PluginUse {
  readonly plugin: PluginRef;
  /** Its own settings, without the beginning that names it. */
  readonly settings: Settings;
}

/** Of a connector's pipeline. */
export interface PartUse extends PluginUse {
  /** Where its settings stand in the configuration: `transforms.hide`. */
  readonly within: string;
}

export interface TransformUse extends PartUse {
  readonly predicate: (PartUse & { readonly negate: boolean }) | null;
}

/** How records are converted and changed, and what becomes of those that cannot be. */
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
  /** Each goes into the log of the worker, with the record's place. */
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
  /** Where the source stands after these, by source partition; those that were left out count too. */
  readonly offsets: readonly (readonly [partition: Position, offset: Position])[];
  /** Records that the task gave, before transforms. */
  readonly read: number;
}

export interface PlannedTasks {
  readonly tasks: readonly TaskConfig[];
  /** null: the plan holds until the configuration changes. */
  readonly againAfterMs: number | null;
}

/** Where the records of a batch are in the log, in its order. */
export interface Places {
  readonly partitions: Int32Array;
  readonly offsets: Float64Array;
}

/** What can be said of converters and transforms before a record meets them. */
export interface PipelineCheck {
  readonly faults: readonly SettingFault[];
  /** Settings that they go by, given or not, by their whole names. */
  readonly uses: readonly string[];
}

/** Topic name to topic id. Topics of clusters without topic ids are absent. */
export type TopicIds = ReadonlyMap<string, string>;

/** What the thread answers. */
export type ThreadCalls = {
  describe(module: string): Promise<readonly PluginDescription[]>;
  validate(use: PluginUse): Promise<readonly SettingFault[]>;
  validatePipeline(pipeline: PipelineConfig): Promise<PipelineCheck>;
  plan(connector: string, use: PluginUse, maxTasks: number): Promise<PlannedTasks>;
  /** Whether the task wants to hear `written`. */
  startSource(start: TaskStart): Promise<boolean>;
  /** null: the wait was ended. */
  poll(): Promise<SourceBatch | null>;
  /** Ends the wait of a poll. */
  interrupt(): void;
  /** The task is about to stop: calls that are being retried fail with their last error. */
  stopRetrying(): void;
  /** Of the oldest batches that it has not heard of. */
  written(places: readonly Places[]): Promise<void>;
  committed(offsets: SourceBatch["offsets"]): Promise<void>;
  startSink(start: TaskStart): Promise<void>;
  open(partitions: readonly TopicPartition[]): Promise<void>;
  put(encoded: EncodedRecords, topicIds: TopicIds): Promise<void>;
  /** Offsets that may be committed. */
  commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]>;
  close(partitions: readonly ClosedPartition[]): Promise<void>;
  stop(): Promise<void>;
};

/** Where and why a record could not go on. */
export interface Trouble {
  readonly stage: Stage;
  /** Of the converter, transform or connector. */
  readonly className: string;
  readonly error: string;
  readonly message: string;
  readonly stack: string;
}

/** In Kafka's words, as the dead-letter topic tells them. */
export type Stage = "TASK_PUT" | "TRANSFORMATION" | "KEY_CONVERTER" | "VALUE_CONVERTER" | "HEADER_CONVERTER";

/** Changes of a task's numbers. */
export interface Counts {
  readonly filtered?: number;
  readonly skipped?: number;
  readonly retries?: number;
  readonly lastError?: string;
}

/** What the worker answers. */
export type WorkerCalls = {
  offsets(connector: string, partitions: readonly Position[]): Promise<readonly (Position | null)[]>;
  log(level: "info" | "warn" | "error", message: string): void;
  count(counts: Counts): void;
  /** Why the task cannot reach its source or target; null: it can again. */
  connection(problem: string | null): void;
  /** Resolves when the record is in the dead-letter topic, or there is none. */
  deadLetter(record: RawRecord, trouble: Trouble): Promise<void>;
};
