/** Lists the groups of all brokers, describes one group with its members, and fetches committed offsets. */
import type { GroupDetail, GroupMember, GroupSummary } from "@vitrine/api";
import { errorFromCode, objectOf, type NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { readAssignment, readSubscription, type TopicPartition } from "@vitrine/group-member";
import {
  ApiKey,
  newConsumerGroupDescribeRequest,
  newDescribeGroupsRequest,
  newListGroupsRequest,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  newOffsetFetchRequestOffsetFetchRequestTopics,
  type OffsetFetchResponse,
} from "@vitrine/protocol/types";
import { fail } from "../failure.ts";
import { silentCoordinators } from "../silent-coordinators.ts";
import { untilSettled, within } from "../until-settled.ts";
import { assignorOf, findConsumerGroup } from "./consumer-groups.ts";
import { coordinatorCall, groupFailure, isPassing } from "./coordinator-call.ts";

const LIST_MS = 3_000;
/** Ids asked of one broker in one request. */
const DESCRIBED_MAX = 200;
/** Longer than a transaction usually takes. */
const STABLE_MS = 5_000;
/** The type of groups that ConsumerGroupDescribe knows. */
const CONSUMER = "consumer";

/** A group as ListGroups names it. */
export interface ListedGroup {
  readonly group: string;
  readonly state: string;
  readonly type: string;
  readonly protocolType: string;
  readonly coordinator: NodeId;
}

export interface ListedGroups {
  readonly groups: readonly ListedGroup[];
  /** Brokers that did not answer: groups that they coordinate are missing. */
  readonly unavailable: readonly NodeId[];
}

/** All groups, by asking every living broker for those that it coordinates. */
export async function listGroups(engine: Engine): Promise<ListedGroups> {
  const groups: ListedGroup[] = [];
  const unavailable: NodeId[] = [];
  await Promise.all(
    engine.brokers().map(async ({ id, fenced }) => {
      if (fenced) return;
      const result = await engine.call(ApiKey.ListGroups, newListGroupsRequest(), {
        to: { node: id },
        timeoutMs: LIST_MS,
      });
      if (!result.ok || result.body.errorCode !== 0) {
        unavailable.push(id);
        return;
      }
      for (const row of result.body.groups) {
        const { groupId, groupState, groupType, protocolType } = row;
        const type = groupType === "" ? "classic" : groupType.toLowerCase();
        groups.push({ group: groupId, state: groupState, type, protocolType, coordinator: id });
      }
    }),
  );
  return { groups, unavailable: silentCoordinators(engine, "__consumer_offsets", unavailable) };
}

/** The same with assignor and members, for one page of a list. */
export async function summarize(engine: Engine, page: readonly ListedGroup[]): Promise<GroupSummary[]> {
  const described = new Map<string, Pick<GroupSummary, "state" | "protocol" | "members">>();
  const byNode = Map.groupBy(page, (row) => `${row.type === CONSUMER ? CONSUMER : "classic"} ${row.coordinator}`);
  await Promise.all(
    [...byNode.values()].flatMap((rows) =>
      chunk(rows, DESCRIBED_MAX).map(async (part) => {
        const groupIds = part.map((row) => row.group);
        const { type, coordinator: node } = part[0]!;
        const to = { to: { node }, timeoutMs: LIST_MS };
        if (type === CONSUMER) {
          const body = newConsumerGroupDescribeRequest({ groupIds });
          const result = await engine.call(ApiKey.ConsumerGroupDescribe, body, to);
          for (const row of result.ok ? result.body.groups : [])
            if (row.errorCode === 0)
              described.set(row.groupId, {
                state: row.groupState,
                protocol: assignorOf(row),
                members: row.members.length,
              });
          return;
        }
        const body = newDescribeGroupsRequest({ groups: groupIds });
        const result = await engine.call(ApiKey.DescribeGroups, body, to);
        for (const row of result.ok ? result.body.groups : [])
          if (row.errorCode === 0 && row.groupState !== "Dead")
            described.set(row.groupId, {
              state: row.groupState,
              protocol: row.protocolData === "" ? null : row.protocolData,
              members: row.members.length,
            });
      }),
    ),
  );
  return page.map(({ group, state, type, protocolType: protocol_type, coordinator }) => {
    const { state: now, protocol, members } = described.get(group) ?? { state, protocol: null, members: 0 };
    return { group, state: now, type, protocol_type, protocol, members, coordinator };
  });
}

function chunk<Item>(items: readonly Item[], size: number): Item[][] {
  const parts: Item[][] = [];
  for (let at = 0; at < items.length; at += size) parts.push(items.slice(at, at + size));
  return parts;
}

/** One group; fails where there is none. */
export async function describeGroup(engine: Engine, groupId: string): Promise<Omit<GroupDetail, "lag">> {
  const found = await findGroup(engine, groupId);
  return found ?? fail(groupFailure("GROUP_ID_NOT_FOUND", groupId, `group ${groupId} does not exist`));
}

/** One group; null where there is none (Kafka says Dead, or GROUP_ID_NOT_FOUND from version 6 on). */
export async function findGroup(engine: Engine, groupId: string): Promise<Omit<GroupDetail, "lag"> | null> {
  const { body, coordinator } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.DescribeGroups,
    body: newDescribeGroupsRequest({ groups: [groupId] }),
    errorOf: (reply) => reply.groups[0]?.errorCode ?? -1,
  });
  const row = body.groups[0]!;
  const error = errorFromCode(row.errorCode).name;
  if (error === "GROUP_ID_NOT_FOUND" || row.groupState === "Dead") return findConsumerGroup(engine, groupId);
  if (error !== "NONE") fail(groupFailure(error, groupId, row.errorMessage ?? undefined));
  return {
    group: groupId,
    state: row.groupState,
    type: "classic",
    protocol_type: row.protocolType,
    protocol: row.protocolData === "" ? null : row.protocolData,
    coordinator,
    members: row.members.map((member): GroupMember => {
      const assigned = byTopic(readAssignment(member.memberAssignment) ?? []);
      return {
        member_id: member.memberId,
        instance_id: member.groupInstanceId,
        client_id: member.clientId,
        host: member.clientHost,
        topics: [...(readSubscription(member.memberMetadata)?.topics ?? [])],
        assigned,
        target: assigned,
        revoking: {},
      };
    }),
  };
}

