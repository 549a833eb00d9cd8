import type { JoinGroupRequest } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { ClassicGroup } from "../../src/group/classic-group.ts";
import { writeEmbeddedAssignment } from "../../src/group/embedded-protocol.ts";
import { ConsumerTest } from "./consumers.ts";
import { bytes, errorOf, subscription, TestGroup, WALL_MS } from "./test-group.ts";

const offering = (...names: string[]) => ({ protocols: names.map((name) => ({ name, metadata: subscription("t") })) });

/** A stable group of the static members a (the leader) and b, which own one partition of t each. */
function staticPair(fields: Partial<JoinGroupRequest> = {}) {
  const group = new ConsumerTest({ t: 2 });
  const start = (groupInstanceId: string, more: Partial<JoinGroupRequest> = {}) =>
    group.join("", { groupInstanceId, ...fields, ...more });
  const tokens = [start("a"), start("b")];
  group.pass(6_000);
  const ids = tokens.map((token) => group.joined(token)!.memberId);
  const assignments = ids.map((memberId, at) => ({
    memberId,
    assignment: writeEmbeddedAssignment([{ topic: "t", partitions: [at] }], 0),
  }));
  for (const id of ids) group.sync(id, 1, {}, { protocolType: null, assignments });
  return { group, start, a: ids[0]!, b: ids[1]! };
}

test("every member request needs a group id", () => {
  const group = new TestGroup();
  Object.assign(group, { groupId: "" });
  const errors = [
    group.heartbeat("a", 1),
    errorOf(group.synced(group.sync("a", 1))!),
    errorOf(group.left(group.leave())!),
    group.deleteOffsets("t"),
  ];
  expect(new Set(errors)).toEqual(new Set(["INVALID_GROUP_ID"]));
});

test.each([
  [[], "a b c d"],
  [["Empty"], "a c"],
  [[" completingrebalance "], "b d"],
  [["Stable", "EMPTY"], "a c"],
  [["Stable"], ""],
])("ListGroups with the state filter %j lists every matching group", (statesFilter, expected) => {
  const group = new TestGroup();
  for (const groupId of ["a", "b", "c", "d"]) {
    Object.assign(group, { groupId });
    const { memberId } = group.newMember();
    if (groupId === "a" || groupId === "c") group.leave({ memberId });
  }
  group.pass(3_000);
  const listed = group.call<"listGroups">({ type: "listGroups", statesFilter, typesFilter: [] });
  expect(listed.map(({ groupId }) => groupId).join(" ")).toBe(expected);
});

