/** Assigns records to partitions as the Java client does. */
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { partitionOfKey, type RecordHeader } from "@vitrine/protocol";
import type { Failure } from "../failure.ts";
import { noPartition } from "../metadata/topic-lookup.ts";
import type { NewRecord } from "./new-record.ts";
import { recordTimeMs } from "./record-time.ts";

export interface ProducerRecord {
  readonly topic: string;
  /** Strings are encoded as UTF-8. */
  readonly key?: Uint8Array | string | null;
  /** null: a tombstone. */
  readonly value: Uint8Array | string | null;
  readonly headers?: readonly RecordHeader[];
  /** Default: by the key's murmur2 hash, or the sticky partition if there is no key. */
  readonly partition?: number | null;
  /** Default: now. */
  readonly timestampMs?: number;
}

/** The topics of a call by name, or why they are unavailable. */
export type TopicLookup = (name: string) => TopicInfo | Failure;

interface PartitionGroup {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly records: NewRecord[];
  /** The index of each record in the call. */
  readonly indexes: number[];
}

const NO_HEADERS: readonly RecordHeader[] = [];

/** Preserves the order within each partition. A topic's records without a key share one partition. */
export function groupByPartition(
  records: readonly ProducerRecord[],
  lookup: TopicLookup,
  stickyPartition: (topic: TopicInfo) => number,
): { readonly groups: readonly PartitionGroup[]; readonly failures: readonly (readonly [number, Failure])[] } {
  const nowMs = recordTimeMs();
  const groups: PartitionGroup[] = [];
  const failures: [number, Failure][] = [];
  const topics = new Map<TopicInfo, { sticky?: number; readonly groups: Map<number, PartitionGroup> }>();
  for (let index = 0; index < records.length; index++) {
    const record = records[index]!;
    const topic = lookup(record.topic);
    if ("error" in topic) {
      failures.push([index, topic]);
      continue;
    }
    let ofTopic = topics.get(topic);
    if (ofTopic === undefined) topics.set(topic, (ofTopic = { groups: new Map() }));
    const key = bytesOf(record.key ?? null);
    const count = topic.partitions.length;
    let partition = record.partition ?? 0;
    if (typeof record.partition !== "number" && count > 0)
      partition = key === null ? (ofTopic.sticky ??= stickyPartition(topic)) : partitionOfKey(key, count);
    if (topic.partitions[partition] === undefined) {
      failures.push([index, noPartition(topic, partition)]);
      continue;
    }
    let group = ofTopic.groups.get(partition);
    if (group === undefined) {
      ofTopic.groups.set(partition, (group = { topic, partition, records: [], indexes: [] }));
      groups.push(group);
    }
    const { headers = NO_HEADERS, timestampMs = nowMs } = record;
    group.records.push({ key, value: bytesOf(record.value), headers, timestampMs });
    group.indexes.push(index);
  }
  return { groups, failures };
}

function bytesOf(data: Uint8Array | string | null): Uint8Array | null {
  return typeof data === "string" ? Buffer.from(data) : data;
}
