import { ZERO_UUID, type NodeId } from "@vitrine/core";
import { groupPartition } from "@vitrine/coordinators/group";
import {
  ApiKey,
  newDeleteGroupsRequest,
  newDeleteTopicsRequest,
  newDescribeGroupsRequest,
  newFindCoordinatorRequest,
  newListGroupsRequest,
  newOffsetDeleteRequest,
  type DescribeGroupsResponse,
  type FindCoordinatorResponse,
  type ListGroupsResponse,
} from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test } from "vitest";
import { createTopic, errorName, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

let cluster: SmallCluster;
let group: GroupClient;
beforeEach(() => {
  cluster = new SmallCluster();
  group = new GroupClient(cluster, "my-group");
});

const NODES: readonly NodeId[] = [1, 2, 3];

describe("B40 the coordinator", () => {
  test("B40 FindCoordinator creates __consumer_offsets and returns the leader of the group's partition", () => {
    const request = newFindCoordinatorRequest({ keyType: 0, coordinatorKeys: ["my-group"] });
    const reply = cluster.call<FindCoordinatorResponse>(2, ApiKey.FindCoordinator, request, 4);
    const topic = cluster.broker(2).image.topicsByName.get("__consumer_offsets")!;
    expect(topic.partitions.size).toBe(50);
    expect(groupPartition("my-group", 50)).toBe(12);
    const { leader, replicas } = topic.partitions.get(12)!;
    expect((reply as FindCoordinatorResponse).coordinators).toEqual([
      { key: "my-group", nodeId: leader, host: "node", port: 9090 + leader, errorCode: 0, errorMessage: "" },
    ]);
    expect(replicas).toHaveLength(3);
    expect(Object.fromEntries(cluster.broker(2).image.configs.get("topic:__consumer_offsets")!)).toEqual({
      "cleanup.policy": "compact",
      "compression.type": "producer",
      "segment.bytes": "104857600",
    });
  });

  test("FindCoordinator takes one key before v4, and rejects unsupported key types", () => {
    const send = (key: string, keyType: number, version: number) =>
      cluster.call<FindCoordinatorResponse>(
        1,
        ApiKey.FindCoordinator,
        newFindCoordinatorRequest({ key, keyType }),
        version,
      );
    group.coordinator();
    expect(send("my-group", 0, 2)).toMatchObject({
      errorCode: 0,
      errorMessage: null,
      nodeId: group.coordinator(),
      host: "node",
    });
    expect(send("tx", 1, 2)).toMatchObject({ errorCode: 0, host: "node" });
    expect(errorName((send("g:t:0", 2, 3) as FindCoordinatorResponse).errorCode)).toBe("INVALID_REQUEST");
  });

  test("a starting cluster waits for enough brokers, so that the topic does not get too few replicas", () => {
    cluster = new SmallCluster({ "offsets.topic.replication.factor": "2", "offsets.topic.num.partitions": "4" });
    new GroupClient(cluster, "g").coordinator();
    const topic = cluster.broker(1).image.topicsByName.get("__consumer_offsets")!;
    expect([...topic.partitions.values()].map(({ replicas }) => replicas.length)).toEqual([2, 2, 2, 2]);
  });

  test("other brokers return NOT_COORDINATOR for every group request", () => {
    createTopic(cluster, "t");
    const coordinator = group.coordinator();
    const other = NODES.find((id) => id !== coordinator)!;
    const groupId = "my-group";
    const error = (reply: unknown) => errorName((reply as { errorCode: number }).errorCode);
    expect(group.heartbeat("m", 1, other)).toBe("NOT_COORDINATOR");
    expect(error(group.await(group.join("", {}, other)))).toBe("NOT_COORDINATOR");
    expect(error(group.await(group.sync("m", 1, {}, other)))).toBe("NOT_COORDINATOR");
    expect(group.leave("m", other)).toBe("NOT_COORDINATOR");
    expect(group.commit("t", 1, undefined, other)).toBe("NOT_COORDINATOR");
    expect(group.fetch("t", false, other).error).toBe("NOT_COORDINATOR");
    const described = cluster.call<DescribeGroupsResponse>(
      other,
      ApiKey.DescribeGroups,
      newDescribeGroupsRequest({ groups: [groupId] }),
      5,
    );
    expect(error((described as DescribeGroupsResponse).groups[0])).toBe("NOT_COORDINATOR");
    const deleted = cluster.call<{ results: unknown[] }>(
      other,
      ApiKey.DeleteGroups,
      newDeleteGroupsRequest({ groupsNames: [groupId] }),
      2,
    );
    expect(error((deleted as { results: unknown[] }).results[0])).toBe("NOT_COORDINATOR");
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0 }] }];
    expect(error(cluster.call(other, ApiKey.OffsetDelete, newOffsetDeleteRequest({ groupId, topics }), 0))).toBe(
      "NOT_COORDINATOR",
    );
  });
});

