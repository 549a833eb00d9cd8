/**
 * Requests that name several groups, topics or members. Each row of a response must be that of its own group and
 * partition, as the test has committed or joined it. The errors are those of Kafka.
 */
import { compareText, errorCode, ZERO_UUID } from "@vitrine/core";
import * as kafka from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { GroupClient } from "../../test/group-client.ts";
import { TOPICS, UNKNOWN, UnevenCluster } from "../../test/uneven-cluster.ts";

const { ApiKey } = kafka;
const NOT_COORDINATOR = errorCode("NOT_COORDINATOR");
const NOT_FOUND = errorCode("GROUP_ID_NOT_FOUND");
/** READ (3), DELETE (6), DESCRIBE (8), DESCRIBE_CONFIGS (10) and ALTER_CONFIGS (11). */
const ALL_OPERATIONS = 0b1101_0100_1000;
const REQUESTED = [
  { name: "users", indexes: [1, 7, 0] },
  { name: "missing", indexes: [0] },
  { name: "orders", indexes: [2, 0] },
];

const errorOf = (name: string, index: number) => (TOPICS.get(name)?.[index] ? 0 : UNKNOWN);
const ERRORS = REQUESTED.map(({ name, indexes }) => ({
  name,
  partitions: indexes.map((partitionIndex) => ({ partitionIndex, errorCode: errorOf(name, partitionIndex) })),
}));

function start() {
  const cluster = new UnevenCluster();
  const { coordinator, own, foreign } = cluster.keys(0);
  const call = <Key extends kafka.ApiKeyNumber>(key: Key, version: number, body: kafka.RequestOf<Key>) =>
    cluster.client.call(coordinator, key, version, body);
  return { cluster, coordinator, own, foreign, call };
}

test("offsets are committed, fetched and deleted by group, topic and partition", () => {
  const { cluster, call, own, foreign } = start();
  const [first, second, unused] = own;
  const commitOf = (groupId: string, name: string, index: number) => ({
    offset: 100 * own.indexOf(groupId) + 10 * name.length + index,
    metadata: `${groupId} ${name} ${index}`,
  });
  for (const groupId of [first, second]) {
    const topics = REQUESTED.map(({ name, indexes }) => ({
      name,
      topicId: ZERO_UUID,
      partitions: indexes.map((partitionIndex) => {
        const { offset, metadata } = commitOf(groupId, name, partitionIndex);
        return { partitionIndex, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: metadata };
      }),
    }));
    expect(call(ApiKey.OffsetCommit, 9, kafka.newOffsetCommitRequest({ groupId, topics })).topics).toMatchObject(
      ERRORS,
    );
  }
  const toDelete = [
    { name: "orders", partitions: [{ partitionIndex: 9 }, { partitionIndex: 2 }] },
    { name: "users", partitions: [{ partitionIndex: 0 }] },
  ];
  expect(call(ApiKey.OffsetDelete, 0, { groupId: second, topics: toDelete }).topics).toEqual([
    {
      name: "orders",
      partitions: [
        { partitionIndex: 9, errorCode: UNKNOWN },
        { partitionIndex: 2, errorCode: 0 },
      ],
    },
    { name: "users", partitions: [{ partitionIndex: 0, errorCode: 0 }] },
  ]);

  const offsetsOf = (groupId: string, stored: Record<string, number[]>) =>
    Object.entries(stored).flatMap(([name, indexes]) =>
      indexes.map((index) => [name, index, ...Object.values(commitOf(groupId, name, index))]),
    );
  type Fetched = Pick<kafka.OffsetFetchResponse, "topics">;
  const rowsOf = ({ topics }: Fetched) =>
    topics
      .flatMap(({ name, partitions }) =>
        partitions.map((row) => [name, row.partitionIndex, row.committedOffset, row.metadata]),
      )
      .toSorted((a, b) => compareText(a.join(), b.join()));
  const requested = (groupId: string, topics: kafka.OffsetFetchRequestOffsetFetchRequestGroup["topics"] = null) =>
    kafka.newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics });
  const { groups } = call(
    ApiKey.OffsetFetch,
    9,
    kafka.newOffsetFetchRequest({ groups: [second, foreign, first].map((groupId) => requested(groupId)) }),
  );
  expect(groups.map((group) => [group.groupId, group.errorCode, rowsOf(group)])).toEqual([
    [second, 0, offsetsOf(second, { orders: [0], users: [1] })],
    [foreign, NOT_COORDINATOR, []],
    [first, 0, offsetsOf(first, { orders: [0, 2], users: [0, 1] })],
  ]);
  const topics = [
    { name: "users", partitionIndexes: [1] },
    { name: "orders", partitionIndexes: [1, 2] },
  ];
  expect(rowsOf(call(ApiKey.OffsetFetch, 7, kafka.newOffsetFetchRequest({ groupId: first, topics })))).toEqual([
    ["orders", 1, -1, ""],
    ...offsetsOf(first, { orders: [2], users: [1] }),
  ]);

  expect(call(ApiKey.DeleteGroups, 2, { groupsNames: [unused, second, foreign, second] }).results).toEqual([
    { groupId: unused, errorCode: NOT_FOUND },
    { groupId: second, errorCode: 0 },
    { groupId: foreign, errorCode: NOT_COORDINATOR },
  ]);
  expect(call(ApiKey.ListGroups, 5, kafka.newListGroupsRequest()).groups).toMatchObject([{ groupId: first }]);
  expect(cluster.audited("delete-groups")).toEqual([`${second}, group: empty > null`]);
});

