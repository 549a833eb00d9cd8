import { ZERO_UUID, type Uuid } from "@vitrine/core";
import { newOffsetFetchRequestOffsetFetchRequestGroup as newRequestGroup } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import type { ReplyOf } from "../../src/group/coordinator-types.ts";
import { errorOf, subscription, TestGroup, WALL_MS } from "./test-group.ts";

const DAY_MS = 86_400_000;

describe("committing", () => {
  test("GC60 a commit is one record for each partition", () => {
    const { test: group, ids } = TestGroup.stable(1);
    const before = group.log.length;
    expect(group.commit(42, { memberId: ids[0]!, generation: 1 }, { metadata: "note" })).toBe("NONE");
    expect(group.log.slice(before)).toEqual([
      {
        type: "OffsetCommit",
        key: { group: "g", topic: "t", partition: 0 },
        version: 4,
        value: {
          offset: 42,
          leaderEpoch: 3,
          metadata: "note",
          commitTimestamp: WALL_MS + group.nowMs,
          expireTimestamp: -1,
          topicId: ZERO_UUID,
        },
      },
    ]);
    expect(group.fetch()).toBe(42);
  });

  test.each([
    ["the member in its generation", (id: string) => ({ memberId: id, generation: 1 }), "NONE"],
    ["another generation", (id: string) => ({ memberId: id, generation: 0 }), "ILLEGAL_GENERATION"],
    ["an unknown member", () => ({ memberId: "?", generation: 1 }), "UNKNOWN_MEMBER_ID"],
    ["a non-member while the group has members", () => ({}), "UNKNOWN_MEMBER_ID"],
    [
      "an unknown instance",
      (id: string) => ({ memberId: id, generation: 1, groupInstanceId: "i" }),
      "UNKNOWN_MEMBER_ID",
    ],
  ])("GC40 GC41 by %s", (_who, by, error) => {
    const { test: group, ids } = TestGroup.stable(1);
    expect(group.commit(5, by(ids[0]!))).toBe(error);
    expect(group.fetch()).toBe(error === "NONE" ? 5 : -1);
  });

  test("GC40 the previous generation can commit during the join phase, and no member can during the sync phase", () => {
    const { test: group, ids } = TestGroup.stable(2);
    group.join(ids[0]!);
    expect(group.commit(5, { memberId: ids[1]!, generation: 1 })).toBe("NONE");
    group.join(ids[1]!);
    expect(group.line).toBe("CompletingRebalance 2 (2)");
    expect(group.commit(6, { memberId: ids[1]!, generation: 2 })).toBe("REBALANCE_IN_PROGRESS");
    expect(group.fetch()).toBe(5);
  });

  test("GC41 a simple consumer's commit creates a group, but a commit with a generation needs an existing one", () => {
    const group = new TestGroup();
    expect(group.commit(1, { memberId: "m", generation: 3 })).toBe("GROUP_ID_NOT_FOUND");
    expect(group.commit(1, { memberId: "m", generation: 3 }, { apiVersion: 8 })).toBe("ILLEGAL_GENERATION");
    expect(group.line).toBe("none");
    expect(group.commit(1)).toBe("NONE");
    expect(group.line).toBe("Empty 0 (0)");
    expect(group.group.protocolType).toBe("");
  });

  test("GC42 metadata of 4,096 characters is stored, and 4,097 are rejected", () => {
    const group = new TestGroup();
    expect(group.commit(1, {}, { metadata: "x".repeat(4_097) })).toBe("OFFSET_METADATA_TOO_LARGE");
    expect(group.line).toBe("none");
    expect(group.commit(2, {}, { metadata: "x".repeat(4_096) })).toBe("NONE");
    expect(group.commit(3, {}, { metadata: "x".repeat(4_097) })).toBe("OFFSET_METADATA_TOO_LARGE");
    expect(group.fetch()).toBe(2);
  });

  test("GC43 GC44 an offset is acknowledged and visible only below the high watermark", () => {
    const group = new TestGroup();
    group.commit(1);
    group.commitsAtOnce = false;
    const token = group.sendCommit(2);
    expect(group.committed(token)).toBeNull();
    expect(group.fetch()).toBe(1);
    const stable = group.sendFetch("t", true);
    expect(group.fetched(stable)).toBeNull();
    expect(group.group.offsets.map(({ offset }) => offset)).toEqual([1]);
    group.commitAll();
    expect(group.committed(token)).toBe("NONE");
    expect(group.fetched(stable)).toBe(2);
    expect(group.fetch()).toBe(2);
  });

  test("GC43 a commit fails after offsets.commit.timeout.ms, but may still take effect", () => {
    const group = new TestGroup();
    group.commitsAtOnce = false;
    const token = group.sendCommit(2);
    const stable = group.sendFetch("t", true);
    group.pass(5_000);
    expect(group.committed(token)).toBe("COORDINATOR_NOT_AVAILABLE");
    expect(group.responseTo<ReplyOf<"fetchOffsets">>(stable)).toMatchObject({ errorCode: 16 });
    expect(group.line).toBe("none");
    group.commitAll();
    expect(group.fetch()).toBe(2);
    expect(group.line).toBe("Empty 0 (0)");
  });

  test("GC43 an unwritable partition rejects the commit and leaves no state", () => {
    const group = new TestGroup();
    group.writeError = "NOT_ENOUGH_REPLICAS";
    expect(group.commit(2)).toBe("COORDINATOR_NOT_AVAILABLE");
    expect(errorOf(group.joined(group.join(""))!)).toBe("MEMBER_ID_REQUIRED");
    expect(group.line).toBe("none");
  });

  test("GC31 a commit extends the session", () => {
    const { test: group, ids } = TestGroup.stable(1);
    for (let i = 0; i < 4; i++) {
      group.pass(9_000);
      expect(group.commit(i, { memberId: ids[0]!, generation: 1 })).toBe("NONE");
    }
    expect(group.line).toBe("Stable 1 (1)");
  });
});