describe("a group", () => {
  test("GC10 GC12 forms after group.initial.rebalance.delay.ms, and rejects a session timeout of one second", () => {
    const short = group.await(group.join("", { sessionTimeoutMs: 1_000 }));
    expect(errorName(short.errorCode)).toBe("INVALID_SESSION_TIMEOUT");
    const { memberId } = group.await(group.join(""));
    const beganMs = cluster.nowMs;
    expect(group.await(group.join(memberId)).errorCode).toBe(0);
    expect(cluster.nowMs - beganMs).toBeGreaterThanOrEqual(3_000);
    expect(cluster.nowMs - beganMs).toBeLessThan(3_100);
  });

  test("commits, and its offsets are read back", () => {
    createTopic(cluster, "t");
    const { memberId, generation } = group.alone();
    expect(generation).toBe(1);
    expect(group.heartbeat(memberId, generation)).toBe("NONE");
    expect(group.commit("t", 42, { memberId, generation }, undefined, "note")).toBe("NONE");
    expect(group.fetch("t")).toEqual({ offset: 42, error: "NONE", metadata: "note" });
    expect(group.fetch("t", true)).toEqual({ offset: 42, error: "NONE", metadata: "note" });
  });

  test("GC31 a member whose session has expired cannot commit", () => {
    createTopic(cluster, "t");
    const { memberId, generation } = group.alone();
    expect(group.commit("t", 1, { memberId, generation: generation - 1 })).toBe("ILLEGAL_GENERATION");
    cluster.pass(10_100);
    expect(group.commit("t", 2, { memberId, generation })).toBe("UNKNOWN_MEMBER_ID");
    expect(group.fetch("t").offset).toBe(-1);
  });

  test("GC42 4,097 characters of metadata are too many", () => {
    createTopic(cluster, "t");
    expect(group.commit("t", 1, undefined, undefined, "x".repeat(4_097))).toBe("OFFSET_METADATA_TOO_LARGE");
    expect(group.commit("t", 1, undefined, undefined, "x".repeat(4_096))).toBe("NONE");
  });

  test("is listed, described, emptied and deleted, and loses the offsets of a deleted topic", () => {
    createTopic(cluster, "t");
    createTopic(cluster, "u");
    const { memberId, generation } = group.alone();
    const at = group.coordinator();
    group.commit("t", 1, { memberId, generation });
    group.commit("u", 2, { memberId, generation });
    const list = (statesFilter: string[]) =>
      (
        cluster.call<ListGroupsResponse>(
          at,
          ApiKey.ListGroups,
          newListGroupsRequest({ statesFilter }),
          5,
        ) as ListGroupsResponse
      ).groups;
    expect(list([])).toEqual([
      { groupId: "my-group", protocolType: "consumer", groupState: "Stable", groupType: "classic" },
    ]);
    expect(list(["Empty"])).toEqual([]);
    const describe_ = (version: number, includeAuthorizedOperations = false) =>
      (
        cluster.call<DescribeGroupsResponse>(
          at,
          ApiKey.DescribeGroups,
          newDescribeGroupsRequest({ groups: ["my-group"], includeAuthorizedOperations }),
          version,
        ) as DescribeGroupsResponse
      ).groups[0]!;
    expect(describe_(5)).toMatchObject({
      groupState: "Stable",
      protocolData: "range",
      members: [{ memberId, clientId: "test", clientHost: "/test" }],
    });
    // READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS
    expect(describe_(5, true).authorizedOperations).toBe(0b1101_0100_1000);
    const remove = () => {
      const reply = cluster.call<{ results: { errorCode: number }[] }>(
        at,
        ApiKey.DeleteGroups,
        newDeleteGroupsRequest({ groupsNames: ["my-group", "my-group"] }),
        2,
      );
      const { results } = reply as { results: { errorCode: number }[] };
      expect(results).toHaveLength(1);
      return errorName(results[0]!.errorCode);
    };
    expect(remove()).toBe("NON_EMPTY_GROUP");
    expect(group.leave(memberId)).toBe("NONE");
    cluster.call(
      1,
      ApiKey.DeleteTopics,
      newDeleteTopicsRequest({ topics: [{ name: "t", topicId: ZERO_UUID }], timeoutMs: 5_000 }),
      6,
    );
    cluster.until(() => group.fetch("t").offset === -1, "the offset of the deleted topic to go");
    expect(group.fetch("u").offset).toBe(2);
    expect(remove()).toBe("NONE");
    expect(describe_(6)).toMatchObject({ groupState: "Dead", errorCode: 69 });
    expect(group.fetch("u").offset).toBe(-1);
    expect(remove()).toBe("GROUP_ID_NOT_FOUND");
  });
});

