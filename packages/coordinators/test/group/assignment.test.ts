import { describe, expect, test } from "vitest";
import { errorOf, subscription, TestGroup, text, WALL_MS } from "./test-group.ts";

/** Two members that have joined and not yet synced. */
function joined() {
  const group = new TestGroup({});
  const a = group.newMember({ rebalanceTimeoutMs: 20_000 });
  const b = group.newMember({ rebalanceTimeoutMs: 20_000 });
  group.pass(6_000);
  return { group, leader: a.memberId, other: b.memberId };
}

describe("the assignment", () => {
  test("GC20 is written with the generation, and sent once that is committed", () => {
    const { group, leader, other } = joined();
    group.commitsAtOnce = false;
    const before = group.log.length;
    const second = group.sync(other, 1);
    const first = group.sync(leader, 1, { [leader]: "left", [other]: "right" });
    expect([group.synced(first), group.synced(second)]).toEqual([null, null]);
    const member = (memberId: string, assignment: string) => ({
      memberId,
      groupInstanceId: null,
      clientId: "c",
      clientHost: "/h",
      rebalanceTimeout: 20_000,
      sessionTimeout: 10_000,
      subscription: subscription("t"),
      assignment: new TextEncoder().encode(assignment),
    });
    expect(group.log.slice(before)).toEqual([
      {
        type: "GroupMetadata",
        key: { group: "g" },
        version: 3,
        value: {
          protocolType: "consumer",
          generation: 1,
          protocol: "range",
          leader,
          currentStateTimestamp: WALL_MS + 6_000,
          members: [member(leader, "left"), member(other, "right")],
        },
      },
    ]);
    group.commitAll();
    expect(group.synced(first)).toEqual({
      throttleTimeMs: 0,
      errorCode: 0,
      protocolType: "consumer",
      protocolName: "range",
      assignment: new TextEncoder().encode("left"),
    });
    expect(text(group.synced(second)!.assignment)).toBe("right");
    expect(group.line).toBe("Stable 1 (2)");
  });

  test("GC20 is empty for members that the leader omitted", () => {
    const { group, leader, other } = joined();
    const second = group.sync(other, 1);
    group.sync(leader, 1, { [leader]: "everything" });
    expect(group.synced(second)).toMatchObject({ errorCode: 0, assignment: new Uint8Array(0) });
  });

  test("GC20 all members get an error and rejoin if it cannot be written", () => {
    const { group, leader, other } = joined();
    const second = group.sync(other, 1);
    group.writeError = "NOT_ENOUGH_REPLICAS";
    const first = group.sync(leader, 1, {});
    expect(errorOf(group.synced(first)!)).toBe("COORDINATOR_NOT_AVAILABLE");
    expect(errorOf(group.synced(second)!)).toBe("COORDINATOR_NOT_AVAILABLE");
    expect(group.line).toBe("PreparingRebalance 1 (2)");
  });

  test("GC20 GC43 all members get an error if it is not committed in time", () => {
    const { group, leader } = joined();
    group.commitsAtOnce = false;
    const first = group.sync(leader, 1, {});
    group.pass(4_999);
    expect(group.synced(first)).toBeNull();
    group.pass(1);
    expect(errorOf(group.synced(first)!)).toBe("COORDINATOR_NOT_AVAILABLE");
    expect(group.line).toBe("PreparingRebalance 1 (2)");
    group.commitAll();
    expect(group.line).toBe("PreparingRebalance 1 (2)");
  });

  test("GC20 has no effect if its generation has ended by the commit", () => {
    const { group, leader, other } = joined();
    group.commitsAtOnce = false;
    const first = group.sync(leader, 1, { [leader]: "x" });
    group.leave({ memberId: other });
    expect(errorOf(group.synced(first)!)).toBe("REBALANCE_IN_PROGRESS");
    group.commitAll();
    expect(group.line).toBe("PreparingRebalance 1 (1)");
  });

  test("GC21 members that never send SyncGroup are removed (KAFKA-12890)", () => {
    const { group, leader, other } = joined();
    const first = group.sync(leader, 1, {});
    expect(errorOf(group.synced(first)!)).toBe("NONE");
    group.pass(9_000);
    group.heartbeat(other, 1);
    group.heartbeat(leader, 1);
    group.pass(9_000);
    group.heartbeat(other, 1);
    group.heartbeat(leader, 1);
    group.pass(1_999);
    expect(group.line).toBe("Stable 1 (2)");
    group.pass(1);
    expect(group.line).toBe("PreparingRebalance 1 (1)");
    expect(group.heartbeat(other, 1)).toBe("UNKNOWN_MEMBER_ID");
    expect(group.heartbeat(leader, 1)).toBe("REBALANCE_IN_PROGRESS");
  });

  test("GC17 GC21 a static member that restarts before SyncGroup inherits the sync deadline", () => {
    const group = new TestGroup();
    const fields = { rebalanceTimeoutMs: 20_000, sessionTimeoutMs: 100_000 };
    const joins = ["i", "j"].map((groupInstanceId) => group.join("", { ...fields, groupInstanceId }));
    group.pass(group.settings.initialRebalanceDelayMs * 2);
    const ids = joins.map((token) => group.joined(token)!.memberId);
    const leader = group.group.leaderId!;
    group.sync(leader, 1, {});
    const instance = leader === ids[0] ? "j" : "i";
    const again = group.joined(group.join("", { ...fields, groupInstanceId: instance }))!;
    expect([again.errorCode, again.generationId]).toEqual([0, 1]);
    group.pass(20_000);
    expect(group.line).toBe("PreparingRebalance 1 (1)");
    expect(group.heartbeat(again.memberId, 1)).toBe("UNKNOWN_MEMBER_ID");
  });

  test("GC21 a leader that never assigns is removed, and the others continue without it", () => {
    const { group, leader, other } = joined();
    const second = group.sync(other, 1);
    for (let ms = 0; ms < 18_000; ms += 6_000) {
      group.pass(6_000);
      group.heartbeat(leader, 1);
    }
    group.pass(2_000);
    expect(errorOf(group.synced(second)!)).toBe("REBALANCE_IN_PROGRESS");
    expect(group.group.leaderId).toBe(other);
    const again = group.join(other);
    expect(group.joined(again)).toMatchObject({ errorCode: 0, generationId: 2, leader: other });
  });

  test.each([
    ["an unknown member", { memberId: "?" }, "UNKNOWN_MEMBER_ID"],
    ["another generation", { generationId: 7 }, "ILLEGAL_GENERATION"],
    ["another protocol", { protocolName: "sticky" }, "INCONSISTENT_GROUP_PROTOCOL"],
    ["another protocol type", { protocolType: "connect" }, "INCONSISTENT_GROUP_PROTOCOL"],
    ["an unknown instance", { groupInstanceId: "nobody" }, "UNKNOWN_MEMBER_ID"],
    ["no group", { groupId: "" }, "INVALID_GROUP_ID"],
    ["a group that does not exist", { groupId: "other" }, "UNKNOWN_MEMBER_ID"],
    ["no protocol (before version 5)", { protocolName: null, protocolType: null }, "NONE"],
  ])("GC22 SyncGroup with %s", (_what, fields, error) => {
    const { test: group, ids } = TestGroup.stable(1);
    const reply = group.synced(group.sync(ids[0]!, 1, {}, fields))!;
    expect(errorOf(reply)).toBe(error);
    if (error === "NONE") expect(text(reply.assignment)).toBe("part 0");
  });

  test("GC22 GC30 SyncGroup and Heartbeat during the join phase", () => {
    const { test: group, ids } = TestGroup.stable(2);
    group.join(ids[0]!);
    expect(errorOf(group.synced(group.sync(ids[1]!, 1))!)).toBe("REBALANCE_IN_PROGRESS");
    expect(group.heartbeat(ids[1]!, 1)).toBe("REBALANCE_IN_PROGRESS");
  });

  test("GC4 a member that sends SyncGroup twice gets two responses", () => {
    const { group, leader, other } = joined();
    const first = group.sync(other, 1);
    const second = group.sync(other, 1);
    expect(errorOf(group.synced(first)!)).toBe("REBALANCE_IN_PROGRESS");
    group.sync(leader, 1, { [other]: "right" });
    expect(text(group.synced(second)!.assignment)).toBe("right");
  });
});

