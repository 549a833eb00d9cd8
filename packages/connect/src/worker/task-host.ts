/** The interface through which a running task uses its worker. */
import type { Engine, TopicInfo } from "@vitrine/engine";
import type { ProducerRecord, TopicSpec } from "@vitrine/kafka-client";
import type { Settings } from "../cluster/connector-table.ts";
import type { Progress } from "../cluster/status-table.ts";
import type { FrameworkConfig } from "../config/task-config.ts";
import type { Position } from "../plugin/record.ts";
import type { PluginThread } from "../thread/plugin-thread.ts";
import type { RawRecord } from "../thread/record-transfer.ts";
import type { PluginRef, TaskStart, Trouble } from "../thread/thread-calls.ts";

export interface TaskHost {
  readonly engine: Engine;
  /** `offset.flush.interval.ms` */
  readonly flushEveryMs: number;
  /** `task.shutdown.graceful.timeout.ms` */
  readonly graceMs: number;
  readonly offsets: (connector: string, partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
  readonly keepOffsets: (
    connector: string,
    offsets: readonly (readonly [partition: Position, offset: Position])[],
  ) => Promise<void>;
  /** Resolves when `offsets` knows all that was kept before, by whichever worker. Fails where that cannot be known now. */
  readonly untilOffsetsRead: () => Promise<void>;
  /** Sources write with transactions (`exactly.once.source.support`): how, else null. */
  readonly transactions: TransactionHost | null;
  /** The topic, created where there is none. */
  readonly topicOf: (spec: TopicSpec) => Promise<TopicInfo>;
  /** A topic that the connector works with; told once each. */
  readonly sawTopic: (connector: string, topic: string, task: number) => void;
  readonly deadLetter: (of: DeadLetter) => Promise<void>;
  readonly log: (level: "info" | "warn" | "error", message: string) => void;
}

export interface TransactionHost {
  /** What ids of transactions begin with. */
  readonly prefix: string;
  readonly offsetRecords: (
    connector: string,
    offsets: readonly (readonly [partition: Position, offset: Position])[],
  ) => Promise<readonly ProducerRecord[]>;
}

export interface DeadLetter {
  readonly connector: string;
  readonly task: number;
  readonly config: FrameworkConfig["sink"];
  readonly record: RawRecord;
  readonly trouble: Trouble;
}

export interface TaskSpec {
  readonly connector: string;
  readonly task: number;
  readonly type: "source" | "sink";
  readonly plugin: PluginRef;
  readonly version: string;
  readonly settings: Settings;
  readonly own: Settings;
  readonly framework: FrameworkConfig;
}

/** Numbers of a task that others may look at while it runs. */
export type Counters = { -readonly [Name in keyof Progress]: Progress[Name] };

/** What the loop of a source or sink is given. */
export interface TaskRoom {
  readonly host: TaskHost;
  readonly spec: TaskSpec;
  readonly start: TaskStart;
  readonly thread: PluginThread;
  readonly counters: Counters;
  /** Aborted when the task is to end in order. */
  readonly stopping: AbortSignal;
  readonly isPaused: () => boolean;
  /** Called when it is paused, resumed or to end; returns the way to stop. */
  readonly onChange: (listener: () => void) => () => void;
  /** Resolves at the next of these, or after the time. */
  readonly nextChange: (waitMs: number) => Promise<void>;
}
