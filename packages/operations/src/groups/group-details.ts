/** Converts the admin client's group descriptions and offsets to the types of the public API. */
import type { GroupDetail, GroupMember, GroupSummary, OffsetsByTopic, PartitionsByTopic } from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import type { Admin, GroupDescription, ListedGroup } from "@vitrine/kafka-client";

type Partitions = Readonly<Record<string, readonly number[]>>;

/** One page of a group list. A group that its coordinator does not describe has no assignor and no members. */
export async function groupSummaries(admin: Admin, page: readonly ListedGroup[]): Promise<GroupSummary[]> {
  const described = new Map((await admin.describeGroups(page)).map((row) => [row.group, row]));
  return page.map((listed) => {
    const { group, type, protocolType, coordinator } = listed;
    const { state = listed.state, protocol = null, members = [] } = described.get(group) ?? {};
    return { group, state, type, protocol_type: protocolType, protocol, members: members.length, coordinator };
  });
}

export function groupDetail(description: GroupDescription): Omit<GroupDetail, "lag"> {
  const { group, state, type, protocolType, protocol, coordinator } = description;
  const members = description.members.map((member): GroupMember => ({
    member_id: member.memberId,
    instance_id: member.instanceId,
    client_id: member.clientId,
    host: member.host,
    topics: [...member.topics],
    ...(member.topicRegex !== null && { topic_regex: member.topicRegex }),
    assigned: member.assigned,
    target: member.target,
    revoking: revokingOf(member.assigned, member.target),
  }));
  return { group, state, type, protocol_type: protocolType, protocol, coordinator, members };
}

/** The partitions that a member still owns and must give up. Topics without any are omitted. */
export function revokingOf(assigned: Partitions, target: Partitions): PartitionsByTopic {
  const revoking = Object.entries(assigned).map(([topic, partitions]) => {
    const retained = new Set(ownValue(target, topic));
    return [topic, partitions.filter((partition) => !retained.has(partition))] as const;
  });
  return objectOf(revoking.filter(([, partitions]) => partitions.length > 0));
}

/** Offsets by topic and partition. */
export function asOffsets(
  rows: Iterable<{ readonly topic: string; readonly partition: number; readonly offset: number }>,
): OffsetsByTopic {
  const topics = Map.groupBy(rows, ({ topic }) => topic);
  const offsets = (of: typeof rows) => objectOf(Array.from(of, ({ partition, offset }) => [String(partition), offset]));
  return objectOf(Array.from(topics, ([topic, of]) => [topic, offsets(of)]));
}
