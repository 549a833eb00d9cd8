import { errorCode } from "@vitrine/core";
import { newHeartbeatResponse, newSyncGroupResponse } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { type CustomAssignor, readAssignment, readSubscription } from "../../src/group-member/index.ts";
import { names, Script } from "./script.ts";

describe("joining", () => {
  test("GM1 finds the coordinator, adopts the required member id, joins with it, and has its assignment after the sync", () => {
    const script = new Script();
    script.step({ type: "start" });
    script.found(2);
    script.joined({ error: "MEMBER_ID_REQUIRED" });
    const join = script.effects[0];
    expect(join).toMatchObject({ to: 2, message: { request: { memberId: "me", protocolType: "consumer" } } });
    script.joined({ generation: 5 });
    script.synced(1, 3);
    expect(script.take("assigned")).toMatchObject({ generation: 5 });
    expect(script.member.state).toBe("stable");
    expect(names(script.member.owned)).toEqual(["orders/1", "orders/3"]);
  });

  test("GM2 the leader assigns by the protocol that the coordinator chose", () => {
    const script = new Script();
    script.step({ type: "start" });
    script.found();
    script.joined({ leader: "me", members: ["me", "you"] });
    const { message } = script.call("sync");
    const given = message.request.assignments.map((row) => [row.memberId, names(readAssignment(row.assignment)!)]);
    expect(given).toEqual([
      ["me", ["orders/0", "orders/1"]],
      ["you", ["orders/2", "orders/3"]],
    ]);
  });

  test("GM24 an assignor is offered and run under every name that clients use for it", () => {
    const script = new Script({ assignors: ["roundrobin", "range"] });
    script.step({ type: "start" });
    script.found();
    const { protocols } = script.call("join").message.request;
    expect(protocols.map(({ name }) => name)).toEqual(["roundrobin", "RoundRobinAssigner", "range"]);
    expect(protocols[1]!.metadata).toEqual(protocols[0]!.metadata);

    const leader = new Script({ assignors: ["roundrobin"] });
    leader.step({ type: "start" });
    leader.found();
    leader.joined({ leader: "me", protocol: "RoundRobinAssigner", members: ["me", "other"] });
    const { assignments } = leader.call("sync").message.request;
    expect(assignments.map(({ assignment }) => names(readAssignment(assignment)!))).toEqual([
      ["orders/0", "orders/2"],
      ["orders/1", "orders/3"],
    ]);
  });

  test("GM3 a loading coordinator is retried, and one that moved is rediscovered", () => {
    const script = new Script();
    script.step({ type: "start" });
    script.found(2);
    script.joined({ error: "COORDINATOR_LOAD_IN_PROGRESS" });
    expect(script.effects).toEqual([]);
    script.pass(100);
    script.joined({ error: "NOT_COORDINATOR" });
    script.pass(100);
    script.found(3);
    expect(script.call("join").to).toBe(3);
  });

  test("GM4 a rebalance during the sync makes the member rejoin", () => {
    const script = new Script();
    script.step({ type: "start" });
    script.found();
    script.joined({});
    script.syncFails("REBALANCE_IN_PROGRESS");
    expect(script.call("join").message.request.memberId).toBe("me");
  });

  test.each(["FENCED_INSTANCE_ID", "INCONSISTENT_GROUP_PROTOCOL", "INVALID_SESSION_TIMEOUT"] as const)(
    "GM5 %s ends the member",
    (error) => {
      const script = new Script();
      script.step({ type: "start" });
      script.found();
      script.joined({ error });
      expect(script.take("ended").error).toBe(error);
      expect(script.member.wakeAtMs).toBeNull();
    },
  );
});

