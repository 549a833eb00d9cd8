import { errorCode, type ErrorName, type Uuid } from "@vitrine/core";
import { newConsumerGroupHeartbeatResponse, newFindCoordinatorResponse } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import type { MemberSettings } from "../../src/group-member/index.ts";
import { names, Script } from "./script.ts";

const INTERVAL_MS = 5_000;
const INCREMENTAL = { rebalanceTimeoutMs: -1, subscribedTopicNames: null, serverAssignor: null, topicPartitions: null };

function topic(topicId: string, ...partitions: number[]) {
  return { topicId: topicId as Uuid, partitions };
}

function orders(...partitions: number[]) {
  return [topic("orders-id", ...partitions)];
}

interface Response {
  readonly epoch?: number;
  readonly assignment?: ReturnType<typeof orders>;
  readonly error?: ErrorName;
  readonly message?: string;
}

/** Responds to the oldest effect, which must be a heartbeat, and returns its request. */
function respond(script: Script, { epoch, assignment, error = "NONE", message }: Response = {}) {
  const { call, message: sent } = script.call("consumerHeartbeat");
  const body = newConsumerGroupHeartbeatResponse({
    errorCode: errorCode(error),
    errorMessage: message ?? null,
    memberEpoch: epoch ?? sent.request.memberEpoch,
    heartbeatIntervalMs: INTERVAL_MS,
    assignment: assignment === undefined ? null : { topicPartitions: assignment },
  });
  script.step({ type: "response", call, response: { kind: "consumerHeartbeat", body } });
  return sent.request;
}

function joining(settings: Partial<MemberSettings> = {}): Script {
  const script = new Script({ groupProtocol: "consumer", ...settings });
  script.step({ type: "start" });
  script.found(2);
  return script;
}

/** A member that owns partitions 0 and 1 in epoch 1, and whose next heartbeat is in flight. */
function stable(settings: Partial<MemberSettings> = {}): Script {
  const script = joining(settings);
  respond(script, { epoch: 1, assignment: orders(0, 1) });
  script.take("assigned");
  respond(script);
  script.pass(INTERVAL_MS);
  return script;
}

/** A member that is revoking partition 1. */
function revoking(settings: Partial<MemberSettings> = {}): Script {
  const script = stable(settings);
  respond(script, { assignment: orders(0) });
  expect(names(script.take("revoke").partitions)).toEqual(["orders/1"]);
  return script;
}

describe("heartbeats", () => {
  test("GM51 GM52 the member joins with a full heartbeat, acknowledges, and then sends only its epoch", () => {
    const script = joining({ serverAssignor: "range", instanceId: "a" });
    expect(script.member).toMatchObject({ state: "joining", generation: -1, canCommit: false });
    const join = respond(script, { epoch: 7, assignment: orders(3, 1) });
    expect(join).toMatchObject({
      groupId: "billing",
      memberId: expect.stringMatching(/^[\w-]{22}$/),
      memberEpoch: 0,
      instanceId: "a",
      rebalanceTimeoutMs: 300_000,
      subscribedTopicNames: ["orders"],
      serverAssignor: "range",
      topicPartitions: [],
    });
    expect(names(script.take("assigned").added)).toEqual(["orders/1", "orders/3"]);
    expect(script.member).toMatchObject({ state: "stable", generation: 7, canCommit: true });
    expect(respond(script)).toMatchObject({ ...INCREMENTAL, memberEpoch: 7, topicPartitions: orders(1, 3) });
    script.pass(INTERVAL_MS - 1);
    expect(script.effects).toEqual([]);
    script.pass(1);
    expect(respond(script)).toMatchObject({ ...INCREMENTAL, memberId: join.memberId, instanceId: "a" });
  });

  test("GM51 the member may shorten the coordinator's heartbeat interval", () => {
    const script = joining({ heartbeatIntervalMaxMs: 500 });
    respond(script, { epoch: 1, assignment: [] });
    script.take("assigned");
    respond(script);
    script.pass(499);
    expect(script.effects).toEqual([]);
    script.pass(1);
    expect(respond(script)).toMatchObject(INCREMENTAL);
  });

  test("GM51 an empty first assignment is reported, and a new epoch alone is not", () => {
    const script = joining();
    respond(script, { epoch: 1, assignment: [] });
    expect(script.take("assigned").partitions).toEqual([]);
    respond(script, { epoch: 2, assignment: [] });
    expect(script.effects).toEqual([]);
    expect(script.member.generation).toBe(2);
  });

  test("GM53 a subscription change is sent at once, or after the heartbeat in flight", () => {
    const script = stable();
    script.step({ type: "subscribe", topics: ["orders", "bills"] });
    script.pass(2 * INTERVAL_MS);
    expect(script.effects).toHaveLength(1);
    respond(script);
    expect(respond(script)).toMatchObject({ ...INCREMENTAL, subscribedTopicNames: ["orders", "bills"] });
    script.step({ type: "subscribe", topics: [] });
    expect(respond(script).subscribedTopicNames).toEqual([]);
  });
});

