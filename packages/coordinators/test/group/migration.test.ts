import type { JoinGroupRequest } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { writeEmbeddedAssignment } from "../../src/group/embedded-protocol.ts";
import type { GroupCoordinatorSettings } from "../../src/group/settings.ts";
import { subscriptionOf } from "./classic-consumer.ts";
import { ConsumerTest } from "./consumers.ts";
import { bytes, errorOf, subscription } from "./test-group.ts";

type Settings = Partial<GroupCoordinatorSettings>;
type Join = Partial<JoinGroupRequest>;
const ofT = (...partitions: number[]) => [{ topic: "t", partitions }];
const offering = (...names: string[]) => ({ protocols: names.map((name) => ({ name, metadata: subscription("t") })) });
const reading = (topics: string[], ...owned: number[]) => ({
  protocols: [{ name: "range", metadata: subscriptionOf(topics, ofT(...owned)) }],
});
const STATIC = { groupInstanceId: "i", rebalanceTimeoutMs: 4_000 };

/** A consumer group in epoch 3: `modern` reads u, and the static classic member `id` has joined to read t. */
function mixed(settings: Settings = {}, fields: Join = {}) {
  const group = new ConsumerTest({ t: 2, u: 1 }, settings);
  const modern = group.consumer("modern", { subscribedTopicNames: ["u"], instanceId: "m" });
  modern.beat();
  const join = (memberId: string, more: Join = {}, apiVersion = 9) =>
    group.joined(group.join(memberId, more, { apiVersion }))!;
  const first = join("", { ...STATIC, ...fields });
  const id = first.memberId;
  const isMember = () => group.group.members.some(({ memberId }) => memberId === id);
  const expectRemovalIn = (ms: number) => {
    group.pass(ms - 1);
    expect(isMember()).toBe(true);
    group.pass(1);
    expect(isMember()).toBe(false);
  };
  return { group, modern, id, first, join, expectRemovalIn };
}