describe("rebalance", () => {
  test("GM6 an eager member revokes all partitions before it rejoins", () => {
    const script = Script.stable({}, 0, 1);
    script.pass(3_000);
    script.heartbeat("REBALANCE_IN_PROGRESS");
    expect(names(script.take("revoke").partitions)).toEqual(["orders/0", "orders/1"]);
    expect(script.effects).toEqual([]);
    expect(script.member.canCommit).toBe(true);
    script.step({ type: "revoked" });
    const { message } = script.call("join");
    expect(readSubscription(message.request.protocols[0]!.metadata)!.owned).toEqual([]);
  });

  test("GM7 an unconfirmed revocation ends after half of the rebalance timeout", () => {
    const script = Script.stable({ maxPollIntervalMs: 20_000 }, 0);
    script.pass(3_000);
    script.heartbeat("REBALANCE_IN_PROGRESS");
    script.take("revoke");
    script.step({ type: "poll" });
    script.pass(3_000);
    script.heartbeat("REBALANCE_IN_PROGRESS");
    script.pass(3_000);
    script.heartbeat("REBALANCE_IN_PROGRESS");
    script.pass(3_000);
    script.heartbeat("REBALANCE_IN_PROGRESS");
    script.pass(1_000);
    expect(script.call("join").message.request.memberId).toBe("me");
  });

  test("GM8 a cooperative member keeps reading, revokes only the removed partitions, and then rejoins", () => {
    const script = Script.stable({ assignors: ["cooperative-sticky"] }, 0, 1);
    script.pass(3_000);
    script.heartbeat("REBALANCE_IN_PROGRESS");
    const owned = readSubscription(script.effects[0]!.type === "call" ? joinBytes(script) : new Uint8Array())!.owned;
    expect(names(owned)).toEqual(["orders/0", "orders/1"]);
    script.joined({ generation: 2, protocol: "cooperative-sticky" });
    script.synced(0);
    expect(script.take("assigned")).toMatchObject({ partitions: [{ partition: 0 }], added: [], generation: 2 });
    expect(names(script.take("revoke").partitions)).toEqual(["orders/1"]);
    script.step({ type: "revoked" });
    expect(names(readSubscription(joinBytes(script))!.owned)).toEqual(["orders/0"]);
  });

  test("GM9 the leader triggers a rebalance when a topic grows, and followers do not", () => {
    const script = new Script();
    script.step({ type: "start" });
    script.found();
    script.joined({ leader: "me", members: ["me"] });
    script.synced(0, 1, 2, 3);
    script.take("assigned");
    script.step({ type: "metadata" });
    expect(script.effects).toEqual([]);
    script.counts.set("orders", 5);
    script.step({ type: "metadata" });
    expect(script.take("revoke").partitions).toHaveLength(4);

    const follower = Script.stable({}, 0);
    follower.counts.set("orders", 5);
    follower.step({ type: "metadata" });
    expect(follower.effects).toEqual([]);
  });
});

test.each(["a topic grows", "the subscription changes"])(
  "GM9 a change during the join takes effect after it: %s",
  (what) => {
    const script = new Script();
    script.step({ type: "start" });
    script.found();
    script.joined({ leader: "me", members: ["me"] });
    if (what === "a topic grows") script.counts.set("orders", 5);
    script.step(what === "a topic grows" ? { type: "metadata" } : { type: "subscribe", topics: ["orders", "bills"] });
    script.synced(0, 1, 2, 3);
    script.take("assigned");
    expect(script.take("revoke").partitions).toHaveLength(4);
  },
);