describe("reading", () => {
  const all = (group: TestGroup) =>
    group.call<"fetchOffsets">({
      type: "fetchOffsets",
      group: newRequestGroup({ groupId: "g", topics: null }),
      requireStable: false,
    });

  test("GC44 a missing offset is -1 without an error, and all topics can be fetched at once", () => {
    const group = new TestGroup();
    expect(group.fetch()).toBe(-1);
    expect(all(group)).toMatchObject({ errorCode: 0, topics: [] });
    group.commit(5, {}, { topic: "a" });
    group.commit(6, {}, { topic: "b" });
    expect(all(group).topics).toEqual([
      {
        name: "a",
        topicId: ZERO_UUID,
        partitions: [{ partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: 3, metadata: "", errorCode: 0 }],
      },
      {
        name: "b",
        topicId: ZERO_UUID,
        partitions: [{ partitionIndex: 0, committedOffset: 6, committedLeaderEpoch: 3, metadata: "", errorCode: 0 }],
      },
    ]);
  });
});

describe("deleting", () => {
  test("GC45 offsets can be deleted unless a member subscribes to their topic", () => {
    const group = new TestGroup();
    expect(group.deleteOffsets("t")).toBe("GROUP_ID_NOT_FOUND");
    const { test: busy, ids } = TestGroup.stable(1);
    busy.commit(5, { memberId: ids[0]!, generation: 1 });
    busy.commit(6, { memberId: ids[0]!, generation: 1 }, { topic: "old" });
    expect(busy.deleteOffsets("t")).toBe("GROUP_SUBSCRIBED_TO_TOPIC");
    expect(busy.deleteOffsets("old")).toBe("NONE");
    expect([busy.fetch("t"), busy.fetch("old")]).toEqual([5, -1]);
    expect(busy.log.at(-1)).toEqual({
      type: "OffsetCommit",
      key: { group: "g", topic: "old", partition: 0 },
      value: null,
      version: 4,
    });
  });

  test("GC45 offsets cannot be deleted while members with unknown subscriptions exist", () => {
    const fields = { protocolType: "connect", protocols: [{ name: "range", metadata: subscription("t") }] };
    const { test: group } = (() => {
      const made = new TestGroup();
      made.newMember(fields);
      made.pass(6_000);
      return { test: made };
    })();
    expect(group.deleteOffsets("t")).toBe("NON_EMPTY_GROUP");
  });

  test("GC48 empty groups are deleted with their offsets, and stay visible until that is committed", () => {
    const { test: busy } = TestGroup.stable(1);
    expect(errorOf(busy.responseTo<ReplyOf<"deleteGroups">>(busy.deleteGroup())![0]!)).toBe("NON_EMPTY_GROUP");
    const group = new TestGroup();
    expect(errorOf(group.responseTo<ReplyOf<"deleteGroups">>(group.deleteGroup())![0]!)).toBe("GROUP_ID_NOT_FOUND");
    group.commit(5);
    group.commitsAtOnce = false;
    const token = group.deleteGroup();
    expect(group.responseTo(token)).toBeNull();
    expect(group.line).toBe("Empty 0 (0)");
    expect(group.fetch()).toBe(5);
    group.commitAll();
    expect(errorOf(group.responseTo<ReplyOf<"deleteGroups">>(token)![0]!)).toBe("NONE");
    expect(group.line).toBe("none");
    expect(group.fetch()).toBe(-1);
    expect([...group.coordinator.records()]).toEqual([]);
  });

  test("GC48 a group that is recreated during its deletion is a new group", () => {
    const group = new TestGroup();
    group.commit(5);
    group.commitsAtOnce = false;
    group.deleteGroup();
    const again = group.sendCommit(6);
    group.commitAll();
    expect(group.committed(again)).toBe("NONE");
    expect(group.fetch()).toBe(6);
    expect(group.line).toBe("Empty 0 (0)");
  });

  test("GC47 a deleted topic's offsets are removed, but not those of a recreated topic", () => {
    const group = new TestGroup();
    group.commit(5);
    group.forget({ id: "BBBBBBBBBBBBBBBBBBBBBB" as Uuid, name: "u" });
    expect(group.fetch()).toBe(5);
    group.forget({ id: "BBBBBBBBBBBBBBBBBBBBBB" as Uuid, name: "t" });
    expect(group.fetch()).toBe(-1);
    group.commit(6);
    expect([...group.coordinator.topics()]).toEqual(["t"]);
    group.forget({ id: null, name: "t" });
    expect(group.fetch()).toBe(-1);
  });
});