test("classic, consumer and share groups are each listed and described by their own requests", () => {
  const { cluster, coordinator, call, own, foreign } = start();
  const [classic, consumer, share] = own;
  const member = new GroupClient(cluster, classic).alone();
  const joined = call(
    ApiKey.ConsumerGroupHeartbeat,
    1,
    kafka.newConsumerGroupHeartbeatRequest({
      groupId: consumer,
      memberId: "ann",
      rebalanceTimeoutMs: 30_000,
      subscribedTopicNames: ["users"],
      topicPartitions: [],
    }),
  );
  expect(joined.assignment).toEqual({ topicPartitions: [{ topicId: cluster.topicId("users"), partitions: [0, 1] }] });
  const heartbeat = { groupId: share, memberId: "bob", subscribedTopicNames: ["orders"] };
  expect(call(ApiKey.ShareGroupHeartbeat, 1, kafka.newShareGroupHeartbeatRequest(heartbeat)).errorCode).toBe(0);

  const listed = (filter: Partial<kafka.ListGroupsRequest>) =>
    Object.fromEntries(
      call(ApiKey.ListGroups, 5, kafka.newListGroupsRequest(filter)).groups.map((row) => [row.groupId, row.groupType]),
    );
  expect(listed({ statesFilter: ["Stable"] })).toEqual({
    [classic]: "classic",
    [consumer]: "consumer",
    [share]: "share",
  });
  expect(listed({ typesFilter: ["share", "classic"] })).toEqual({ [classic]: "classic", [share]: "share" });
  expect(listed({ statesFilter: ["Empty"] })).toEqual({});

  const groupIds = [foreign, ...own];
  const expected = (found: string, memberId: string) =>
    groupIds.map((groupId) =>
      groupId === found
        ? { groupId, errorCode: 0, authorizedOperations: ALL_OPERATIONS, members: [{ memberId, clientId: "test" }] }
        : { groupId, errorCode: groupId === foreign ? NOT_COORDINATOR : NOT_FOUND, authorizedOperations: -(2 ** 31) },
    );
  const request = { groupIds, groups: groupIds, includeAuthorizedOperations: true };
  expect(call(ApiKey.DescribeGroups, 6, request).groups).toMatchObject(expected(classic, member.memberId));
  expect(call(ApiKey.ConsumerGroupDescribe, 1, request).groups).toMatchObject(expected(consumer, "ann"));
  expect(call(ApiKey.ShareGroupDescribe, 1, request).groups).toMatchObject(expected(share, "bob"));

  const client = new GroupClient(cluster, classic);
  const elsewhere = (coordinator % 3) + 1;
  expect(client.heartbeat(member.memberId, member.generation)).toBe("NONE");
  expect(client.heartbeat(member.memberId, member.generation + 1)).toBe("ILLEGAL_GENERATION");
  expect(client.heartbeat(member.memberId, member.generation, elsewhere)).toBe("NOT_COORDINATOR");
  expect(client.await(client.join("carl", {}, elsewhere, 6))).toMatchObject({
    errorCode: NOT_COORDINATOR,
    memberId: "carl",
    protocolName: "",
  });
  const sync = kafka.newSyncGroupRequest({ groupId: classic, generationId: member.generation, ...member });
  expect(call(ApiKey.SyncGroup, 4, sync).assignment).toEqual(new TextEncoder().encode("everything"));
  expect(call(ApiKey.SyncGroup, 5, { ...sync, protocolType: "consumer" }).errorCode).toBe(
    errorCode("INCONSISTENT_GROUP_PROTOCOL"),
  );
  const leave = kafka.newLeaveGroupRequest({ groupId: classic, memberId: "carl" });
  expect(call(ApiKey.LeaveGroup, 2, leave).errorCode).toBe(errorCode("UNKNOWN_MEMBER_ID"));
  const members = ["carl", member.memberId].map((memberId) => ({ memberId, groupInstanceId: null, reason: null }));
  expect(call(ApiKey.LeaveGroup, 5, { ...leave, members })).toMatchObject({
    errorCode: 0,
    members: [
      { memberId: "carl", errorCode: errorCode("UNKNOWN_MEMBER_ID") },
      { memberId: member.memberId, errorCode: 0 },
    ],
  });
  expect(listed({ statesFilter: ["Empty"] })).toEqual({ [classic]: "classic" });
});

