/**
 * What a connector is: a plain object that a module exports by `default` (or several, as an array). Nothing of it runs outside threads of its own.
 *
 * An error that a task throws fails it, in words that people read in its status: say what happened, to what, and what to do. After an error with
 * `retriable: true` the same call is made again until it succeeds or the task stops; a task whose `start` failed is replaced by a new one.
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

/** What one task has to do, as `plan` says; kept in the log, so texts alone. */
export type TaskConfig = Readonly<Record<string, string>>;

/** What is wrong with one setting, where only a look at the whole, or at the outside world, could say it. */
export interface SettingFault {
  readonly setting: string;
  readonly message: string;
}

export interface PlanContext {
  readonly connector: string;
  /** The plan depends on what is outside (files, tables, topics): look again after this time. Tasks go on where nothing has changed. */
  readonly planAgainAfter: (delayMs: number) => void;
  /** How far the connector has come in each of these partitions; null: it never was there. */
  readonly offsets: (partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
}

interface ConnectorBase<Defs extends SettingDefs> {
  /** What `connector.class` says. */
  readonly name: string;
  /** Names that configurations written for Java say: the class with its package, and without. */
  readonly aliases?: readonly string[];
  readonly version: string;
  /** One sentence for people who choose. */
  readonly doc: string;
  readonly config: Defs;
  /** Converts keys, values and headers where a configuration names no converter; by default the worker's do. */
  readonly converter?: string;
  /** Looks at settings that are legal each by itself. It may try a connection; it changes nothing. */
  validate?(config: ConfigOf<Defs>): Promise<readonly SettingFault[]> | readonly SettingFault[];
  /** Deals the work out to at most `maxTasks` tasks. Without it a sink has `maxTasks`, and a source one. */
  plan?(
    config: ConfigOf<Defs>,
    maxTasks: number,
    context: PlanContext,
  ): Promise<readonly TaskConfig[]> | readonly TaskConfig[];
}

export interface SourceConnector<Defs extends SettingDefs = SettingDefs> extends ConnectorBase<Defs> {
  readonly type: "source";
  /**
   * Called after the transforms for a key or value whose converter drops its schema (StringConverter, or JsonConverter
   * with `schemas.enable=false`). The header, if any, is added to the record.
   */
  readonly schemaHeader?: (schema: Schema, part: "key" | "value") => ConnectHeader | null;
  /** Called for each record after the transforms, if there are any: to update headers that describe the value. */
  readonly afterTransforms?: (record: ConnectRecord) => ConnectRecord;
  task(config: ConfigOf<Defs>, own: TaskConfig): SourceTask;
}

export interface SinkConnector<Defs extends SettingDefs = SettingDefs> extends ConnectorBase<Defs> {
  readonly type: "sink";
  task(config: ConfigOf<Defs>, own: TaskConfig): SinkTask;
}

export type Connector = SourceConnector | SinkConnector;

export interface TaskContext {
  readonly connector: string;
  /** From 0. */
  readonly task: number;
  /** Aborted when the task has to end: waits end with it. */
  readonly signal: AbortSignal;
  /** A line in the worker's log. The latest `error` is also the task's `last_error`. */
  readonly log: (level: "info" | "warn" | "error", message: string) => void;
  /**
   * Shows in the task's status why its source or target is unreachable; null clears it. For tasks that reconnect in the
   * background: a retriable error that a call throws is shown until a call succeeds, without this.
   */
  readonly reportConnection: (problem: string | null) => void;
}

export interface SourceContext extends TaskContext {
  /** How far the connector has come in each of these partitions; null: it never was there. */
  readonly offsets: (partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
}

/** Where a record of a source was written. */
export interface WrittenRecord extends TopicOffset {
  readonly record: SourceRecord;
}

/** A position in one source partition. */
export type SourceOffset = Pick<SourceRecord, "sourcePartition" | "sourceOffset">;

export interface SourceTask {
  start?(context: SourceContext): Promise<void> | void;
  /** The next records, in order, or nothing; waits while there are none. `signal` ends the wait: a pause, or the end. */
  poll(signal: AbortSignal): Promise<readonly SourceRecord[] | undefined>;
  /** Called after a poll without records. A position that has moved anyway is stored like the offset of a record. */
  checkpoint?(): SourceOffset | null;
  /** These are in the log, replicated. In the order of the polls. */
  written?(records: readonly WrittenRecord[]): Promise<void> | void;
  /** These offsets are stored, so the source may discard what precedes them. Later records may be written already. */
  committed?(offsets: readonly SourceOffset[]): Promise<void> | void;
  stop?(): Promise<void> | void;
}

export interface SinkContext extends TaskContext {
  /**
   * This record cannot be written, and others can. `errors.tolerance=all` skips it and sends it to the dead-letter topic; otherwise this fails, and the
   * task with it.
   */
  readonly report: (record: SinkRecord, error: Error) => Promise<void>;
}

export interface SinkTask {
  start?(context: SinkContext): Promise<void> | void;
  /** These partitions are this task's from now on. */
  open?(partitions: readonly TopicPartition[]): Promise<void> | void;
  /** In order within each partition. What comes twice after a failure has the same `original`. */
  put(records: readonly SinkRecord[]): Promise<void>;
  /**
   * Called before offsets are committed, with the next offset of each partition. Writes what is held back, or gives smaller offsets: what is committed is
   * never given again.
   */
  commit?(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[] | void> | readonly TopicOffset[] | void;
  /**
   * They go to another task, or their topic was deleted. `commit` was called before, unless they are lost already. The
   * partitions of a recreated topic are opened again, and start at offset 0.
   */
  close?(partitions: readonly ClosedPartition[]): Promise<void> | void;
  stop?(): Promise<void> | void;
}

/** Gives a source the types of its settings. A module without imports exports the object itself. */
export function defineSource<const Defs extends SettingDefs>(connector: SourceConnector<Defs>): SourceConnector<Defs> {
  return connector;
}

/** Gives a sink the types of its settings. */
export function defineSink<const Defs extends SettingDefs>(connector: SinkConnector<Defs>): SinkConnector<Defs> {
  return connector;
}