describe("delivery", () => {
  /**
   * A consumer fetches two of four records, runs these steps and crashes. Returns the records that it and its successor
   * processed.
   */
  function workedOn(...steps: readonly ("work" | "commit")[]): string[] {
    const client = new TestClient(cluster);
    createTopic(cluster, "t");
    const values = ["a", "b", "c", "d"];
    const toRecord = (value: string) => ({
      key: null,
      value: new TextEncoder().encode(value),
      timestampMs: 1_700_000_000_000,
    });
    expect(client.produce("t", values.map(toRecord)).error).toBe("NONE");
    const first = group.alone();
    const done: string[] = [];
    for (const step of steps) {
      if (step === "work") done.push(...client.values("t").slice(0, 2));
      else expect(group.commit("t", 2, first)).toBe("NONE");
    }
    cluster.pass(10_100);
    expect(group.commit("t", 4, first), "it is dead to the group").toBe("UNKNOWN_MEMBER_ID");
    group.alone();
    return [...done, ...client.values("t", Math.max(0, group.fetch("t").offset))];
  }

  test("at most once: a crash between commit and processing loses records and duplicates none", () => {
    expect(workedOn("commit")).toEqual(["c", "d"]);
  });

  test("at least once: a crash between processing and commit duplicates records and loses none", () => {
    expect(workedOn("work")).toEqual(["a", "b", "a", "b", "c", "d"]);
    cluster = new SmallCluster();
    group = new GroupClient(cluster, "my-group");
    expect(workedOn("work", "commit")).toEqual(["a", "b", "c", "d"]);
  });

  test("GC41 a non-member can commit offsets only while the group is empty", () => {
    createTopic(cluster, "t");
    const { memberId } = group.alone();
    expect(group.commit("t", 1)).toBe("UNKNOWN_MEMBER_ID");
    expect(group.leave(memberId)).toBe("NONE");
    expect(group.commit("t", 1)).toBe("NONE");
    expect(group.fetch("t").offset).toBe(1);
  });
});

describe("the group observer", () => {
  test("reports changed groups, with committed offsets, coordinator epoch and events", () => {
    createTopic(cluster, "t");
    const at = group.coordinator();
    const { groups } = cluster.broker(at);
    const notices: string[] = [];
    groups.onEvent((event) => notices.push(event.type === "stateChanged" ? `${event.from} > ${event.to}` : event.type));
    groups.takeChanged();
    const { memberId, generation } = group.alone();
    expect([...groups.takeChanged()]).toEqual(["my-group"]);
    expect([...groups.takeChanged()]).toEqual([]);
    group.commit("t", 7, { memberId, generation });
    expect([...groups.takeChanged()]).toEqual(["my-group"]);
    expect(groups.describe("my-group")).toMatchObject({
      state: "Stable",
      generation: 1,
      leaderId: memberId,
      coordinatorPartition: 12,
      coordinatorEpoch: 0,
      members: [{ memberId, clientId: "test", protocols: ["range"] }],
      offsets: [{ topic: "t", partition: 0, offset: 7 }],
    });
    expect([...groups.ids()]).toEqual(["my-group"]);
    expect([...groups.loaded()]).toContainEqual({ partition: 12, epoch: 0 });
    expect(notices).toEqual([
      "memberJoined",
      "Empty > PreparingRebalance",
      "PreparingRebalance > CompletingRebalance",
      "CompletingRebalance > Stable",
    ]);
    const other = cluster.broker(NODES.find((id) => id !== at)!).groups;
    expect(other.describe("my-group")).toBeNull();
    cluster.broker(at).stop(60_000, () => {});
    cluster.until(() => groups.describe("my-group") === null, "the group to move away");
    expect([...groups.takeChanged()]).toEqual(["my-group"]);
    expect(notices.filter((notice) => notice === "unloaded").length).toBeGreaterThan(0);
  });
});