describe("expiry", () => {
  test("GC46 starts when the group becomes empty, and also deletes the group", () => {
    const { test: group, ids } = TestGroup.stable(1, {}, { sessionTimeoutMs: 1_800_000 });
    group.commit(5, { memberId: ids[0]!, generation: 1 });
    for (let i = 0; i < 20; i++) {
      group.pass(DAY_MS / 96);
      group.heartbeat(ids[0]!, 1);
    }
    group.leave({ memberId: ids[0]! });
    const emptySinceMs = group.nowMs;
    group.pass(7 * DAY_MS - 600_000);
    expect(group.fetch()).toBe(5);
    group.pass(emptySinceMs + 7 * DAY_MS + 600_000 - group.nowMs);
    expect(group.fetch()).toBe(-1);
    expect(group.line).toBe("none");
    expect([...group.coordinator.records()]).toEqual([]);
  });

  test("GC46 in a stable group, only unsubscribed topics expire, by their commit time", () => {
    const { test: group, ids } = TestGroup.stable(
      1,
      { offsetsRetentionMs: 3_600_000 },
      { sessionTimeoutMs: 1_800_000 },
    );
    group.commit(5, { memberId: ids[0]!, generation: 1 });
    group.commit(6, { memberId: ids[0]!, generation: 1 }, { topic: "old" });
    for (let i = 0; i < 5; i++) {
      group.pass(900_000);
      group.heartbeat(ids[0]!, 1);
    }
    expect([group.fetch("t"), group.fetch("old")]).toEqual([5, -1]);
  });

  test("GC46 never while the group rebalances (KAFKA-13636)", () => {
    const fields = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 };
    const { test: group, ids } = TestGroup.stable(2, { offsetsRetentionMs: 60_000 }, fields);
    group.commit(6, { memberId: ids[0]!, generation: 1 }, { topic: "old" });
    group.join(ids[0]!, fields);
    group.pass(1_300_000);
    expect(group.line).toBe("PreparingRebalance 1 (2)");
    expect(group.fetch("old")).toBe(6);
  });

  test("GC46 simple groups' offsets expire by their commit time or their own retention time", () => {
    const group = new TestGroup();
    group.commit(1, {}, { topic: "a" });
    group.commit(2, {}, { topic: "b", retentionMs: 1_000, apiVersion: 4 });
    expect(group.log.at(-1)).toMatchObject({ version: 1, value: { expireTimestamp: WALL_MS + 1_000 } });
    group.pass(600_000);
    expect([group.fetch("a"), group.fetch("b")]).toEqual([1, -1]);
    group.pass(7 * DAY_MS - 1_200_000);
    group.commit(3, {}, { topic: "c" });
    group.pass(600_000);
    expect([group.fetch("a"), group.fetch("c")]).toEqual([-1, 3]);
  });

  test("GC46 a commit can request the largest retention time", () => {
    const group = new TestGroup();
    group.commit(2, {}, { topic: "b", retentionMs: Number.MAX_SAFE_INTEGER, apiVersion: 4 });
    expect(group.log.at(-1)).toMatchObject({ version: 1, value: { expireTimestamp: Number.MAX_SAFE_INTEGER } });
    group.pass(30 * DAY_MS);
    expect(group.fetch("b")).toBe(2);
  });

  test("GC46 uses the stored timestamps, not the time of loading (KAFKA-8069)", () => {
    const { test: group, ids } = TestGroup.stable(1);
    group.commit(5, { memberId: ids[0]!, generation: 1 });
    group.leave({ memberId: ids[0]! });
    group.pass(DAY_MS);
    group.failOver();
    group.pass(600_000);
    expect(group.fetch()).toBe(5);
  });
});