describe("reconciliation", () => {
  test("GM54 partitions are revoked before the acknowledgement, and before others are added", () => {
    const script = stable();
    respond(script, { assignment: orders(0, 2) });
    expect(names(script.take("revoke").partitions)).toEqual(["orders/1"]);
    expect(script.member.canCommit).toBe(true);
    script.pass(INTERVAL_MS);
    expect(respond(script, { error: "COORDINATOR_LOAD_IN_PROGRESS" })).toMatchObject(INCREMENTAL);
    script.pass(100);
    expect(respond(script, { assignment: orders(0, 2) }).topicPartitions).toEqual(orders(0, 1));
    expect(script.effects).toEqual([]);
    script.step({ type: "revoked" });
    expect(script.take("assigned")).toMatchObject({ partitions: [{ partition: 0 }], added: [] });
    expect(respond(script, { epoch: 2 }).topicPartitions).toEqual(orders(0));
    expect(script.take("assigned")).toMatchObject({ added: [{ partition: 2 }], generation: 2 });
  });

  test("GM54 an assignment that arrives during a revocation is applied after it", () => {
    const script = revoking();
    script.pass(INTERVAL_MS);
    respond(script, { assignment: [] });
    expect(script.effects).toEqual([]);
    script.step({ type: "revoked" });
    script.take("assigned");
    expect(respond(script).topicPartitions).toEqual(orders(0));
    expect(names(script.take("revoke").partitions)).toEqual(["orders/0"]);
  });

  test("GM7 an unconfirmed revocation is acknowledged after half of the rebalance timeout", () => {
    const script = revoking({ maxPollIntervalMs: 9_800 });
    script.step({ type: "poll" });
    script.pass(4_900);
    expect(names(script.take("assigned").partitions)).toEqual(["orders/0"]);
    expect(respond(script).topicPartitions).toEqual(orders(0));
  });

  function withUnknownPartitions(): Script {
    const script = joining({ topics: ["orders", "bills"] });
    respond(script, { epoch: 1, assignment: [...orders(0, 4), topic("bills-id", 0)] });
    expect(names(script.take("assigned").partitions)).toEqual(["orders/0"]);
    script.take("refreshMetadata");
    expect(respond(script).topicPartitions).toEqual(orders(0));
    script.take("refreshMetadata");
    script.step({ type: "metadata" });
    expect(script.effects).toEqual([]);
    return script;
  }

  test("GM56 topic ids and partitions that the metadata lacks are added once it has them", () => {
    const script = withUnknownPartitions();
    script.counts.set("orders", 5).set("bills", 1);
    script.topicIds.set("bills", "bills-id" as Uuid);
    script.step({ type: "metadata" });
    respond(script);
    expect(names(script.take("assigned").added)).toEqual(["orders/4", "bills/0"]);
    expect(respond(script).topicPartitions).toEqual([...orders(0, 4), topic("bills-id", 0)]);
    expect(script.effects).toEqual([]);
  });

  test("GM55 GM56 a partition that is withdrawn before it was added is acknowledged and never owned", () => {
    const script = withUnknownPartitions();
    script.pass(INTERVAL_MS);
    script.counts.set("orders", 5);
    script.step({ type: "metadata" });
    respond(script, { assignment: orders(0) });
    expect(respond(script).topicPartitions).toEqual(orders(0));
    expect(script.effects).toEqual([]);
  });

  test("GM57 a recreated topic's old partitions are revoked before the new ones are added", () => {
    const script = stable();
    script.topicIds.set("orders", "new-id" as Uuid);
    respond(script, { error: "COORDINATOR_LOAD_IN_PROGRESS" });
    script.pass(100);
    expect(respond(script, { epoch: 2, assignment: [topic("new-id", 0)] }).topicPartitions).toEqual(orders(0, 1));
    expect(names(script.take("revoke").partitions)).toEqual(["orders/0", "orders/1"]);
    script.step({ type: "revoked" });
    script.take("assigned");
    expect(respond(script).topicPartitions).toEqual([]);
    expect(names(script.take("assigned").added)).toEqual(["orders/0"]);
    expect(respond(script).topicPartitions).toEqual([topic("new-id", 0)]);
  });
});

