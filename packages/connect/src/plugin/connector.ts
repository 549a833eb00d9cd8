/**
 * The connector API. A connector is a plain object that is the default export of a module; a module may also export an
 * array of them. Connector code runs only in its own threads.
 *
 * An error thrown by a task fails the task, and its message appears in the task's status: state what failed, the value,
 * and the fix. After an error with `retriable: true`, the call is retried until it succeeds or the task stops. If
 * `start` failed that way, the task is replaced by a new one.
 */
import type {
  ClosedPartition,
  ConnectHeader,
  ConnectRecord,
  Position,
  SinkRecord,
  SourceRecord,
  TopicOffset,
  TopicPartition,
} from "./record.ts";
import type { Schema } from "./schema.ts";
import type { ConfigOf, SettingDefs } from "./setting.ts";

/** One task's share of the work, as returned by `plan`. It is stored in the config topic, so all values are strings. */
export type TaskConfig = Readonly<Record<string, string>>;

/** A validation error of one setting that depends on other settings or on the external system. */
export interface SettingFault {
  readonly setting: string;
  readonly message: string;
}

export interface PlanContext {
  readonly connector: string;
  /**
   * Requests another `plan` call after this delay, for plans that depend on external state such as files, tables or
   * topics. Tasks keep running if the plan is unchanged.
   */
  readonly planAgainAfter: (delayMs: number) => void;
  /** Returns the stored offset of each source partition, or null for a partition that has none. */
  readonly offsets: (partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
}

export type CleanUpContext = Pick<PlanContext, "connector" | "offsets">;

interface ConnectorBase<Defs extends SettingDefs> {
  /** The value of `connector.class` that selects this connector. */
  readonly name: string;
  /** Other accepted values of `connector.class`, such as a Java class name with and without its package. */
  readonly aliases?: readonly string[];
  readonly version: string;
  /** A one-sentence description, shown in the list of connectors. */
  readonly doc: string;
  readonly config: Defs;
  /** The converter for keys, values and headers if the configuration names none. Default: the worker's converters. */
  readonly converter?: string;
  /**
   * Validates the configuration as a whole, once each setting is valid. It may test a connection, but must change
   * nothing.
   */
  validate?(config: ConfigOf<Defs>): Promise<readonly SettingFault[]> | readonly SettingFault[];
  /**
   * Divides the work among at most `maxTasks` tasks. Without it, a sink runs `maxTasks` tasks and a source runs one.
   */
  plan?(
    config: ConfigOf<Defs>,
    maxTasks: number,
    context: PlanContext,
  ): Promise<readonly TaskConfig[]> | readonly TaskConfig[];
  /**
   * Called when the connector is deleted, after its tasks have stopped, to remove what it created in the other system.
   * The source offsets that it returns are stored for the next connector of this name. An error rejects the deletion,
   * so the call must be safe to repeat. It has 30 seconds.
   */
  cleanUp?(config: ConfigOf<Defs>, context: CleanUpContext): Promise<readonly SourceOffset[] | void>;
}

export interface SourceConnector<Defs extends SettingDefs = SettingDefs> extends ConnectorBase<Defs> {
  readonly type: "source";
  /**
   * Called after the transforms for a key or value whose converter drops its schema (StringConverter, or JsonConverter
   * with `schemas.enable=false`). The header, if any, is added to the record.
   */
  readonly schemaHeader?: (schema: Schema, part: "key" | "value") => ConnectHeader | null;
  /**
   * By the name of a setting: the defaults of all three converters if the configuration has that setting. A setting
   * that selects an encoding of values thus stays in force in JSON without a schema.
   */
  readonly converterDefaults?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /**
   * Called for each record after the transforms, if there are any. Use it to update headers that describe the value.
   */
  readonly afterTransforms?: (record: ConnectRecord) => ConnectRecord;
  task(config: ConfigOf<Defs>, own: TaskConfig): SourceTask;
}

export interface SinkConnector<Defs extends SettingDefs = SettingDefs> extends ConnectorBase<Defs> {
  readonly type: "sink";
  /**
   * Whether the task writes a key or value the same way if it gets UTF-8 bytes instead of a string. Without transforms,
   * StringConverter then checks such text, but does not decode it.
   */
  takesTextAsBytes?(config: ConfigOf<Defs>): boolean;
  /** If true, `exactDigits` also has the trailing zeros of the numbers in a plain JSON value, such as `1.50`. */
  readonly keepsZeros?: boolean;
  task(config: ConfigOf<Defs>, own: TaskConfig): SinkTask;
}

export type Connector = SourceConnector | SinkConnector;

export interface TaskContext {
  readonly connector: string;
  /** The task number, starting at 0. */
  readonly task: number;
  /** Aborted when the task must stop. Pass it to every wait. */
  readonly signal: AbortSignal;
  /** Writes a line to the worker's log. The latest `error` line also becomes the task's `last_error`. */
  readonly log: (level: "info" | "warn" | "error", message: string) => void;
  /**
   * Shows in the task's status why its source or target is unreachable; null clears it. Only tasks that reconnect in
   * the background need this: a thrown retriable error is shown automatically until a call succeeds.
   */
  readonly reportConnection: (problem: string | null) => void;
}

/** When a source knew its tables to have no rows. No record shows that, because a read of an empty table sends none. */
export interface CapturedTables {
  /** Every table that the task captures, as `schema.table`, and when a read last found it empty. */
  readonly tables: readonly (readonly [name: string, emptyAtMs: number | null])[];
  /** At this time, it captured no other table. */
  readonly listedAtMs: number;
}

export interface SourceContext extends TaskContext {
  /** Returns the stored offset of each source partition, or null for a partition that has none. */
  readonly offsets: (partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
  /** Returns the stored offsets of all source partitions, for example to learn which release wrote them. */
  readonly allOffsets?: () => Promise<readonly Position[]>;
  /** Reports input that the task has left out as unreadable. It is logged, and counted in the task's `skipped`. */
  readonly reportSkipped: (reason: string) => void;
  /**
   * Lists what an operator must fix although the task runs; each line says what is wrong and how to fix it. The lines
   * replace the previous ones, and are among the cluster's problems until the task reports none.
   */
  readonly reportProblems: (problems: readonly string[]) => void;
  /** Lets SQL find the rows that a table over the task's change events should no longer have. */
  readonly reportTables?: (captured: CapturedTables) => void;
}

/** A source record with the topic, partition and offset at which it was written. */
export interface WrittenRecord extends TopicOffset {
  readonly record: SourceRecord;
}

/** A position in one source partition. */
export type SourceOffset = Pick<SourceRecord, "sourcePartition" | "sourceOffset">;

export interface SourceTask {
  start?(context: SourceContext): Promise<void> | void;
  /**
   * Returns the next records in order, or undefined, and waits while there are none. `signal` aborts the wait when the
   * task is paused or stopped.
   */
  poll(signal: AbortSignal): Promise<readonly SourceRecord[] | undefined>;
  /**
   * Called after a poll without records. If the position has advanced anyway, return it to store it like a record's
   * offset.
   */
  checkpoint?(): SourceOffset | null;
  /** Called once these records are written and replicated, in poll order. */
  written?(records: readonly WrittenRecord[]): Promise<void> | void;
  /**
   * Called once these offsets are stored, so the source may discard earlier data. Later records may already be written.
   */
  committed?(offsets: readonly SourceOffset[]): Promise<void> | void;
  stop?(): Promise<void> | void;
}

export interface SinkContext extends TaskContext {
  /**
   * Reports one record that cannot be written. With `errors.tolerance=all`, the record is skipped and sent to the dead
   * letter queue, if one is configured. Otherwise the promise rejects, which fails the task.
   */
  readonly report: (record: SinkRecord, error: Error) => Promise<void>;
  /** As for a source. */
  readonly reportProblems: SourceContext["reportProblems"];
}

export interface SinkTask {
  start?(context: SinkContext): Promise<void> | void;
  /** Called when these partitions are assigned to the task. */
  open?(partitions: readonly TopicPartition[]): Promise<void> | void;
  /**
   * Writes records, which arrive in order within each partition. A record that is redelivered after a failure has the
   * same `original`.
   */
  put(records: readonly SinkRecord[]): Promise<void>;
  /**
   * Called before offsets are committed, with the next offset of each partition. Flush buffered records, or return
   * lower offsets: records below a committed offset are not delivered again.
   */
  commit?(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[] | void> | readonly TopicOffset[] | void;
  /** Called once the offsets that `commit` allowed are stored. */
  committed?(offsets: readonly TopicOffset[]): Promise<void> | void;
  /**
   * Called when these partitions move to another task, or their topic was deleted. `commit` is called first, unless the
   * partitions are already lost. The partitions of a recreated topic are opened again, and start at offset 0.
   */
  close?(partitions: readonly ClosedPartition[]): Promise<void> | void;
  stop?(): Promise<void> | void;
}

/**
 * Defines a source connector and infers the types of its settings. It returns its argument, so a module without imports
 * can export the plain object instead.
 */
export function defineSource<const Defs extends SettingDefs>(connector: SourceConnector<Defs>): SourceConnector<Defs> {
  return connector;
}

/** Defines a sink connector and infers the types of its settings. */
export function defineSink<const Defs extends SettingDefs>(connector: SinkConnector<Defs>): SinkConnector<Defs> {
  return connector;
}