describe("coordinator failover", () => {
  test("GC5 restores the generation, members, assignments and offsets, and gives members a full session", () => {
    const { test: group, ids } = TestGroup.stable(2);
    group.commit(5, { memberId: ids[0]!, generation: 1 });
    const before = group.group;
    group.pass(9_000);
    group.failOver();
    expect(group.group).toEqual(before);
    group.pass(9_999);
    expect(group.heartbeat(ids[0]!, 1)).toBe("NONE");
    group.pass(1);
    expect(group.line).toBe("PreparingRebalance 1 (1)");
  });

  test("GC4 all parked requests get NOT_COORDINATOR", () => {
    const { test: group, ids } = TestGroup.stable(2);
    const join = group.join(ids[0]!);
    group.commitsAtOnce = false;
    const commit = group.sendCommit(9, { memberId: ids[1]!, generation: 1 });
    group.failOver();
    expect(errorOf(group.joined(join)!)).toBe("NOT_COORDINATOR");
    expect(group.committed(commit)).toBe("NOT_COORDINATOR");
    expect(group.open.size).toBe(0);
    expect(group.fetch()).toBe(-1);
    expect(group.line).toBe("Stable 1 (2)");
  });

  test("GC4 parked SyncGroup requests get NOT_COORDINATOR, including the leader's", () => {
    const group = new TestGroup();
    const a = group.newMember();
    const b = group.newMember();
    group.pass(6_000);
    group.commitsAtOnce = false;
    const second = group.sync(b.memberId, 1);
    const first = group.sync(a.memberId, 1, {});
    group.failOver();
    expect([first, second].map((token) => errorOf(group.synced(token)!))).toEqual([
      "NOT_COORDINATOR",
      "NOT_COORDINATOR",
    ]);
  });

  test("GC15 a group that is larger than the limit when it is loaded rebalances", () => {
    const { test: group } = TestGroup.stable(2);
    group.limit({ maxSize: 1 });
    group.failOver();
    expect(group.line).toBe("PreparingRebalance 1 (2)");
  });
});

describe("describing and listing", () => {
  const client = (apiVersion: number) => ({ clientId: "c", clientHost: "/h", apiVersion });

  test("GC50 a stable group is described fully, a rebalancing one partly, and a missing one as Dead", () => {
    const { test: group, ids } = TestGroup.stable(1);
    const describe_ = (groupId: string, version = 6) =>
      group.call<"describeGroups">({ type: "describeGroups", groupIds: [groupId], client: client(version) })[0];
    expect(describe_("g")).toEqual({
      errorCode: 0,
      errorMessage: null,
      groupId: "g",
      groupState: "Stable",
      protocolType: "consumer",
      protocolData: "range",
      members: [
        {
          memberId: ids[0],
          groupInstanceId: null,
          clientId: "c",
          clientHost: "/h",
          memberMetadata: subscription("t"),
          memberAssignment: new TextEncoder().encode("part 0"),
        },
      ],
      authorizedOperations: -2_147_483_648,
    });
    group.newMember();
    expect(describe_("g")).toMatchObject({ groupState: "PreparingRebalance", protocolData: "" });
    expect(describe_("g")!.members.every(({ memberMetadata }) => memberMetadata.length === 0)).toBe(true);
    expect(describe_("none")).toMatchObject({
      groupState: "Dead",
      errorCode: 69,
      errorMessage: "Group none not found.",
    });
    expect(describe_("none", 5)).toMatchObject({ groupState: "Dead", errorCode: 0, errorMessage: null });
  });

  test("GC51 state and type filters are case-insensitive", () => {
    const { test: group } = TestGroup.stable(1);
    const list = (statesFilter: string[], typesFilter: string[]) =>
      group.call<"listGroups">({ type: "listGroups", statesFilter, typesFilter });
    const listed = [{ groupId: "g", protocolType: "consumer", groupState: "Stable", groupType: "classic" }];
    expect(list([], [])).toEqual(listed);
    expect(list(["STABLE", "empty"], ["classic"])).toEqual(listed);
    expect(list(["Empty"], [])).toEqual([]);
    expect(list([], ["Consumer"])).toEqual([]);
  });

  test("GC50 a group is visible once one of its records is committed", () => {
    const group = new TestGroup();
    group.commitsAtOnce = false;
    group.join("");
    expect(group.line).toBe("none");
    group.commitAll();
    expect(group.line).toBe("Empty 0 (0)");
  });
});