describe("heartbeats and leaving", () => {
  test("GC30 only valid heartbeats extend a session", () => {
    const { test: group, ids } = TestGroup.stable(1);
    for (let i = 0; i < 5; i++) {
      group.pass(9_000);
      expect(group.heartbeat(ids[0]!, 1)).toBe("NONE");
    }
    expect(group.heartbeat(ids[0]!, 2)).toBe("ILLEGAL_GENERATION");
    expect(group.heartbeat("?", 1)).toBe("UNKNOWN_MEMBER_ID");
    expect(group.line).toBe("Stable 1 (1)");
  });

  test("GC31 GC32 a session expires without heartbeats, and an empty generation is written after the last member", () => {
    const { test: group, ids } = TestGroup.stable(1);
    const before = group.log.length;
    group.pass(9_999);
    expect(group.line).toBe("Stable 1 (1)");
    group.pass(1);
    expect(group.line).toBe("Empty 2 (0)");
    expect(group.heartbeat(ids[0]!, 1)).toBe("UNKNOWN_MEMBER_ID");
    expect(group.log.slice(before)).toEqual([
      {
        type: "GroupMetadata",
        key: { group: "g" },
        version: 3,
        value: {
          protocolType: "consumer",
          generation: 2,
          protocol: null,
          leader: null,
          currentStateTimestamp: WALL_MS + group.nowMs,
          members: [],
        },
      },
    ]);
  });

  test("GC31 a session does not expire while the member's request is parked", () => {
    const { test: group, ids } = TestGroup.stable(2, {}, { sessionTimeoutMs: 6_000, rebalanceTimeoutMs: 60_000 });
    const waiting = group.join(ids[0]!, { sessionTimeoutMs: 6_000, rebalanceTimeoutMs: 60_000 });
    for (let i = 0; i < 4; i++) {
      group.pass(5_000);
      expect(group.heartbeat(ids[1]!, 1)).toBe("REBALANCE_IN_PROGRESS");
    }
    expect(group.joined(waiting)).toBeNull();
    group.join(ids[1]!, { sessionTimeoutMs: 6_000 });
    expect(errorOf(group.joined(waiting)!)).toBe("NONE");
    group.pass(6_000);
    expect(group.line).toBe("Empty 3 (0)");
  });

  test("GC31 an expired session starts a rebalance that does not wait for that member", () => {
    const { test: group, ids } = TestGroup.stable(2);
    group.pass(5_000);
    group.heartbeat(ids[0]!, 1);
    group.pass(5_000);
    expect(group.heartbeat(ids[0]!, 1)).toBe("REBALANCE_IN_PROGRESS");
    expect(group.joined(group.join(ids[0]!))).toMatchObject({ errorCode: 0, generationId: 2 });
  });

  test("GC32 LeaveGroup returns an error per member, and removes pending and static members too", () => {
    const { test: group, ids } = TestGroup.stable(2);
    const given = group.joined(group.join(""))!.memberId;
    group.join("", { groupInstanceId: "i1" });
    const reply = group.left(
      group.leave(
        { memberId: ids[1]! },
        { memberId: given },
        { memberId: "?" },
        { groupInstanceId: "i1" },
        { groupInstanceId: "i2" },
      ),
    )!;
    expect(reply).toEqual({
      throttleTimeMs: 0,
      errorCode: 0,
      members: [
        { memberId: ids[1], groupInstanceId: null, errorCode: 0 },
        { memberId: given, groupInstanceId: null, errorCode: 0 },
        { memberId: "?", groupInstanceId: null, errorCode: 25 },
        { memberId: "", groupInstanceId: "i1", errorCode: 0 },
        { memberId: "", groupInstanceId: "i2", errorCode: 25 },
      ],
    });
    expect(group.group.members.map((member) => member.memberId)).toEqual([ids[0]]);
  });

  test("GC32 no member can leave a group that does not exist", () => {
    const group = new TestGroup();
    expect(group.left(group.leave({ memberId: "m" }))).toMatchObject({ errorCode: 0, members: [{ errorCode: 25 }] });
  });

  test("GC32 the last member's response waits for the empty generation's commit", () => {
    const { test: group, ids } = TestGroup.stable(1);
    group.commitsAtOnce = false;
    const leaving = group.leave({ memberId: ids[0]! });
    expect(group.left(leaving)).toBeNull();
    group.commitAll();
    expect(group.left(leaving)).toMatchObject({ errorCode: 0 });
    expect(group.line).toBe("Empty 2 (0)");
  });

  test("GC4 a removed member's parked JoinGroup gets a response", () => {
    const { test: group, ids } = TestGroup.stable(2);
    const parked = group.join(ids[0]!);
    group.leave({ memberId: ids[0]! });
    expect(errorOf(group.joined(parked)!)).toBe("UNKNOWN_MEMBER_ID");
  });
});
