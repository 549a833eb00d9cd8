/** The share group requests that Alice sends. */
import * as wire from "@vitrine/protocol/types";
import type { Probe, ProbeContext } from "./probe.ts";
import { EMPTY_SHARE_GROUP, MISSING_GROUP, MISSING_TOPICS, SHARE_GROUPS, TOPICS } from "./resources.ts";

const ALL_TOPICS = [...TOPICS, ...MISSING_TOPICS];
const GROUPS_WITH_MEMBERS = [...SHARE_GROUPS.keys()];
const ALL_GROUPS = [...GROUPS_WITH_MEMBERS, EMPTY_SHARE_GROUP, MISSING_GROUP];
const ACCEPT = { firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] };

/** Requests are sent in order. Each version has its own member, whose session ShareFetch opens for ShareAcknowledge. */
function sessionOf(version: number, shareSessionEpoch: number) {
  return { groupId: "orders-share", memberId: `alice-${version}`, shareSessionEpoch };
}

/**
 * The group starts at the latest offset, and no probe writes to partition 1, so nothing is acquired. There is no
 * unknown topic id, because Kafka with an authorizer then fails the whole request with UNKNOWN_SERVER_ERROR.
 */
function partitionsOf<Partition>({ ids }: ProbeContext, partition: Partition) {
  return TOPICS.map((name) => ({ topicId: ids.get(name)!, partitions: [partition] }));
}

export const SHARE_PROBES: { [Name in wire.ApiName]?: Probe<Name> } = {
  ShareGroupHeartbeat() {
    const request = (groupId: string, subscribedTopicNames: readonly string[] | null) =>
      wire.newShareGroupHeartbeatRequest({ groupId, memberId: "stranger", memberEpoch: 5, subscribedTopicNames });
    return Object.fromEntries([
      ...[...GROUPS_WITH_MEMBERS, MISSING_GROUP].map((groupId) => [groupId, request(groupId, null)] as const),
      ...["orders", "orders,billing", "missing"].map(
        (names) => [names, request("orders-share", names.split(","))] as const,
      ),
    ]);
  },
  ShareGroupDescribe: () => ({
    mixed: wire.newShareGroupDescribeRequest({ groupIds: ALL_GROUPS, includeAuthorizedOperations: true }),
  }),
  ShareFetch(version, context) {
    const topics = partitionsOf(context, wire.newShareFetchRequestFetchPartition({ partitionIndex: 1 }));
    const open = wire.newShareFetchRequest({ ...sessionOf(version, 0), maxRecords: 1, batchSize: 1, topics });
    return { "no group": { ...open, groupId: null }, open };
  },
  ShareAcknowledge(version, context) {
    const topics = partitionsOf(context, { partitionIndex: 1, acknowledgementBatches: [ACCEPT] });
    return {
      mixed: wire.newShareAcknowledgeRequest({ ...sessionOf(version, 1), topics }),
      close: wire.newShareAcknowledgeRequest(sessionOf(version, -1)),
    };
  },
  DescribeShareGroupOffsets() {
    const named = ALL_TOPICS.map((topicName) => ({ topicName, partitions: [0] }));
    const request = (topics: typeof named | null) =>
      wire.newDescribeShareGroupOffsetsRequest({ groups: ALL_GROUPS.map((groupId) => ({ groupId, topics })) });
    return { mixed: request(named), all: request(null) };
  },
  // Before the alteration, which restores the offsets with the same permission on the topic.
  DeleteShareGroupOffsets() {
    const request = (groupId: string) =>
      wire.newDeleteShareGroupOffsetsRequest({ groupId, topics: ALL_TOPICS.map((topicName) => ({ topicName })) });
    return Object.fromEntries(ALL_GROUPS.map((groupId) => [groupId, request(groupId)]));
  },
  AlterShareGroupOffsets() {
    const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, startOffset: 0 }));
    const topics = ALL_TOPICS.map((topicName) => ({ topicName, partitions }));
    const request = (groupId: string) => wire.newAlterShareGroupOffsetsRequest({ groupId, topics });
    return { empty: request(EMPTY_SHARE_GROUP), "with members": request("billing-share") };
  },
};
