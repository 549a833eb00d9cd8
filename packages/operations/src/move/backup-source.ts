/** Presents the chosen topics of a backup as the source cluster of a move, under their names at the target. */
import { sizeOf } from "@vitrine/kafka-client";
import type { Chunk, Cluster, GroupOffset, NewTopic, Partition, QueueProgress, Settings, Topic } from "./cluster.ts";

/** A move makes several requests per chunk, so small batches are joined up to this size. */
const CHUNK_BYTES = 1 << 20;

export type BackupTopic = NewTopic & Pick<Topic, "id">;

/** What a restore needs from a backup. */
export interface Backup {
  /** Without the brokers' internal topics. */
  readonly topics: readonly BackupTopic[];
  /** Throws if the backup lacks the partition. */
  bounds(topic: string, partition: number): { readonly start: number; readonly end: number };
  /** Committed records with offsets in [from, to). */
  read(topic: string, partition: number, from: number, to: number): AsyncIterable<Chunk>;
  /** The committed offsets of each consumer group. */
  groupOffsets(): Promise<ReadonlyMap<string, readonly GroupOffset[]>>;
  /** By the share group's id. */
  queues(): Promise<ReadonlyMap<string, BackupQueue>>;
}

export interface BackupQueue {
  readonly settings: Settings;
  readonly partitions: readonly (Pick<Partition, "topic" | "partition"> & QueueProgress)[];
}

interface Selection {
  readonly id: string;
  /** By the name at the target. */
  readonly chosen: ReadonlyMap<string, BackupTopic>;
  /** The topics at the target. They have their final settings, so the move finds none to change. */
  readonly prepared: ReadonlyMap<string, Topic>;
}

const readOnly = () => Promise.reject(new Error("a backup cannot be changed"));

export function backupSource(backup: Backup, { id, chosen, prepared }: Selection): Cluster {
  let offsets: ReturnType<Backup["groupOffsets"]> | undefined;
  // Groups read the original name. An offset for another one would only show up as lag.
  const keepsName = (name: string) => chosen.get(name)?.name === name;
  const groupOffsets = async () =>
    chosen.keys().some(keepsName) ? (offsets ??= backup.groupOffsets()) : new Map<string, GroupOffset[]>();
  let stored: ReturnType<Backup["queues"]> | undefined;
  const queues = async () =>
    chosen.keys().some(keepsName) ? (stored ??= backup.queues()) : new Map<string, BackupQueue>();
  return {
    id,
    queues: {
      settings: async (group) => (await queues()).get(group)!.settings,
      progress: async (group, of) =>
        (await queues())
          .get(group)!
          .partitions.find((row) => row.topic === of.topic && row.partition === of.partition) ?? null,
      configure: readOnly,
      reset: readOnly,
    },
    isReachable: () => true,
    topicNames: async () => [...chosen.keys()],
    async topic(name) {
      if (chosen.has(name)) return { ...prepared.get(name)!, id: chosen.get(name)!.id };
      // A queue's dead-letter topic.
      const other = backup.topics.find((topic) => topic.name === name);
      return other === undefined ? null : { ...other, effective: other.overrides };
    },
    bounds: async ({ topic, partition }) => ({
      ...backup.bounds(chosen.get(topic)?.name ?? topic, partition),
      heldBack: 0,
    }),
    read: ({ topic, partition }, from, to) => joined(backup.read(chosen.get(topic)!.name, partition, from, to)),
    groups: async () => [...(await groupOffsets()).keys()],
    offsets: async (group) => (await groupOffsets()).get(group) ?? [],
    shareGroups: async () =>
      new Map(Array.from(await queues(), ([group, { partitions }]) => [group, partitions.map(({ topic }) => topic)])),
    brokerCount: readOnly,
    createTopic: readOnly,
    addPartitions: readOnly,
    alterSettings: readOnly,
    append: readOnly,
    deleteRecords: readOnly,
    commit: readOnly,
  };
}

async function* joined(chunks: AsyncIterable<Chunk>): AsyncGenerator<Chunk> {
  let [parts, bytes]: [Chunk[], number] = [[], 0];
  const join = (): Chunk => ({
    records: parts.flatMap(({ records }) => records),
    compression: parts.find(({ compression }) => compression !== "none")?.compression ?? "none",
  });
  for await (const chunk of chunks) {
    parts.push(chunk);
    if ((bytes += sizeOf(chunk.records)) < CHUNK_BYTES) continue;
    yield join();
    [parts, bytes] = [[], 0];
  }
  if (parts.length > 0) yield join();
}
