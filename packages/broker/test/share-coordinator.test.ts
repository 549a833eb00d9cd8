/** Share groups and share partition state at the group coordinator, through the broker's handlers. */
import type { NodeId, Uuid } from "@vitrine/core";
import { groupPartition } from "@vitrine/coordinators/group";
import {
  ApiKey,
  jsonTag,
  newCreatePartitionsRequest,
  newDeleteTopicsRequest,
  newFindCoordinatorRequest,
  newShareGroupHeartbeatRequest,
  newUpdateFeaturesRequest,
  newUpdateFeaturesRequestFeatureUpdateKey as newFeatureUpdate,
  QUEUE_TAG,
  shareStateOf,
  shareStateWrite,
  type RequestMap,
  type ResponseMap,
  type ShareState,
  type ShareStateRange,
  type UnknownTag,
} from "@vitrine/protocol/types";
import { buildBatch } from "@vitrine/protocol";
import { beforeEach, expect, test } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { createTopic, errorName, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";

/** Colons broke Kafka's state keys (KAFKA-20183). */
const groupId = "billing:eu:1";
const GROUP_RESOURCE = 32;

let cluster: SmallCluster;
let group: GroupClient;
let topicId: Uuid;
beforeEach(() => {
  cluster = new SmallCluster({ "offsets.topic.num.partitions": "2" });
  group = new GroupClient(cluster, groupId);
  createTopic(cluster, "jobs", 3);
  topicId = cluster.broker(1).image.topicsByName.get("jobs")!.id;
});

function call<Name extends keyof typeof ApiKey>(
  name: Name,
  body: RequestMap[(typeof ApiKey)[Name]],
  version: number,
  to = group.coordinator(),
): ResponseMap[(typeof ApiKey)[Name]] {
  return cluster.call(to, ApiKey[name], body, version) as ResponseMap[(typeof ApiKey)[Name]];
}

function heartbeat(memberEpoch: number) {
  const subscribedTopicNames = memberEpoch === 0 ? ["jobs"] : null;
  const request = newShareGroupHeartbeatRequest({ groupId, memberId: "m", memberEpoch, subscribedTopicNames });
  return call("ShareGroupHeartbeat", request, 1);
}

function alter(startOffset: number, unknownTags: readonly UnknownTag[] = []) {
  const partitions = [0, 1, 2].map((partitionIndex) => ({ partitionIndex, startOffset }));
  return call("AlterShareGroupOffsets", { groupId, topics: [{ topicName: "jobs", partitions }], unknownTags }, 0);
}

function described(version = 1) {
  return call("DescribeShareGroupOffsets", { groups: [{ groupId, topics: null }] }, version).groups[0]!;
}

function startOffsets(): number[] {
  return described(0).topics.flatMap(({ partitions }) => partitions.map(({ startOffset }) => startOffset));
}

function read(): ShareState {
  const topics = [{ topicId, partitions: [{ partition: 0, leaderEpoch: 0 }] }];
  return shareStateOf(call("ReadShareGroupState", { groupId, topics }, 0).results[0]!.partitions[0]!)!;
}

function write(update: ShareState, to?: NodeId): string {
  const topics = [{ topicId, partitions: [shareStateWrite(0, 0, update)] }];
  return errorName(call("WriteShareGroupState", { groupId, topics }, 1, to).results[0]!.partitions[0]!.errorCode);
}

function range(offset: number, fields: Partial<ShareStateRange> = {}): ShareStateRange {
  const complete = { state: "complete", deliveryCount: 0, availableAtMs: 0, reason: null } as const;
  return { firstOffset: offset, lastOffset: offset, ...complete, ...fields };
}

function leaderOf(partition: number): NodeId {
  return cluster.broker(group.coordinator()).image.topicsById.get(topicId)!.partitions.get(partition)!.leader;
}

test("B47 a member gets its partitions at once, and the group is listed but not shown as a consumer group", () => {
  expect(heartbeat(0)).toMatchObject({
    errorCode: 0,
    memberEpoch: 2,
    heartbeatIntervalMs: 5_000,
    assignment: { topicPartitions: [{ topicId, partitions: [0, 1, 2] }] },
  });
  expect(startOffsets()).toEqual([-1, -1, -1]);
  expect(call("ShareGroupDescribe", { groupIds: [groupId], includeAuthorizedOperations: false }, 1)).toMatchObject({
    groups: [{ groupState: "Stable", assignorName: "simple", members: [{ memberId: "m", clientId: "test" }] }],
  });
  expect(call("ListGroups", { statesFilter: [], typesFilter: ["Share"] }, 5).groups).toEqual([
    { groupId, protocolType: "share", groupState: "Stable", groupType: "share" },
  ]);
  const { groups } = cluster.broker(group.coordinator());
  expect([...groups.ids()]).toEqual([]);
  expect(groups.describe(groupId)).toBeNull();
});

test("B47 requests get UNSUPPORTED_VERSION while share.version is 0", () => {
  const featureUpdates = [newFeatureUpdate({ feature: "share.version", maxVersionLevel: 0, upgradeType: 2 })];
  expect(call("UpdateFeatures", newUpdateFeaturesRequest({ featureUpdates }), 2).errorCode).toBe(0);
  cluster.pass(100);
  const codes = [
    heartbeat(0).errorCode,
    call("ShareGroupDescribe", { groupIds: [groupId], includeAuthorizedOperations: false }, 1).groups[0]!.errorCode,
    described().errorCode,
    alter(0).errorCode,
    call("DeleteShareGroupOffsets", { groupId, topics: [] }, 0).errorCode,
  ];
  expect(codes.map(errorName)).toEqual(Array(5).fill("UNSUPPORTED_VERSION"));
});

test("B47 KAFKA-20183 a share partition's coordinator is its group's, also with colons in the group id", () => {
  const find = (key: string, version: number) =>
    call("FindCoordinator", newFindCoordinatorRequest({ keyType: 2, coordinatorKeys: [key] }), version)
      .coordinators[0]!;
  const key = `${groupId}:${topicId}:2`;
  expect(find(key, 6)).toMatchObject({ key, errorCode: 0, nodeId: group.coordinator() });
  expect(errorName(find(key, 5).errorCode)).toBe("INVALID_REQUEST");
  expect(errorName(find(groupId, 6).errorCode)).toBe("INVALID_REQUEST");
});

test("B47 the lag comes from each partition's leader, without the complete offsets", () => {
  const records = buildBatch(Array.from({ length: 10 }, () => ({ key: null, value: null, timestampMs: 1 })));
  for (const index of [0, 1]) {
    const topicData = [{ name: "jobs", topicId, partitionData: [{ index, records: records.slice() }] }];
    call("Produce", { transactionalId: null, acks: -1, timeoutMs: 5_000, topicData }, 9, leaderOf(index));
  }
  alter(2);
  const state = read();
  expect(write({ ...state, sequence: state.sequence + 1, ranges: [range(5, { lastOffset: 7 })] })).toBe("NONE");
  expect(described().topics[0]!.partitions.map(({ lag }) => lag)).toEqual([5, 8, 0]);
});

test("B48 an unresponsive leader delays a reset only briefly, and fails only its own partitions' lag", () => {
  const at = group.coordinator();
  const partition = [0, 1, 2].find((index) => leaderOf(index) !== at && leaderOf(index) !== cluster.controllerId)!;
  const leader = leaderOf(partition);
  alter(0);
  const submit = cluster.broker(leader).submit.bind(cluster.broker(leader));
  const ignored: number[] = [];
  cluster.broker(leader).submit = (request, from, reply) => {
    if (request.apiKey === ApiKey.DeleteShareGroupState || request.apiKey === ApiKey.ListOffsets)
      ignored.push(request.apiKey);
    else submit(request, from, reply);
  };
  expect(alter(0).errorCode).toBe(0);
  const errors = described().topics[0]!.partitions.map(({ errorCode }) => errorName(errorCode));
  expect(errors).toEqual([0, 1, 2].map((index) => (index === partition ? "LEADER_NOT_AVAILABLE" : "NONE")));
  expect(call("DeleteShareGroupOffsets", { groupId, topics: [{ topicName: "jobs" }] }, 0).errorCode).toBe(0);
  alter(0);
  expect(call("DeleteGroups", { groupsNames: [groupId] }, 2).results[0]!.errorCode).toBe(0);
  expect(ignored).toEqual([86, 2, 86, 86, 86]);
});

test("GC111 SH54 a queue needs its configs, and creating it again changes nothing, even if it has members", () => {
  const create = [jsonTag(QUEUE_TAG, { type: "create" })];
  expect(errorName(alter(3, create).errorCode)).toBe("UNKNOWN_TOPIC_OR_PARTITION");
  new AdminClient(cluster, group.coordinator()).set(GROUP_RESOURCE, groupId, {
    "share.isolation.level": "read_committed",
  });
  cluster.pass(20);
  expect(alter(3, create).responses).toHaveLength(1);
  heartbeat(0);
  expect(alter(0, create)).toMatchObject({ errorCode: 0, responses: [] });
  expect(startOffsets()).toEqual([3, 3, 3]);
});

test("GC112 KAFKA-19695 new partitions get state, and a deleted topic's state is deleted", () => {
  alter(0);
  const topics = [{ name: "jobs", count: 4, assignments: null }];
  call("CreatePartitions", newCreatePartitionsRequest({ topics, timeoutMs: 5_000 }), 3);
  cluster.pass(100);
  expect(startOffsets()).toEqual([0, 0, 0, 0]);
  call("DeleteTopics", newDeleteTopicsRequest({ topicNames: ["jobs"], timeoutMs: 5_000 }), 5);
  createTopic(cluster, "jobs");
  cluster.pass(100);
  expect(described().topics).toEqual([]);
});

test("B44 GC123 members and state survive a rewrite of the log and a coordinator change", () => {
  alter(0);
  const { memberEpoch } = heartbeat(0);
  const before = group.coordinator();
  const delayed = Array.from({ length: 60_000 }, (_, at) =>
    range(at, { state: "available", deliveryCount: 1, availableAtMs: 1_800_000_000_000 + at }),
  );
  const open = [range(59_998, { state: "archiving", deliveryCount: 5, reason: "échec 💥" }), delayed.at(-1)!];
  const totals = { accepted: 59_998, failed: 1, lost: 0 };
  const { stateEpoch, sequence } = read();
  const update = { stateEpoch, totals, sequence: sequence + 1, startOffset: 0, ranges: delayed };
  expect(write(update)).toBe("NONE");
  const last = { ...update, sequence: sequence + 2, startOffset: 59_998, ranges: [open[0]!] };
  expect(write(last)).toBe("NONE");
  const logs = [...cluster.nodes.get(before)!.store.logs.values()];
  const log = logs.find(
    ({ descriptor }) =>
      descriptor.topicName === "__consumer_offsets" && descriptor.partition === groupPartition(groupId, 2),
  )!;
  cluster.until(() => log.logEndOffset - log.logStartOffset < 20, "the log to be rewritten");
  cluster.pass(1_000);
  cluster.kill(before);
  expect(write(last)).toBe("NONE");
  expect(read()).toEqual({ ...last, sequence: last.sequence + 1, ranges: open });
  expect(heartbeat(memberEpoch)).toMatchObject({ errorCode: 0, memberEpoch, assignment: null });
});