test("a group reports its life as events, and leaves no timer behind", () => {
  const group = new TestGroup();
  const { memberId } = group.newMember({ reason: "r".repeat(256) });
  expect(memberId).toMatch(/^c-[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  group.pass(3_000);
  group.syncAll([memberId]);
  expect(group.log.at(-1)).toMatchObject({ value: { currentStateTimestamp: WALL_MS + 3_000 } });
  group.leave({ memberId: group.joined(group.join(""))!.memberId }, { memberId, reason: "closing" });
  expect(group.coordinator.nextDeadlineMs()).toBe(600_000);
  group.deleteGroup();
  expect(group.events).toMatchObject([
    { type: "memberJoined", memberId, clientId: "c", clientHost: "/h", reason: "r".repeat(255) },
    { type: "stateChanged", from: "Empty", to: "PreparingRebalance", generation: 0, memberCount: 1 },
    { to: "CompletingRebalance", generation: 1 },
    { to: "Stable" },
    { type: "memberLeft", memberId, reason: expect.stringContaining("closing") },
    { to: "PreparingRebalance" },
    { to: "Empty", generation: 2, memberCount: 0 },
    { type: "groupDeleted", groupId: "g" },
  ]);
  for (const { reason } of group.events) expect(reason).toBeTruthy();
});

describe("JoinGroup", () => {
  test.each([6_000, 1_800_000])(
    "of version 0 uses its session timeout of %i ms as the rebalance timeout",
    (sessionTimeoutMs) => {
      const group = new TestGroup();
      group.join("", { sessionTimeoutMs }, { apiVersion: 0 });
      expect(group.group.members).toMatchObject([{ rebalanceTimeoutMs: sessionTimeoutMs }]);
    },
  );

  test("rejects a rejoin with an incompatible protocol, and a pending id with an instance id", () => {
    const { group, b } = staticPair();
    expect(errorOf(group.joined(group.join(b, offering("sticky")))!)).toBe("INCONSISTENT_GROUP_PROTOCOL");
    const { memberId } = group.joined(group.join("", {}, { apiVersion: 4 }))!;
    expect(errorOf(group.joined(group.join(memberId, { groupInstanceId: "c" }))!)).toBe("UNKNOWN_MEMBER_ID");
    expect(group.line).toBe("Stable 1 (2)");
  });

  test.each(["range x y", "range y", "x range"])(
    "with the changed protocols %s restarts a completing rebalance (GC14)",
    (names) => {
      const group = new TestGroup();
      const { memberId } = group.newMember(offering("range", "x"));
      group.pass(3_000);
      expect(group.joined(group.join(memberId, offering(...names.split(" "))))!.generationId).toBe(2);
    },
  );

  test("creates no group in an unwritable partition, but does if only the commit is slow", () => {
    const group = new TestGroup({ initialRebalanceDelayMs: 9_000 });
    group.writeError = "NOT_ENOUGH_REPLICAS";
    const reply = group.joined(group.join("", { groupInstanceId: "a" }))!;
    expect([errorOf(reply), reply.memberId, group.coordinator.nextDeadlineMs()]).toEqual([
      "COORDINATOR_NOT_AVAILABLE",
      "",
      600_000,
    ]);
    group.writeError = null;
    group.commitsAtOnce = false;
    group.newMember();
    expect([...group.coordinator.ids()]).toEqual([]);
    expect(group.call<"listGroups">({ type: "listGroups", statesFilter: [], typesFilter: [] })).toEqual([]);
    group.coordinator.takeChanged();
    group.pass(5_000);
    expect([group.line, ...group.coordinator.takeChanged()]).toEqual(["PreparingRebalance 0 (1)", "g"]);
  });
});

describe("static members (GC17)", () => {
  test("a restarted follower replaces its old id, and gets a new session", () => {
    const { group, start, a, b } = staticPair();
    group.topics.set("t", 3);
    const reply = group.joined(start("b", { sessionTimeoutMs: 6_000 }))!;
    expect(reply).toMatchObject({ generationId: 1, leader: a, members: [], skipAssignment: false });
    expect(group.events.slice(-2)).toMatchObject([
      { type: "memberLeft", memberId: b },
      { type: "memberJoined", memberId: reply.memberId, groupInstanceId: "b" },
    ]);
    expect(group.heartbeat(a, 1)).toBe("NONE");
    group.pass(6_000);
    expect(group.line).toBe("PreparingRebalance 1 (1)");
  });

  test.each([
    ["consumer", "REBALANCE_IN_PROGRESS"],
    ["connect", "NONE"],
  ])("a restarted %s leader gets %s once a topic has grown", (protocolType, error) => {
    const { group, start, b } = staticPair({ protocolType });
    const { memberId } = group.joined(start("a"))!;
    expect(group.heartbeat(memberId, 1)).toBe("NONE");
    group.topics.set("t", 3);
    expect([group.heartbeat(b, 1), group.heartbeat(memberId, 1), group.heartbeat(memberId, 1)]).toEqual([
      "NONE",
      error,
      error,
    ]);
  });

  test("a restart that changes the selected protocol rebalances, and another one completes that", () => {
    const { group, start } = staticPair(offering("range", "sticky"));
    const token = start("b", offering("sticky"));
    start("a");
    expect(group.joined(token)).toMatchObject({ generationId: 2, protocolName: "sticky" });
  });

  test("an uncommitted restart is fenced by the next one, which can time out", () => {
    const { group, start } = staticPair();
    group.commitsAtOnce = false;
    const tokens = [start("b"), start("b")];
    group.pass(5_000);
    expect(tokens.map((token) => errorOf(group.joined(token)!))).toEqual([
      "FENCED_INSTANCE_ID",
      "COORDINATOR_NOT_AVAILABLE",
    ]);
  });

  test("a restart takes part in a rebalance that begins before its commit", () => {
    const { group, start, a } = staticPair();
    group.commitsAtOnce = false;
    const token = start("b");
    start("c");
    group.commitAll();
    group.join(a);
    expect(group.joined(token)!.generationId).toBe(2);
  });

  test("a rebalance waits until one of them has rejoined, which then leads (GC2)", () => {
    const { group, start, b } = staticPair({ rebalanceTimeoutMs: 9_000, sessionTimeoutMs: 60_000 });
    start("c");
    group.leave({ groupInstanceId: "c" });
    group.pass(9_000);
    expect(group.line).toBe("PreparingRebalance 1 (2)");
    const token = group.join(b);
    group.pass(9_000);
    expect(group.joined(token)).toMatchObject({ generationId: 2, leader: b });
  });
});

test.each([
  [-1, -1, null, 9],
  [0, 5, 0, 5],
])(
  "a record with the timestamp %i and rebalance timeout %i is loaded (GC60)",
  (currentStateTimestamp, rebalanceTimeout, sinceMs, timeoutMs) => {
    const client = { memberId: "a", groupInstanceId: null, clientId: "c", clientHost: "/h" };
    const members = [
      { ...client, rebalanceTimeout, sessionTimeout: 9, subscription: subscription("t"), assignment: bytes("") },
    ];
    const group = ClassicGroup.load("g", {
      protocolType: "consumer",
      generation: 1,
      protocol: "range",
      leader: "a",
      currentStateTimestamp,
      members,
    });
    expect([group.stateSinceMs, group.rebalanceTimeoutMs]).toEqual([sinceMs, timeoutMs]);
    expect([group.isSubscribedTo("t"), group.isSubscribedTo("u")]).toEqual([true, false]);
    expect(() => group.transitionTo("Empty", 0)).toThrow("Stable");
  },
);
