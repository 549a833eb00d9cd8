/** The interface through which a running task uses its worker. */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { ProducerRecord, TopicSpec } from "@vitrine/kafka-client";
import type { Settings } from "../cluster/connector-table.ts";
import type { Progress } from "../cluster/status-table.ts";
import type { FrameworkConfig } from "../config/task-config.ts";
import type { Position } from "../plugin/record.ts";
import type { PluginThread } from "../thread/plugin-thread.ts";
import type { RawRecord } from "../thread/record-transfer.ts";
import type { PluginRef, TaskStart, RecordFailure } from "../thread/thread-calls.ts";

export interface TaskHost {
  readonly engine: Engine;
  /** `offset.flush.interval.ms` */
  readonly flushEveryMs: number;
  /** `task.shutdown.graceful.timeout.ms` */
  readonly graceMs: number;
  readonly offsets: (connector: string, partitions: readonly Position[]) => Promise<readonly (Position | null)[]>;
  readonly allOffsets: (connector: string) => readonly Position[];
  readonly storeOffsets: (
    connector: string,
    offsets: readonly (readonly [partition: Position, offset: Position])[],
  ) => Promise<void>;
  /** Resolves when `offsets` reflects all earlier writes by any worker. Rejects if that cannot be confirmed. */
  readonly untilOffsetsRead: () => Promise<void>;
  /** Null for a source that writes without transactions (CN37). */
  readonly transactions: TransactionHost | null;
  /** Creates the topic if it is missing. */
  readonly topicOf: (spec: TopicSpec) => Promise<TopicInfo>;
  /** Records an active topic of the connector. */
  readonly sawTopic: (connector: string, topic: string, task: number) => void;
  readonly deadLetter: (of: DeadLetter) => Promise<void>;
  /** A thread that has probably loaded this plugin module, and that nothing else uses from now on. */
  readonly takeIdleThread: (module: string | null) => PluginThread | null;
  readonly log: (level: "info" | "warn" | "error", message: string) => void;
}

export interface TransactionHost {
  /** The prefix of transactional ids. */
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
  readonly failure: RecordFailure;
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

/** A running task's mutable counters. */
export type Counters = { -readonly [Name in keyof Progress]: Progress[Name] };

/** The environment of a source or sink loop. */
export interface TaskRuntime {
  readonly host: TaskHost;
  readonly spec: TaskSpec;
  readonly start: TaskStart;
  readonly thread: PluginThread;
  readonly counters: Counters;
  /** Aborted to request a graceful stop. */
  readonly stopping: AbortSignal;
  readonly isPaused: () => boolean;
  /** Subscribes to pause, resume and stop. Returns the unsubscribe function. */
  readonly onChange: (listener: () => void) => () => void;
  /** Resolves at the next pause, resume or stop, or after `waitMs`. */
  readonly nextChange: (waitMs: number) => Promise<void>;
}