describe("failures", () => {
  test.each([
    ["UNKNOWN_MEMBER_ID", ""],
    ["ILLEGAL_GENERATION", "me"],
  ] as const)("GM10 %s: the partitions are lost, and the member rejoins as %j", (error, memberId) => {
    const script = Script.stable({}, 0, 1);
    script.pass(3_000);
    script.heartbeat(error);
    expect(names(script.take("lost").partitions)).toEqual(["orders/0", "orders/1"]);
    expect(script.call("join").message.request.memberId).toBe(memberId);
  });

  test("GM11 the member keeps its partitions while it rediscovers the coordinator", () => {
    const script = Script.stable({}, 0);
    script.pass(3_000);
    const { call } = script.call("heartbeat");
    script.step({ type: "failed", call });
    // No tick can help while the lookup is in flight, and one that stayed due would make the driver spin.
    expect(script.member.wakeAtMs).toBeGreaterThan(60_000);
    script.found(3);
    script.pass(3_000);
    expect(script.call("heartbeat").to).toBe(3);
    expect(names(script.member.owned)).toEqual(["orders/0"]);
  });

  test("GM12 without a poll for max.poll.interval the member leaves and gives the reason", () => {
    const script = Script.stable({ maxPollIntervalMs: 10_000 }, 0);
    for (let i = 0; i < 3; i++) {
      script.pass(3_000);
      script.heartbeat();
    }
    script.pass(1_000);
    const leave = script.call("leave").message.request.members[0]!;
    expect(leave).toMatchObject({
      memberId: "me",
      reason: expect.stringContaining("the client did not poll for 10 s"),
    });
    expect(script.take("ended")).toMatchObject({ error: null });
  });

  test.each([
    [null, true, ["call", "ended"]],
    ["a", false, ["call", "ended"]],
    ["a", true, ["ended"]],
  ])("GM15 instance id %j, temporary leave %j: %j", (instanceId, isTemporary, effects) => {
    const script = Script.stable({ instanceId }, 0);
    script.step({ type: "leave", reason: "closed", isTemporary });
    expect(script.effects.map(({ type }) => type)).toEqual(effects);
  });

  test("GM13 the outcome of a superseded request is ignored", () => {
    const script = new Script();
    script.step({ type: "start" });
    const { call } = script.call("find");
    script.step({ type: "failed", call });
    script.pass(100);
    const second = script.effects.length;
    script.step({ type: "failed", call });
    expect(script.effects).toHaveLength(second);
    expect(script.member.state).toBe("finding");
  });

  test.each(["heartbeat", "commit"])("GM13 an error for a %s of an earlier generation is ignored", (of) => {
    const script = Script.stable({ assignors: ["cooperative-sticky"] }, 0);
    script.pass(3_000);
    const { call } = script.call("heartbeat");
    script.step({ type: "subscribe", topics: ["orders", "bills"] });
    script.joined({ generation: 2, protocol: "cooperative-sticky" });
    script.synced(0);
    script.take("assigned");
    const body = newHeartbeatResponse({ errorCode: errorCode("ILLEGAL_GENERATION") });
    if (of === "heartbeat") script.step({ type: "response", call, response: { kind: "heartbeat", body } });
    else script.step({ type: "commitRejected", error: "ILLEGAL_GENERATION", generation: 1 });
    expect(script.effects).toEqual([]);
    expect(names(script.member.owned)).toEqual(["orders/0"]);
  });
});

/** The subscription of the oldest effect, which must be a join. The effect is not removed. */
function joinBytes(script: Script): Uint8Array {
  const effect = script.effects[0]!;
  if (effect.type !== "call" || effect.message.kind !== "join") throw new Error(`no join but ${effect.type}`);
  return effect.message.request.protocols[0]!.metadata;
}

describe("a custom assignor", () => {
  const customAssignor: CustomAssignor = {
    name: "tasks",
    userData: () => Uint8Array.of(7),
    assign: (members) =>
      new Map(members.map(({ memberId }) => [memberId, { partitions: [], userData: Uint8Array.of(members.length) }])),
  };

  test("GM25 is the only protocol offered, and its user data reaches the members", () => {
    const script = new Script({ customAssignor });
    script.step({ type: "start" });
    script.found();
    expect(script.effects[0]).toMatchObject({ message: { request: { protocols: [{ name: "tasks" }] } } });
    script.joined({ leader: "me", protocol: "tasks", members: ["me", "you"] });
    const { call, message } = script.call("sync");
    const body = newSyncGroupResponse({ assignment: message.request.assignments[0]!.assignment });
    script.step({ type: "response", call, response: { kind: "sync", body } });
    expect([...script.take("assigned").userData!]).toEqual([2]);
  });

  test("GM16 a rejoin keeps the partitions, and one that is requested during a rebalance follows it", () => {
    const script = Script.stable({ customAssignor }, 0);
    script.step({ type: "rejoin", reason: "first" });
    script.step({ type: "rejoin", reason: "second" });
    script.joined({ generation: 2 });
    script.synced(0);
    script.take("assigned");
    expect(script.effects).toMatchObject([{ message: { request: { reason: "second" } } }]);
    script.joined({ generation: 3 });
    script.synced(0);
    script.take("assigned");
    expect(script.effects).toEqual([]);
  });

  test("GM17 a member that has missed a generation loses its partitions before it can use the new one", () => {
    const script = Script.stable({ customAssignor }, 0);
    script.step({ type: "rejoin", reason: "test" });
    script.joined({ generation: 3 });
    expect(names(script.take("lost").partitions)).toEqual(["orders/0"]);
    script.synced(0);
    expect(names(script.take("assigned").added)).toEqual(["orders/0"]);
  });
});