describe("a classic member of a consumer group (GC82)", () => {
  test("joins as a follower, and gets its assignment in the version of its subscription", () => {
    const { group, id, first } = mixed({}, reading(["x", "t", "t"]));
    const protocol = { errorCode: 0, protocolType: "consumer", protocolName: "range" };
    expect(first).toMatchObject({ ...protocol, generationId: 3, leader: "", members: [] });
    expect(group.synced(group.sync(id, 3))).toMatchObject({
      ...protocol,
      assignment: writeEmbeddedAssignment(ofT(0, 1), 1),
    });
    expect(group.events.slice(-2)).toMatchObject([
      { type: "memberJoined", memberId: id, groupInstanceId: "i" },
      { type: "stateChanged", to: "Reconciling" },
    ]);
    expect(group.describeConsumers().members).toMatchObject([
      { memberType: 1 },
      { memberType: 0, rackId: null, subscribedTopicNames: ["t", "x"], subscribedTopicRegex: "" },
    ]);
    expect(group.group.members).toMatchObject([
      { sessionTimeoutMs: 45_000, protocols: [] },
      { ...STATIC, sessionTimeoutMs: 10_000, protocols: ["range"], subscription: subscription("t", "x") },
    ]);
  });

  test.each<[string, Join, string]>([
    ["", { sessionTimeoutMs: 5_999 }, "INVALID_SESSION_TIMEOUT"],
    ["", { sessionTimeoutMs: 6_000 }, "MEMBER_ID_REQUIRED"],
    ["x", { sessionTimeoutMs: 1_800_000 }, "NONE"],
    ["x", { sessionTimeoutMs: 1_800_001 }, "INVALID_SESSION_TIMEOUT"],
    ["x", { protocolType: "connect" }, "INCONSISTENT_GROUP_PROTOCOL"],
    ["x", offering(), "INCONSISTENT_GROUP_PROTOCOL"],
    ["x", offering("sticky"), "INCONSISTENT_GROUP_PROTOCOL"],
    ["x", offering("sticky", "range"), "NONE"],
    ["x", { protocols: [{ name: "range", metadata: bytes("?") }] }, "INCONSISTENT_GROUP_PROTOCOL"],
    ["x", { groupInstanceId: "i" }, "FENCED_INSTANCE_ID"],
    ["x", { groupInstanceId: "other" }, "UNKNOWN_MEMBER_ID"],
  ])("has its JoinGroup validated, case %#", (memberId, fields, error) => {
    const { group, join } = mixed();
    expect(errorOf(join(memberId, fields, 4))).toBe(error);
    expect(group.group.members).toHaveLength(error === "NONE" ? 3 : 2);
  });

  test("joins at once with version 0, whose session timeout is also its rebalance timeout", () => {
    const { group, join } = mixed();
    expect(errorOf(join("", {}, 0))).toBe("NONE");
    expect(group.group.members[2]!.rebalanceTimeoutMs).toBe(10_000);
  });

  test("can rejoin or restart in a full group, without a new epoch", () => {
    const { group, id, join } = mixed({ consumerMaxSize: 3 });
    join("x");
    const rejected = join("y");
    expect([errorOf(rejected), rejected.memberId]).toEqual(["GROUP_MAX_SIZE_REACHED", ""]);
    join(id, STATIC);
    join("x");
    const before = [group.log.length, group.events.length];
    expect([join("x").generationId, join(id, STATIC).generationId]).toEqual([4, 4]);
    expect([group.log.length, group.events.length]).toEqual(before);
    const { memberId, generationId } = join("", STATIC);
    expect([generationId, group.heartbeat(id, 4, "i")]).toEqual([4, "FENCED_INSTANCE_ID"]);
    expect(group.events.at(-1)).toMatchObject({ type: "memberJoined", memberId });
  });

  test.each([
    [null, 3, "i", "NONE"],
    [null, 2, null, "ILLEGAL_GENERATION"],
    [null, 3, "other", "UNKNOWN_MEMBER_ID"],
    ["x", 3, "i", "FENCED_INSTANCE_ID"],
    ["modern", 2, null, "UNKNOWN_MEMBER_ID"],
  ])("with the id %s, generation %i and instance %s gets %s", (otherId, generation, groupInstanceId, error) => {
    const { group, id } = mixed();
    expect(errorOf(group.synced(group.sync(otherId ?? id, generation, {}, { groupInstanceId }))!)).toBe(error);
    expect(group.heartbeat(otherId ?? id, generation, groupInstanceId)).toBe(error);
  });

  test.each([
    [{ protocolType: null, protocolName: null }, "NONE"],
    [{ protocolType: "connect" }, "INCONSISTENT_GROUP_PROTOCOL"],
    [{ protocolName: "sticky" }, "INCONSISTENT_GROUP_PROTOCOL"],
  ])("that syncs with %j gets %s", (fields, error) => {
    const { group, id } = mixed();
    expect(errorOf(group.synced(group.sync(id, 3, {}, fields))!)).toBe(error);
  });

  test("is removed at the earlier of its timeouts if it does not sync", () => {
    mixed().expectRemovalIn(4_000);
    mixed({}, { rebalanceTimeoutMs: 60_000 }).expectRemovalIn(10_000);
  });

  test.each(["sync", "heartbeat"] as const)("extends its session with a %s", (request) => {
    const { group, id, expectRemovalIn } = mixed();
    group.sync(id, 3);
    group.pass(9_000);
    group[request](id, 3);
    expectRemovalIn(10_000);
  });

  test.each(["sync", "heartbeat"] as const)("must rejoin in time after the first %s of a rebalance", (request) => {
    const { group, id, join, expectRemovalIn } = mixed();
    group.sync(id, 3);
    join("x");
    group[request](id, 3);
    group.pass(1_000);
    expect(errorOf(group.synced(group.sync(id, 3))!)).toBe("REBALANCE_IN_PROGRESS");
    expectRemovalIn(3_000);
  });

  test("revokes cooperatively, and the next owner rejoins only once the partition is free", () => {
    const { group, id, join, expectRemovalIn } = mixed();
    join("x");
    expect(join(id, { ...STATIC, ...reading(["t"], 0, 1) }).generationId).toBe(3);
    expect(errorOf(group.synced(group.sync(id, 3))!)).toBe("NONE");
    expect([group.heartbeat(id, 3), group.heartbeat("x", 4)]).toEqual(["REBALANCE_IN_PROGRESS", "NONE"]);
    expect(join(id, STATIC).generationId).toBe(4);
    group.sync(id, 4);
    expect([group.heartbeat(id, 4), group.heartbeat("x", 4)]).toEqual(["NONE", "REBALANCE_IN_PROGRESS"]);
    expectRemovalIn(10_000);
  });

  test.each([
    ["", "i", "NONE"],
    [null, "i", "NONE"],
    [null, null, "NONE"],
    ["x", "i", "FENCED_INSTANCE_ID"],
    ["x", null, "UNKNOWN_MEMBER_ID"],
  ])("that leaves with the id %j and instance %s gets %s", (otherId, groupInstanceId, error) => {
    const { group, id } = mixed();
    expect(group.left(group.leave({ memberId: otherId ?? id, groupInstanceId }))!.members.map(errorOf)).toEqual([
      error,
    ]);
    expect(group.line).toBe(error === "NONE" ? "Assigning 4 (1)" : "Reconciling 3 (2)");
  });

  test("loses the topics of the regular expression that it had with the consumer protocol", () => {
    const group = new ConsumerTest({ t: 2, u: 1 }, { migrationPolicy: "upgrade" });
    group.consumer("modern", { subscribedTopicNames: ["u"], subscribedTopicRegex: "t", instanceId: "m" }).beat();
    const targetTopics = () =>
      group.describeConsumers().members[0]!.targetAssignment.topicPartitions.map(({ topicName }) => topicName);
    expect(targetTopics().toSorted()).toEqual(["t", "u"]);
    group.join("", { groupInstanceId: "m", ...reading(["u"]) });
    expect(targetTopics()).toEqual(["u"]);
  });

  test("gets a retriable error if the partition is unwritable or the commit times out", () => {
    const { group, id } = mixed();
    group.writeError = "NOT_ENOUGH_REPLICAS";
    const tokens = [group.join("x"), group.leave({ memberId: id })];
    group.writeError = null;
    group.commitsAtOnce = false;
    tokens.push(group.join("x"), group.sync("x", 4), group.leave({ memberId: id }));
    group.pass(5_000);
    for (const token of tokens)
      expect(errorOf(group.responseTo<{ errorCode: number }>(token)!)).toBe("COORDINATOR_NOT_AVAILABLE");
  });
});

