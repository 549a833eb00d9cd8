import { partitionKey, compareText } from "@vitrine/core";
import { groupPartitionColumns } from "@vitrine/api";
import type { GroupMemberInfo, Row } from "@vitrine/api";
import { formatPartitions } from "../../format/partition-numbers.ts";

export interface OwnedPartition {
  readonly p: number;
  /** Null if the partition is unassigned. */
  readonly member: string | null;
  /** The next owner; null if the partition is not moving. */
  readonly next: string | null;
}

export interface TopicOwnership {
  readonly topic: string;
  readonly partitions: readonly OwnedPartition[];
}

type Shares = Pick<GroupMemberInfo, "member_id" | "assigned" | "target">;

/** The chart's limit across all topics. The table lists every partition. */
export const drawnPartitions = 600;

/** The partitions in a member's target assignment that their previous owners have not revoked yet, by topic. */
export function awaitedBy({ assigned, target }: Pick<Shares, "assigned" | "target">): [string, number[]][] {
  const owned = new Set(Object.entries(assigned).flatMap(([topic, of]) => of.map((p) => partitionKey(topic, p))));
  return Object.entries(target)
    .map(([topic, of]): [string, number[]] => [topic, of.filter((p) => !owned.has(partitionKey(topic, p)))])
    .filter(([, partitions]) => partitions.length > 0);
}

/** Maps each moving partition (`orders/3`) to its next owner. */
export function nextOwners(members: readonly Shares[]): ReadonlyMap<string, string> {
  const next = new Map<string, string>();
  for (const member of members)
    for (const [topic, partitions] of awaitedBy(member))
      for (const p of partitions) next.set(partitionKey(topic, p), member.member_id);
  return next;
}

/** Partition owners by topic, up to the chart's limit. */
export function ownershipOf(
  rows: readonly Row[],
  next: ReadonlyMap<string, string>,
): { topics: readonly TopicOwnership[]; omitted: number } {
  const byTopic = new Map<string, OwnedPartition[]>();
  const add = (topic: string, p: number, member: string | null) => {
    const partitions = byTopic.get(topic) ?? [];
    partitions.push({ p, member, next: next.get(partitionKey(topic, p)) ?? null });
    byTopic.set(topic, partitions);
  };
  const unseen = new Set(next.keys());
  for (const row of rows) {
    const [topic, p] = [groupPartitionColumns.get(row, "topic"), groupPartitionColumns.get(row, "p")];
    unseen.delete(partitionKey(topic, p));
    add(topic, p, groupPartitionColumns.get(row, "member"));
  }
  // The view has no row for a partition that is between owners and has no committed offset.
  for (const key of unseen) add(key.slice(0, key.lastIndexOf("/")), Number(key.slice(key.lastIndexOf("/") + 1)), null);
  const topics: TopicOwnership[] = [];
  let room = drawnPartitions;
  for (const topic of [...byTopic.keys()].toSorted()) {
    const partitions = (byTopic.get(topic) ?? []).toSorted((a, b) => a.p - b.p).slice(0, room);
    room -= partitions.length;
    if (partitions.length > 0) topics.push({ topic, partitions });
  }
  return { topics, omitted: rows.length + unseen.size - (drawnPartitions - room) };
}

/** `orders 0–99; payments 1`: partitions by topic as text. */
export function partitionsText(byTopic: readonly (readonly [topic: string, partitions: readonly number[]])[]): string {
  const parts = byTopic
    .filter(([, partitions]) => partitions.length > 0)
    .toSorted(([a], [b]) => compareText(a, b))
    .map(([topic, partitions]) => `${topic} ${formatPartitions(partitions)}`);
  return parts.length === 0 ? "none" : parts.join("; ");
}