describe("failures", () => {
  test.each(["FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID", "GROUP_ID_NOT_FOUND"] as const)(
    "GM58 %s: all partitions are lost, even during a revocation, and the member rejoins",
    (error) => {
      const script = revoking();
      script.pass(INTERVAL_MS);
      const { memberId } = respond(script, { error });
      expect(names(script.take("lost").partitions)).toEqual(["orders/0", "orders/1"]);
      script.step({ type: "revoked" });
      expect(script.member.canCommit).toBe(false);
      const join = respond(script, { epoch: 5, assignment: orders(0) });
      expect(join).toMatchObject({ memberId, memberEpoch: 0, subscribedTopicNames: ["orders"], topicPartitions: [] });
      expect(names(script.take("assigned").added)).toEqual(["orders/0"]);
    },
  );

  test.each(["NOT_COORDINATOR", "COORDINATOR_NOT_AVAILABLE", "no response"] as const)(
    "GM59 GM52 %s: the member keeps its partitions and sends a full heartbeat to the new coordinator",
    (error) => {
      const script = stable();
      if (error === "no response") script.step({ type: "failed", call: script.call("consumerHeartbeat").call });
      else respond(script, { error });
      script.step({ type: "subscribe", topics: ["orders", "bills"] });
      expect(script.effects).toEqual([]);
      script.pass(100);
      const body = newFindCoordinatorResponse({ errorCode: errorCode("COORDINATOR_NOT_AVAILABLE") });
      script.step({ type: "response", call: script.call("find").call, response: { kind: "find", body } });
      script.pass(100);
      script.found(3);
      expect(script.effects).toMatchObject([{ to: 3 }]);
      expect(respond(script, { assignment: orders(0, 1) })).toMatchObject({
        memberEpoch: 1,
        rebalanceTimeoutMs: 300_000,
        subscribedTopicNames: ["orders", "bills"],
        topicPartitions: orders(0, 1),
      });
      expect(script.effects).toEqual([]);
    },
  );

  test.each(["UNRELEASED_INSTANCE_ID", "FENCED_INSTANCE_ID", "UNSUPPORTED_ASSIGNOR", "GROUP_ID_NOT_FOUND"] as const)(
    "GM60 %s ends a joining member with the coordinator's message",
    (error) => {
      const script = joining();
      respond(script, { error, message: "details" });
      expect(script.effects).toEqual([{ type: "ended", error, reason: "details" }]);
      expect(script.member.wakeAtMs).toBeNull();
    },
  );

  test.each(["unknown", "disabled"])("GM60 a cluster where the API is %s is reported as unsupported", (api) => {
    const script = joining();
    if (api === "disabled") respond(script, { error: "UNSUPPORTED_VERSION" });
    else script.step({ type: "failed", call: script.call("consumerHeartbeat").call, isUnsupported: true });
    const reason = expect.stringContaining('use the group protocol "classic"');
    expect(script.take("ended")).toMatchObject({ error: "UNSUPPORTED_VERSION", reason });
  });

  test("GM62 GM14 a stale commit triggers a heartbeat, and can be retried until a partition changes hands", () => {
    const script = stable();
    const [retained, moved] = script.member.owned.map((at) => [at]);
    const fences = () => [script.member.commitFence(retained!), script.member.commitFence(moved!)];
    const before = fences();
    respond(script);
    script.step({ type: "commitRejected", error: "STALE_MEMBER_EPOCH", generation: 1 });
    respond(script, { epoch: 2, assignment: orders(0) });
    script.take("revoke");
    expect(fences()).toEqual(before);
    script.step({ type: "revoked" });
    script.take("assigned");
    expect(fences()[1]).not.toBe(before[1]);
    respond(script, { epoch: 3, assignment: orders(0, 1) });
    expect(fences()[0]).toBe(before[0]);
    expect(fences()[1]).not.toBe(before[1]);
  });
});

describe("leaving", () => {
  test.each([
    [null, "permanent", -1],
    [null, "temporary", -1],
    [null, "poll timeout", -1],
    ["a", "permanent", -1],
    ["a", "temporary", -2],
    ["a", "poll timeout", -2],
  ])("GM61 GM12 instance id %j, %s: epoch %i", (instanceId, cause, memberEpoch) => {
    const script = stable({ instanceId });
    script.call("consumerHeartbeat");
    if (cause === "poll timeout") script.pass(300_000);
    else script.step({ type: "leave", reason: "closed", isTemporary: cause === "temporary" });
    expect(script.call("consumerLeave").message.request).toMatchObject({ instanceId, memberEpoch });
    expect(script.take("ended").error).toBeNull();
  });

  test("GM61 a leave is sent as soon as the join is in flight, and not before", () => {
    const finding = new Script({ groupProtocol: "consumer" });
    finding.step({ type: "start" });
    for (const script of [finding, joining()]) {
      script.effects = [];
      script.step({ type: "leave", reason: "closed" });
      expect(script.effects.map(({ type }) => type)).toEqual(script === finding ? ["ended"] : ["call", "ended"]);
    }
  });
});
