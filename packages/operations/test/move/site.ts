/**
 * A cluster as the model's clients see it. Implementations share no code with the move, so they can verify its result.
 */
import type { Cluster } from "../../src/move/cluster.ts";

export interface ModelRecord {
  /** Unique. null: the move created this record. */
  readonly serial: number | null;
  readonly key: string | null;
  readonly value: string | null;
  readonly timestampMs: number;
}

export interface StoredModelRecord extends ModelRecord {
  readonly offset: number;
}

export interface PartitionContent {
  readonly start: number;
  readonly end: number;
  /** As a read_committed consumer receives them. */
  readonly records: readonly StoredModelRecord[];
}

export type ModelSettings = Readonly<Record<string, string>>;

export interface Site {
  /** What the move connects to. */
  connect(): Promise<Cluster & Disposable>;
  createTopic(topic: string, partitions: number, settings: ModelSettings): Promise<void>;
  deleteTopic(topic: string): Promise<void>;
  addPartitions(topic: string, total: number): Promise<void>;
  /** Replaces all overrides. */
  configure(topic: string, settings: ModelSettings): Promise<void>;
  /** null: no such topic. */
  describe(topic: string): Promise<{ readonly partitions: number; readonly settings: ModelSettings } | null>;
  produce(topic: string, partition: number, records: readonly ModelRecord[]): Promise<void>;
  /** Writes in a transaction, and returns the function that ends it. */
  transact(
    topic: string,
    partition: number,
    records: readonly ModelRecord[],
  ): Promise<(commit: boolean) => Promise<void>>;
  deleteRecords(topic: string, partition: number, before: number): Promise<void>;
  /** Lets retention and compaction run, as far as the cluster can be made to. */
  clean(topic: string): Promise<void>;
  read(topic: string, partition: number): Promise<PartitionContent>;
  commit(group: string, topic: string, partition: number, offset: number): Promise<void>;
  committed(group: string, topic: string, partition: number): Promise<number | null>;
}
