import { ZERO_UUID, type NodeId, type Uuid } from "@vitrine/core";
import {
  ApiKey,
  apiName,
  CLIENT_ADVERTISED,
  newHeartbeatRequest,
  newJoinGroupRequest,
  newLeaveGroupRequest,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition as newCommit,
  newOffsetDeleteRequest,
  newOffsetFetchRequest,
  newSyncGroupRequest,
  type LeaveGroupResponse,
  type OffsetCommitResponse,
  type OffsetDeleteResponse,
  type OffsetFetchResponse,
  type SyncGroupResponse,
} from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test } from "vitest";
import { createTopic, errorName, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";

let cluster: SmallCluster;
let group: GroupClient;
beforeEach(() => {
  cluster = new SmallCluster();
  group = new GroupClient(cluster, "my-group");
});

const NODES: readonly NodeId[] = [1, 2, 3];

describe("request versions", () => {
  test("streams groups are not advertised", () => {
    expect([apiName(88), CLIENT_ADVERTISED.has(88)]).toEqual(["StreamsGroupHeartbeat", false]);
  });

  test("JoinGroup before v7 returns no null protocol name, and LeaveGroup before v3 has one member", () => {
    const at = group.coordinator();
    expect(group.await(group.join("?", {}, at, 5))).toMatchObject({ errorCode: 25, protocolName: "" });
    const { memberId } = group.alone();
    const leave = (id: string) =>
      cluster.call<LeaveGroupResponse>(
        at,
        ApiKey.LeaveGroup,
        newLeaveGroupRequest({ groupId: "my-group", memberId: id }),
        1,
      ) as LeaveGroupResponse;
    expect(leave("?")).toMatchObject({ errorCode: 25, members: [] });
    expect(leave(memberId)).toMatchObject({ errorCode: 0, members: [] });
  });

  test("SyncGroup version 5 must name the protocol", () => {
    const at = group.coordinator();
    const request = newSyncGroupRequest({ groupId: "my-group", memberId: "m", generationId: 1 });
    expect(cluster.call<SyncGroupResponse>(at, ApiKey.SyncGroup, request, 5)).toMatchObject({ errorCode: 23 });
    expect(cluster.call<SyncGroupResponse>(at, ApiKey.SyncGroup, request, 4)).toMatchObject({ errorCode: 25 });
  });

  test("an empty group id is INVALID_GROUP_ID, at any broker", () => {
    group.coordinator();
    for (const id of NODES) {
      const heartbeat = newHeartbeatRequest({ groupId: "", memberId: "m", generationId: 1 });
      expect(cluster.call(id, ApiKey.Heartbeat, heartbeat, 4)).toMatchObject({ errorCode: 24 });
      expect(cluster.call(id, ApiKey.JoinGroup, newJoinGroupRequest({ groupId: "" }), 9)).toMatchObject({
        errorCode: 24,
      });
    }
  });

  test("OffsetCommit and OffsetDelete report unknown partitions and process the rest", () => {
    createTopic(cluster, "t", 2);
    const at = group.coordinator();
    const partitions = [0, 7].map((partitionIndex) => newCommit({ partitionIndex, committedOffset: 3 }));
    const topics = ["?", "t"].map((name) => ({ name, topicId: ZERO_UUID, partitions }));
    const request = newOffsetCommitRequest({ groupId: "my-group", topics });
    const reply = cluster.call<OffsetCommitResponse>(at, ApiKey.OffsetCommit, request, 8) as OffsetCommitResponse;
    const codes = (response: { topics: readonly { name: string; partitions: readonly { errorCode: number }[] }[] }) =>
      response.topics.map(({ name, partitions: all }) => [name, ...all.map(({ errorCode }) => errorCode)]);
    expect(codes(reply)).toEqual([
      ["?", 3, 3],
      ["t", 0, 3],
    ]);
    const { id } = cluster.broker(at).image.topicsByName.get("t")!;
    const byId = ["BBBBBBBBBBBBBBBBBBBBBB" as Uuid, id, ZERO_UUID].map((topicId) => ({
      name: "",
      topicId,
      partitions,
    }));
    const newer = newOffsetCommitRequest({ groupId: "my-group", topics: byId });
    const response = cluster.call<OffsetCommitResponse>(at, ApiKey.OffsetCommit, newer, 10) as OffsetCommitResponse;
    expect(response.topics.map((topic) => topic.partitions.map(({ errorCode }) => errorName(errorCode)))).toEqual([
      ["UNKNOWN_TOPIC_ID", "UNKNOWN_TOPIC_ID"],
      ["NONE", "UNKNOWN_TOPIC_OR_PARTITION"],
      ["UNKNOWN_TOPIC_ID", "UNKNOWN_TOPIC_ID"],
    ]);
    const requested = ["?", "t"].map((name) => ({ name, partitions: [{ partitionIndex: 0 }, { partitionIndex: 7 }] }));
    const remove = newOffsetDeleteRequest({ groupId: "my-group", topics: requested });
    const removed = cluster.call<OffsetDeleteResponse>(at, ApiKey.OffsetDelete, remove, 0) as OffsetDeleteResponse;
    expect(codes(removed)).toEqual([
      ["?", 3, 3],
      ["t", 0, 3],
    ]);
  });

  test("OffsetFetch supports one group before v8, null for all topics, several groups, and topic ids from peers", () => {
    createTopic(cluster, "t");
    group.commit("t", 5);
    const at = group.coordinator();
    const send = (
      body: Parameters<typeof newOffsetFetchRequest>[0],
      version: number,
      listener: "client" | "peer" = "client",
    ) =>
      cluster.call<OffsetFetchResponse>(
        at,
        ApiKey.OffsetFetch,
        newOffsetFetchRequest(body),
        version,
        listener,
      ) as OffsetFetchResponse;
    const five = { partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: -1, metadata: "", errorCode: 0 };
    const groupId = "my-group";
    expect(send({ groupId, topics: [{ name: "t", partitionIndexes: [0] }] }, 5).topics).toEqual([
      { name: "t", partitions: [five] },
    ]);
    expect(send({ groupId, topics: null }, 2).topics).toEqual([{ name: "t", partitions: [five] }]);
    const everything = { groupId, memberId: null, memberEpoch: -1, topics: null };
    const other = NODES.find((id) => id !== at)!;
    const foreign = Array.from({ length: 50 }, (_, i) => `g${i}`).find(
      (id) => cluster.broker(other).groups && new GroupClient(cluster, id).coordinator() === other,
    )!;
    const both = send({ groups: [everything, { ...everything, groupId: foreign }] }, 9).groups;
    expect(both.map(({ errorCode }) => errorName(errorCode))).toEqual(["NONE", "NOT_COORDINATOR"]);
    expect(both[0]!.topics).toEqual([{ name: "t", topicId: ZERO_UUID, partitions: [five] }]);
    const topicId = cluster.broker(at).image.topicsByName.get("t")!.id;
    const unknown = "BBBBBBBBBBBBBBBBBBBBBB" as typeof topicId;
    const byId = {
      ...everything,
      topics: [topicId, unknown].map((id) => ({ name: "", topicId: id, partitionIndexes: [0] })),
    };
    const named = send({ groups: [everything, byId] }, 10, "peer").groups;
    expect(named[0]!.topics).toMatchObject([{ topicId, partitions: [five] }]);
    expect(named[1]!.topics.map(({ partitions }) => errorName(partitions[0]!.errorCode))).toEqual([
      "NONE",
      "UNKNOWN_TOPIC_ID",
    ]);
    expect(
      send({ groupId: foreign, topics: [{ name: "t", partitionIndexes: [0] }] }, 1).topics[0]!.partitions[0],
    ).toMatchObject({ errorCode: 16, committedOffset: -1 });
  });
});