describe("a downgrade (GC82)", () => {
  test.each<[Settings, string]>([
    [{ migrationPolicy: "downgrade" }, "classic"],
    [{ migrationPolicy: "upgrade" }, "consumer"],
    [{ maxSize: 2 }, "classic"],
    [{ maxSize: 1 }, "consumer"],
  ])("of two members with %j leaves a %s group", (settings, type) => {
    const { group, modern, join } = mixed(settings);
    join("x");
    modern.leave();
    expect(group.group.type).toBe(type);
  });

  test("selects a common protocol, and restarts the sessions", () => {
    const protocols = [{ name: "sticky", metadata: subscription("t", "x") }, ...offering("range").protocols];
    const { group, modern, id, join, expectRemovalIn } = mixed({}, { protocols });
    join("x", reading(["u"]));
    group.pass(1_000);
    modern.leave();
    expect(group.group).toMatchObject({ protocolName: "range", leaderId: id, generation: 4 });
    expect(group.events.slice(-2)).toMatchObject([{ from: "Empty", to: "Stable" }, { to: "PreparingRebalance" }]);
    expect(group.log.at(-1)).toMatchObject({
      value: {
        leader: id,
        members: [{ subscription: subscription("t"), assignment: writeEmbeddedAssignment(ofT(0, 1), 0) }, {}],
      },
    });
    expectRemovalIn(10_000);
  });

  test("follows when the last modern member restarts with the classic protocol", () => {
    const { group, join } = mixed();
    expect(join("", { groupInstanceId: "m" }).generationId).toBe(4);
    expect(group.line).toBe("PreparingRebalance 4 (2)");
  });
});

describe("an upgrade (GC82)", () => {
  const ASSIGNED = writeEmbeddedAssignment([...ofT(0, 1), { topic: "deleted", partitions: [0] }], 0);
  function classicGroup(settings: Settings = {}, fields: Join = {}, assignment = ASSIGNED) {
    const group = new ConsumerTest({ t: 2 }, settings);
    const { memberId } = group.newMember(fields);
    group.pass(3_000);
    group.sync(memberId, 1, {}, { protocolType: null, assignments: [{ memberId, assignment }] });
    return group;
  }

  test.each<[string, Parameters<typeof classicGroup>, string]>([
    ["the policy upgrade", [{ migrationPolicy: "upgrade" }], "NONE"],
    ["the policy downgrade", [{ migrationPolicy: "downgrade" }], "GROUP_ID_NOT_FOUND"],
    ["a full group", [{ consumerMaxSize: 1 }], "GROUP_MAX_SIZE_REACHED"],
    ["an oversized group", [{ consumerMaxSize: 0 }], "GROUP_ID_NOT_FOUND"],
    ["another protocol type", [{}, { protocolType: "connect" }], "GROUP_ID_NOT_FOUND"],
    ["a malformed subscription", [{}, { protocols: [{ name: "range", metadata: bytes("?") }] }], "GROUP_ID_NOT_FOUND"],
    ["a malformed assignment", [{}, {}, bytes("?")], "GROUP_ID_NOT_FOUND"],
    ["a custom assignor's data", [{}, {}, Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 7)], "GROUP_ID_NOT_FOUND"],
  ])("is allowed or rejected with %s", (_what, args, error) => {
    const group = classicGroup(...args);
    expect(errorOf(group.consumer("a").beat())).toBe(error);
    expect(group.group.type).toBe(error === "NONE" ? "consumer" : "classic");
  });

  test("preserves the members' partitions, and restarts their sessions", () => {
    const group = classicGroup({}, reading(["x", "t", "t"]));
    group.pass(1_000);
    group.consumer("a").beat();
    expect(group.describeConsumers().members[0]).toMatchObject({
      memberEpoch: 1,
      rackId: null,
      subscribedTopicNames: ["t", "x"],
      assignment: { topicPartitions: [{ topicName: "t", partitions: [0, 1] }] },
    });
    expect([...group.coordinator.records()].map(({ type }) => type)).not.toContain("GroupMetadata");
    group.pass(9_999);
    expect(group.group.members).toHaveLength(2);
    group.pass(1);
    expect(group.group.members).toHaveLength(1);
  });

  test.each(["join", "sync"])("ends a parked %s", (request) => {
    const group = new ConsumerTest();
    group.newMember();
    const follower = group.newMember();
    if (request === "sync") group.pass(6_000);
    const token = request === "sync" ? group.sync(follower.memberId, 1) : follower.token;
    group.consumer("a").beat();
    expect(errorOf(group.responseTo<{ errorCode: number }>(token)!)).toBe("REBALANCE_IN_PROGRESS");
  });
});