test("a share group's start offsets are set, described with their lag, and deleted by topic", () => {
  const { cluster, call, own, foreign } = start();
  const [groupId, other] = own;
  const topics = REQUESTED.map(({ name, indexes }) => ({
    topicName: name,
    partitions: indexes.map((partitionIndex) => ({ partitionIndex, startOffset: partitionIndex + 1 })),
  }));
  expect(call(ApiKey.AlterShareGroupOffsets, 0, { groupId, topics }).responses).toMatchObject(
    ERRORS.map(({ name, partitions }) => ({ topicName: name, partitions })),
  );
  call(ApiKey.AlterShareGroupOffsets, 0, { groupId: other, topics: topics.slice(0, 1) });
  const described = (version: number) =>
    call(ApiKey.DescribeShareGroupOffsets, version, {
      groups: [other, foreign, groupId].map((id) => ({ groupId: id, topics: null })),
    }).groups.map(
      (group) =>
        group.errorCode ||
        group.topics
          .flatMap(({ topicName, partitions }) =>
            partitions.map((row) => `${topicName}-${row.partitionIndex} from ${row.startOffset}, lag ${row.lag}`),
          )
          .toSorted(),
    );
  const users = ["users-0 from 1, lag 3", "users-1 from 2, lag 4"];
  const orders = ["orders-0 from 1, lag 2", "orders-1 from -1, lag -1", "orders-2 from 3, lag 5"];
  expect(described(1)).toEqual([users, NOT_COORDINATOR, [...orders, ...users]]);
  expect(described(0)[0]).toEqual(["users-0 from 1, lag -1", "users-1 from 2, lag -1"]);
  const names = [{ topicName: "missing" }, { topicName: "users" }];
  expect(call(ApiKey.DeleteShareGroupOffsets, 0, { groupId, topics: names }).responses).toMatchObject([
    { topicName: "missing", errorCode: UNKNOWN },
    { topicName: "users", errorCode: 0 },
  ]);
  expect(described(1)).toEqual([users, NOT_COORDINATOR, orders]);
  expect(cluster.audited("alter-group-offsets").filter((text) => text.startsWith(`${groupId},`))).toEqual(
    [
      "start offset of users-1: null > 2",
      "start offset of users-0: null > 1",
      "start offset of orders-2: null > 3",
      "start offset of orders-0: null > 1",
      "start offsets of users: stored > null",
    ].map((text) => `${groupId}, ${text}`),
  );
});

test("each key's coordinator leads the partition that Java's hash code selects", () => {
  const cluster = new UnevenCluster();
  const keys = ["a", "b", "c", "d", "e", "f"];
  for (const [keyType, topic] of ["__consumer_offsets", "__transaction_state", "__consumer_offsets"].entries()) {
    const suffix = keyType === 2 ? `:${cluster.topicId("users")}:1` : "";
    const request = kafka.newFindCoordinatorRequest({ keyType, coordinatorKeys: keys.map((key) => key + suffix) });
    expect(cluster.client.call(2, ApiKey.FindCoordinator, 6, request).coordinators).toMatchObject(
      keys.map((key) => {
        // The hash code of one character is its code.
        const nodeId = cluster
          .broker(2)
          .image.topicsByName.get(topic)!
          .partitions.get(key.charCodeAt(0) % 6)!.leader;
        return { key: key + suffix, errorCode: 0, nodeId, port: 9090 + nodeId };
      }),
    );
  }
});
