/** Finds a group's positions in partitions without a commit, from what their leaders know about fetches (GR2, GR3). */
import { type GroupRun, type Membership, type NodeId, ownValue } from "@vitrine/core";
import type { PartitionLag } from "@vitrine/api";
import type { Admin, GroupDescription } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { KnownRuns } from "./known-runs.ts";
import { onClockOf } from "./leader-clock.ts";

type MemberDescription = GroupDescription["members"][number];
export type At = Pick<PartitionLag, "topic" | "partition">;

/** Either the partition's owner is fetching it, or `whyNot` explains why that is not known. */
export type Position =
  | { readonly whyNot: string }
  | {
      readonly whyNot?: undefined;
      /** Where the group began to read; null if that is unknown. */
      readonly start: number | null;
      /** The offsets between the start of an earlier run and this one. */
      readonly skipped: number;
      /** Another group whose consumer cannot be told from the owner. */
      readonly twin: string | undefined;
    };

interface PositionsQuery {
  readonly group: GroupDescription;
  readonly run: GroupRun | null;
  readonly rows: readonly PartitionLag[];
  /** Earlier fetches do not count. It is a value of `performance.now()`. */
  readonly assignedMs: number;
}

const UNREPORTED = "its broker does not report fetches; commit offsets before the consumer starts";

export const nameOf = ({ topic, partition }: At): string => `${topic}-${partition}`;

export const ownersOf = ({ members }: GroupDescription, { topic, partition }: At): MemberDescription[] =>
  members.filter(({ assigned }) => ownValue(assigned, topic)?.includes(partition));

/**
 * By `nameOf`. A fetch names no group, and default client ids are equal, so the owners with the same client id and
 * host in all other groups must be fetching too.
 */
export async function fetchPositions(
  admin: Admin,
  runs: KnownRuns,
  query: PositionsQuery,
): Promise<Map<string, Position>> {
  const { group, run, rows, assignedMs } = query;
  const positions = new Map<string, Position>(rows.map((row) => [nameOf(row), { whyNot: "has no reachable leader" }]));
  if (rows.length === 0) return positions;
  const seen = { group: group.group, run, memberIds: new Set(group.members.map(({ memberId }) => memberId)) };
  const others = await otherGroups(admin, group);
  const membershipsByLeader = new Map<NodeId, Promise<readonly Membership[] | null>>();
  const queryLeader = async (info: TopicInfo, leader: NodeId, led: readonly PartitionLag[]) => {
    const topic = info.name;
    const memberships = await membershipsByLeader.getOrInsertComputed(leader, () =>
      onClockOf(admin, leader, group, run?.memberships ?? []),
    );
    if (memberships === null) return;
    const clients = new Map(led.flatMap((row) => ownersOf(group, row).map((one) => [row.partition, one] as const)));
    const starts = await admin.fetchStarts(info, { clients, withinMs: performance.now() - assignedMs, memberships });
    const asOneRun = await startsAsOneRun(admin, info, clients, memberships);
    for (const { partition, offsets, groupStart } of starts) {
      const [at, owner] = [{ topic, partition }, clients.get(partition)!];
      const twins = others.filter((other) => mayFetchAs(other, owner, at));
      const twin = twins[0]?.group;
      if (offsets === null || offsets.length <= twins.length) {
        const shared = twin === undefined ? "" : `, in this group or in ${twin}; give each its own client.id`;
        const reason = offsets ? `client ${owner.clientId} is not fetching it${shared}` : UNREPORTED;
        positions.set(nameOf(at), { whyNot: `has no valid committed offset, and ${reason}` });
        continue;
      }
      const known = runs.start(seen, info.topicId, partition, groupStart);
      const start = known === null ? null : Math.min(known, ...offsets);
      // Without a commit, the lag counts from the log start.
      const { end, lag } = led.find((row) => row.partition === partition)!;
      const earlier = asOneRun.find((row) => row.partition === partition)?.groupStart ?? Infinity;
      const skipped = Math.max(0, (start ?? 0) - Math.max(earlier, (end ?? 0) - (lag ?? 0)));
      positions.set(nameOf(at), { start, skipped, twin });
    }
  };
  for (const [topic, ofTopic] of Map.groupBy(rows, (row) => row.topic)) {
    const info = admin.engine.topic(topic);
    if (info === undefined) continue;
    const byLeader = Map.groupBy(ofTopic, ({ partition }) => info.partitions[partition]?.leader ?? -1);
    byLeader.delete(-1);
    await Promise.all(Array.from(byLeader, ([leader, led]) => queryLeader(info, leader, led)));
  }
  return positions;
}

/**
 * Where the group would have begun if its earlier runs had never ended; the difference is what it has skipped.
 *
 * It must find every owner that the first query has found. So it comes second, and accepts a fetch of any age: with the
 * same limit, a fetch just after the assignment could count in one query and not in the other, and hide the skip.
 */
async function startsAsOneRun(
  admin: Admin,
  topic: TopicInfo,
  clients: ReadonlyMap<number, MemberDescription>,
  memberships: readonly Membership[],
) {
  if (memberships.every(({ untilMs }) => untilMs === undefined)) return [];
  const unended = memberships.map(({ clientId, host, sinceMs }) => ({ clientId, host, sinceMs }));
  return admin.fetchStarts(topic, { clients, withinMs: Number.MAX_SAFE_INTEGER, memberships: unended });
}

async function otherGroups(admin: Admin, { group }: GroupDescription): Promise<GroupDescription[]> {
  const { groups } = await admin.listGroups();
  return admin.describeGroups(
    groups.filter((one) => one.group !== group && one.state !== "Empty" && one.type !== "share"),
  );
}

/** A rebalancing group reports no assignment, but its members may still fetch. */
function mayFetchAs(other: GroupDescription, { clientId, host }: MemberDescription, at: At): boolean {
  const members = other.state === "Stable" ? ownersOf(other, at) : other.members;
  return members.some((member) => member.clientId === clientId && member.host === host);
}