/** Partitions as an object: topic to numbers, ascending. */
export function byTopic(partitions: Iterable<TopicPartition>): Record<string, number[]> {
  const topics = Map.groupBy(partitions, ({ topic }) => topic);
  return objectOf(
    Array.from(topics, ([topic, rows]) => [topic, rows.map(({ partition }) => partition).sort((a, b) => a - b)]),
  );
}

export interface Committed extends TopicPartition {
  readonly offset: number;
  /** -1: not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
}

type Partitions = Readonly<Record<string, readonly number[]>> | null;

/** Committed offsets of a group: all, or of these partitions. Partitions without a commit are left out; a group that does not exist has none. */
export async function committedOffsets(engine: Engine, groupId: string, only: Partitions = null): Promise<Committed[]> {
  return (await askOffsets(engine, groupId, only, false)) ?? [];
}

/**
 * The same where work goes on from them (KIP-447): while a transaction that is open has committed newer ones, it is asked again, as long as that is wanted.
 * null: it was open still.
 */
export function stableOffsets(
  engine: Engine,
  groupId: string,
  { only, isWanted }: { readonly only: Partitions; readonly isWanted: () => boolean },
): Promise<Committed[] | null> {
  return untilSettled(engine, () => askOffsets(engine, groupId, only, true), isWanted);
}

/** All of them, for a caller that waits some seconds; then it fails. */
export async function offsetsOnceStable(engine: Engine, groupId: string): Promise<Committed[]> {
  const committed = await stableOffsets(engine, groupId, { only: null, isWanted: within(STABLE_MS) });
  const detail = `an open transaction has pending offset commits for group ${groupId}`;
  return committed ?? fail(groupFailure("UNSTABLE_OFFSET_COMMIT", groupId, detail));
}

/** null: offsets have to be stable, and are not. */
async function askOffsets(
  engine: Engine,
  groupId: string,
  only: Partitions,
  requireStable: boolean,
): Promise<Committed[] | null> {
  const topics =
    only === null
      ? null
      : Object.entries(only).map(([name, partitionIndexes]) =>
          newOffsetFetchRequestOffsetFetchRequestTopics({ name, partitionIndexes }),
        );
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetFetch,
    body: newOffsetFetchRequest({
      groups: [newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics })],
      requireStable,
    }),
    errorOf: (reply) => deciding(reply),
  });
  const group = body.groups[0];
  const error = errorFromCode(group?.errorCode ?? body.errorCode).name;
  if (error === "GROUP_ID_NOT_FOUND") return [];
  if (error !== "NONE") fail(groupFailure(error, groupId));
  const answers = (group?.topics ?? []).flatMap((topic) => topic.partitions);
  if (answers.some((row) => errorFromCode(row.errorCode).name === "UNSTABLE_OFFSET_COMMIT")) return null;
  const rows = (group?.topics ?? []).flatMap(({ name, partitions }) =>
    partitions
      .filter((row) => row.errorCode === 0 && row.committedOffset >= 0)
      .map((row) => ({
        topic: name,
        partition: row.partitionIndex,
        offset: row.committedOffset,
        leaderEpoch: row.committedLeaderEpoch,
        metadata: row.metadata ?? "",
      })),
  );
  return rows.sort((a, b) => (a.topic < b.topic ? -1 : a.topic > b.topic ? 1 : a.partition - b.partition));
}

/** The error of the group, else the first of a partition that may pass. */
function deciding(reply: OffsetFetchResponse): number {
  const group = reply.groups[0];
  if (group === undefined) return reply.errorCode;
  if (group.errorCode !== 0) return group.errorCode;
  const rows = group.topics.flatMap((topic) => topic.partitions);
  return rows.find((row) => row.errorCode !== 0 && isPassing(errorFromCode(row.errorCode).name))?.errorCode ?? 0;
}
