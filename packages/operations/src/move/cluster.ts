/** The operations that a move needs from a cluster. Implemented over Kafka's protocol, and in memory for tests. */
import type { LogRecord, NewRecord, PartitionChunk } from "@vitrine/kafka-client";

export type Settings = ReadonlyMap<string, string>;
/** A null value removes the topic's override. */
export type SettingChanges = readonly (readonly [name: string, value: string | null])[];

export interface Topic {
  readonly name: string;
  readonly id: string;
  readonly partitions: number;
  readonly replication: number;
  /** Set on the topic itself. */
  readonly overrides: Settings;
  /** Overrides, broker settings and defaults together. */
  readonly effective: Settings;
}

export type NewTopic = Pick<Topic, "name" | "partitions" | "replication" | "overrides">;

/** Operations on a partition fail once its topic has been deleted or recreated. */
export interface Partition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface Bounds {
  readonly start: number;
  /** The last stable offset. */
  readonly end: number;
  /** Offsets behind an open transaction, which read_committed consumers cannot read yet. */
  readonly heldBack: number;
}

export type Chunk = Pick<PartitionChunk, "records" | "compression">;

export interface Batch {
  readonly records: readonly NewRecord[];
  readonly compression: Chunk["compression"];
}

export interface GroupOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

/** Offsets, excluding `to`. */
export type Span = readonly [from: number, to: number];

/** How far a share group is in one partition. */
export interface QueueProgress {
  /** Every job below it is finished. */
  readonly start: number;
  /** The later jobs that are finished, ascending. Null if there are some, but the cluster cannot list them. */
  readonly finished: readonly Span[] | null;
  /** Whether a worker has taken a job here. Null if the cluster does not report that. */
  readonly isUsed: boolean | null;
}

/** A cluster's share groups. */
export interface Queues {
  /** Those that are set on the group itself. */
  settings(group: string): Promise<Settings>;
  /** Null if the group has not begun the partition. */
  progress(group: string, partition: Partition): Promise<QueueProgress | null>;
  /** Replaces the group's settings. Those that only Vitrine has are left out elsewhere. */
  configure(group: string, settings: Settings): Promise<void>;
  /** Replaces the progress. Fails while the group has members. */
  reset(group: string, partition: Partition, start: number, finished: readonly Span[]): Promise<void>;
}

export interface Cluster {
  readonly id: string;
  /** Needed only if `shareGroups` lists any. */
  readonly queues?: Queues;
  brokerCount(): Promise<number>;
  /** False during an outage. */
  isReachable(): boolean;
  /** Whether it retains the records of `append` from their arrival, whatever their timestamps. Default: no. */
  retainsImports?(): Promise<boolean>;
  /** Without the brokers' internal topics. */
  topicNames(): Promise<readonly string[]>;
  topic(name: string): Promise<Topic | null>;
  createTopic(topic: NewTopic): Promise<Topic>;
  addPartitions(topic: string, total: number): Promise<void>;
  alterSettings(topic: string, changes: SettingChanges): Promise<void>;
  bounds(partition: Partition): Promise<Bounds>;
  /** Committed records with offsets in [from, to). Records that the cluster deletes meanwhile are skipped. */
  read(partition: Partition, from: number, to: number): AsyncIterable<Chunk>;
  /** Writes all records or none. Fails unless they were written at `offset`. */
  append(partition: Partition, batch: Batch, offset: number): Promise<void>;
  deleteRecords(partition: Partition, before: number): Promise<void>;
  groups(): Promise<readonly string[]>;
  /** The topics of each share group. `groups` omits these groups. */
  shareGroups(): Promise<ReadonlyMap<string, readonly string[]>>;
  /** Waits for open transactions that commit offsets of the group. */
  offsets(group: string): Promise<readonly GroupOffset[]>;
  /** Fails while the group has members. */
  commit(group: string, offsets: readonly GroupOffset[]): Promise<void>;
}

/** A partition together with the cluster that holds it. */
export interface Log extends Partition {
  readonly cluster: Cluster;
}

export const nameOf = ({ topic, partition }: Pick<Partition, "topic" | "partition">) => `${topic}-${partition}`;

export const boundsOf = (log: Log) => log.cluster.bounds(log);

/** Calls `visit` for each committed record in [from, to), until it returns false. */
export async function scan(
  log: Log,
  from: number,
  to: number,
  visit: (record: LogRecord) => boolean | void,
): Promise<void> {
  for await (const { records } of log.cluster.read(log, from, to))
    for (const record of records) if (visit(record) === false) return;
}

/** The first `count` committed records in [from, to). */
export async function firstRecords(log: Log, from: number, to: number, count: number): Promise<LogRecord[]> {
  const records: LogRecord[] = [];
  if (count > 0) await scan(log, from, to, (record) => records.push(record) < count);
  return records;
}
