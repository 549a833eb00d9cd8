/** Who reads a partition: its groups, and the clients that have none. */
import type { GroupState, PartitionGroup, PartitionLogs } from "@vitrine/api";
import { compareText, type Ends, lagOf, mayHaveRecords, type ReplicaFetcher } from "@vitrine/core";
import type { ReplicaReport, Subscribers, TopicGroup } from "./reports.ts";

export const CONSUMERS_LISTED_MAX = 12;
/** Outlasts the time for which a broker lists a connection that has stopped fetching. */
const SETTLED_MS = 4_000;
const REBALANCING: ReadonlySet<GroupState> = new Set([
  "PreparingRebalance",
  "CompletingRebalance",
  "Assigning",
  "Reconciling",
]);

/** The offset at which a member began to fetch the partition; null if that is unknown. */
export type MemberStartOf = (group: string, member: string) => number | null;

interface GroupSources {
  readonly partition: number;
  readonly groups: readonly TopicGroup[];
  readonly memberStartOf: MemberStartOf | undefined;
}

/**
 * Lists a group on the same partitions as `groupLag`, and counts its lag from the same offset. Commits were read before
 * the logs, so one that is above the high watermark really is, and is shown unchanged.
 */
export function groupsOf(
  { partition, groups, memberStartOf }: GroupSources,
  ends: Ends,
): Pick<PartitionLogs, "groups" | "groups_omitted"> {
  const isReading = ({ commits, members, awaitsTopic }: TopicGroup) =>
    commits.has(partition) ||
    members.some(({ partitions }) => partitions.includes(partition)) ||
    (awaitsTopic && mayHaveRecords(ends));
  const reading = groups
    .filter((group) => group.isVisible && isReading(group))
    .toSorted((a, b) => Number(b.members.length > 0) - Number(a.members.length > 0) || compareText(a.id, b.id));
  const listed = reading.slice(0, CONSUMERS_LISTED_MAX).map(({ id, state, commits, members }): PartitionGroup => {
    const committed = commits.get(partition)?.offset ?? null;
    const member = members.find(({ partitions }) => partitions.includes(partition));
    const position = committed ?? (member && memberStartOf?.(id, member.member_id)) ?? null;
    return {
      group: id,
      is_rebalancing: REBALANCING.has(state),
      committed,
      lag: lagOf(position, ends),
      member: member ? { member_id: member.member_id, client_id: member.client_id } : null,
    };
  });
  return { groups: listed, groups_omitted: reading.length - listed.length };
}

interface ReaderSources {
  readonly partition: number;
  readonly leader: ReplicaReport | null;
  readonly replicas: readonly ReplicaReport[];
  readonly subscribers: readonly Subscribers[];
  readonly groups: readonly TopicGroup[];
}

export function readersOf(
  { partition, leader, replicas, subscribers, groups }: ReaderSources,
  ends: Ends,
): Pick<PartitionLogs, "readers" | "readers_omitted"> {
  if (!leader?.fetchers || ends.end === null) return { readers: null, readers_omitted: 0 };
  const highWatermark = ends.end;
  // Consumers get no record above the high watermark, so a higher position was only read later than the cut. The
  // exception is a client that seeks there, which shows in the leader's report, where both were read at once.
  const inCut = (position: number) => Math.min(position, highWatermark);
  const atLeader = leader.fetchers.map((one) =>
    one.position > leader.highWatermark ? one : { ...one, position: inCut(one.position) },
  );
  // A consumer may read from a follower in its rack. One that has just moved to a new leader is listed by both.
  const known = new Set(atLeader.map(clientOf));
  const atFollowers = replicas
    .flatMap(({ fetchers }) => fetchers ?? [])
    .filter((one) => !known.has(clientOf(one)))
    .map((one) => ({ ...one, position: inCut(one.position) }));
  const overHttp = subscribers.filter((one) => one.partition === partition);
  const readers = [
    ...withoutMembers([...atLeader, ...atFollowers], partition, groups),
    ...overHttp.flatMap(({ listed }) =>
      listed.map(({ name, position }) => ({ clientId: name, position: inCut(position) })),
    ),
  ].toSorted((a, b) => compareText(a.clientId, b.clientId));
  const listed = readers
    .slice(0, CONSUMERS_LISTED_MAX)
    .map(({ clientId, position }) => ({ client_id: clientId, position, lag: lagOf(position, ends) }));
  const unlisted = overHttp.reduce((sum, { omitted }) => sum + omitted, 0);
  return { readers: listed, readers_omitted: readers.length - listed.length + unlisted };
}

function clientOf({ host, clientId }: Pick<ReplicaFetcher, "host" | "clientId">): string {
  return `${host} ${clientId}`;
}

/**
 * A fetch names no group, so members are recognized by their host and client id. Those need not be unique: kcat and a
 * Python consumer on one machine are both `rdkafka`. The partition's owner therefore accounts for one connection only,
 * the one that began to fetch closest to its assignment. Around a rebalance, any member may have fetched last.
 */
function withoutMembers(fetchers: ReplicaFetcher[], partition: number, groups: readonly TopicGroup[]) {
  const byClient = Map.groupBy(fetchers, clientOf);
  for (const { state, stateAgeMs, members } of groups) {
    const isSettled = !REBALANCING.has(state) && (stateAgeMs ?? Infinity) >= SETTLED_MS;
    for (const { host, client_id: clientId, partitions, assignedMs } of members) {
      const candidates = byClient.get(clientOf({ host, clientId }));
      if (!candidates || (isSettled && !partitions.includes(partition))) continue;
      const distancesMs = candidates.map(({ sinceMs }) => Math.abs(sinceMs - (assignedMs ?? sinceMs)));
      candidates.splice(distancesMs.indexOf(Math.min(...distancesMs)), 1);
    }
  }
  return [...byClient.values()].flat();
}
