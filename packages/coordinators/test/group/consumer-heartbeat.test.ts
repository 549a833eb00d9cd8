import type { ConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { writeEmbeddedAssignment } from "../../src/group/embedded-protocol.ts";
import { ConsumerTest } from "./consumers.ts";
import { errorOf, WALL_MS } from "./test-group.ts";

type Fields = Partial<ConsumerGroupHeartbeatRequest>;
const FULL = { rebalanceTimeoutMs: 4_000, subscribedTopicNames: ["t"], topicPartitions: [] };

/** The static member a is alone in epoch 2. */
function joined(fields: Fields = {}) {
  const group = new ConsumerTest({ t: 2, u: 1 });
  const a = group.consumer("a", { instanceId: "i", rackId: "r", rebalanceTimeoutMs: 4_000, ...fields });
  a.beat();
  return { group, a, beat: (more: Fields = {}) => group.beat({ memberId: "a", memberEpoch: 2, ...more }) };
}

describe("a heartbeat", () => {
  test.each<[Fields, string]>([
    [{ memberEpoch: -1, groupId: "other" }, "GROUP_ID_NOT_FOUND"],
    [{ memberEpoch: -1, memberId: "x" }, "UNKNOWN_MEMBER_ID"],
    [{ memberEpoch: -2, instanceId: "x" }, "UNKNOWN_MEMBER_ID"],
    [{ memberEpoch: -2, memberId: "x", instanceId: "i" }, "FENCED_INSTANCE_ID"],
    [{ memberEpoch: 1, topicPartitions: [] }, "FENCED_MEMBER_EPOCH"],
    [{ memberEpoch: -1, memberId: "" }, "INVALID_REQUEST"],
    [{ memberId: "" }, "INVALID_REQUEST"],
  ])("of version 0 with %j gets %s and a message (GC70)", (fields, error) => {
    const { group } = joined();
    const reply = group.beat({ memberId: "a", memberEpoch: 2, ...fields }, { apiVersion: 0 });
    expect([errorOf(reply), group.line]).toEqual([error, "Stable 2 (1)"]);
    expect(reply.errorMessage).toBeTruthy();
  });

  test.each<[Fields, boolean]>([
    [{}, true],
    [{ subscribedTopicNames: null, subscribedTopicRegex: "" }, true],
    [{ subscribedTopicNames: null }, false],
    [{ rebalanceTimeoutMs: -1 }, false],
    [{ topicPartitions: null }, false],
  ])("that is full except for %j gets the unchanged assignment: %s", (fields, expected) => {
    expect(joined().beat({ ...FULL, ...fields }).assignment !== null).toBe(expected);
  });

  test.each<[Fields, number]>([
    [{ serverAssignor: "range" }, 3],
    [{ serverAssignor: "uniform" }, 2],
    [{ subscribedTopicNames: ["t", "t"] }, 2],
    [{ subscribedTopicRegex: "" }, 2],
    [{ subscribedTopicRegex: "none" }, 3],
    [{ rebalanceTimeoutMs: 1 }, 2],
  ])("with %j leads to epoch %i (GC71)", (fields, epoch) => {
    expect(joined().beat(fields).memberEpoch).toBe(epoch);
  });

  test("without changes writes and reports nothing, even after an unrelated topic has changed", () => {
    const { group, beat } = joined({ serverAssignor: "range" });
    const before = group.log.length;
    group.coordinator.takeChanged();
    group.topics.set("u", 5);
    beat();
    expect([group.log.length, group.coordinator.takeChanged().size]).toEqual([before, 0]);
    beat({ rackId: "other" });
    expect([group.log.length, ...group.coordinator.takeChanged()]).toEqual([before + 1, "g"]);
  });

  test.each<Fields>([{ rackId: "other" }, { topicPartitions: [] }, { memberEpoch: -1 }])(
    "with %j needs a writable partition (GC79)",
    (fields) => {
      const { group, beat } = joined();
      group.writeError = "NOT_ENOUGH_REPLICAS";
      expect(errorOf(beat(fields))).toBe("COORDINATOR_NOT_AVAILABLE");
    },
  );

  test("extends the session while the partition is unwritable (GC79)", () => {
    const { group, beat } = joined();
    group.pass(44_000);
    group.writeError = "NOT_ENOUGH_REPLICAS";
    beat();
    group.writeError = null;
    group.pass(44_999);
    expect(group.line).toBe("Stable 2 (1)");
  });

  test("revokes an unsubscribed topic at once, and polls quickly until the next assignment (GC72, GC78)", () => {
    const { group, beat } = joined();
    Object.assign(group.topics.config, { assignmentIntervalMs: 1_000, isHeartbeatIntervalSet: true });
    expect(beat({ subscribedTopicNames: ["u"] })).toMatchObject({
      memberEpoch: 2,
      assignment: { topicPartitions: [] },
    });
    group.pass(999);
    expect(beat({ topicPartitions: [] })).toMatchObject({ memberEpoch: 2, heartbeatIntervalMs: 500 });
    group.pass(1);
    expect(beat()).toMatchObject({ memberEpoch: 3, heartbeatIntervalMs: 5_000 });
  });
});

test("joins, departures and state changes are reported once each", () => {
  const { group, a } = joined();
  a.beat();
  group.failOver();
  expect([...group.coordinator.takeChanged(), ...group.coordinator.ids()]).toEqual(["g", "g"]);
  group.pass(7);
  expect(a.leave()).toMatchObject({ memberId: "a", memberEpoch: -1 });
  expect(group.events).toMatchObject([
    { type: "memberJoined", groupId: "g", memberId: "a", groupInstanceId: "i", clientId: "c", clientHost: "/h" },
    { type: "stateChanged", from: "Empty", to: "Stable", generation: 2, memberCount: 1 },
    { type: "memberLeft", memberId: "a", groupInstanceId: "i" },
    { type: "stateChanged", from: "Stable", to: "Empty", generation: 3, memberCount: 0 },
  ]);
  for (const { reason } of group.events) expect(reason).toBeTruthy();
  expect(group.group).toMatchObject({ protocolType: "consumer", protocolName: null, stateSinceMs: WALL_MS + 7 });
  expect(group.coordinator.nextDeadlineMs()).toBe(600_000);
});

describe("a pending revocation", () => {
  test("is described as owned, unless its topic is deleted", () => {
    const { group, beat } = joined();
    beat({ subscribedTopicNames: ["u"] });
    expect(group.describeConsumers().members).toMatchObject([
      {
        rackId: "r",
        assignment: { topicPartitions: [{ topicName: "t", partitions: [0, 1] }] },
        targetAssignment: { topicPartitions: [{ topicName: "u", partitions: [0] }] },
      },
    ]);
    expect(group.group.members[0]!.assignment).toEqual(
      writeEmbeddedAssignment([{ topic: "t", partitions: [0, 1] }], 0),
    );
    group.topics.set("t", 0);
    expect(group.describeConsumers().members[0]!.assignment.topicPartitions).toEqual([]);
    expect(group.group.members[0]!.assignment).toEqual(writeEmbeddedAssignment([], 0));
  });

  test.each([
    ["u", 4_000],
    ["t", 45_000],
  ])("alone restarts the rebalance timeout in a new coordinator: %s, %i ms (GC5)", (topic, timeoutMs) => {
    const { group, beat } = joined();
    beat({ subscribedTopicNames: [topic] });
    group.pass(3_000);
    group.failOver();
    group.pass(timeoutMs - 1);
    expect(group.group.members).toHaveLength(1);
    group.pass(1);
    expect(group.group.members).toHaveLength(0);
  });
});

describe("a regular expression (GC77)", () => {
  test("is resolved at most once a second, and only other matches change the epoch", () => {
    const { group, a } = joined({ subscribedTopicRegex: "t.*" });
    group.topics.set("t2", 1);
    group.pass(999);
    expect(a.beat().memberEpoch).toBe(2);
    group.pass(1);
    expect(a.beat().memberEpoch).toBe(3);
    group.topics.set("v", 1);
    group.pass(1_000);
    expect(a.beat().memberEpoch).toBe(3);
    const before = group.log.length;
    group.pass(1_000);
    a.beat();
    expect(group.log).toHaveLength(before);
  });

  test("protects its topics' offsets until its last subscriber leaves", () => {
    const { group, a } = joined({ subscribedTopicRegex: "t.*" });
    expect(group.deleteOffsets("t")).toBe("GROUP_SUBSCRIBED_TO_TOPIC");
    a.leave();
    expect(group.deleteOffsets("t")).toBe("NONE");
  });

  test("is resolved only with its subscriber's permissions", () => {
    const { group } = joined({ subscribedTopicRegex: "t.*" });
    Object.assign(group.topics, { hasAuthorizer: true });
    for (const name of ["t2", "t3"]) group.topics.set(name, 1);
    group.pass(1_000);
    group.consumer("b", { subscribedTopicNames: ["u"] }).beat();
    group.consumer("b").leave();
    group.beat({ memberId: "a", memberEpoch: 2 }, { mayDescribeTopic: (name) => name !== "t2" });
    expect(group.describeConsumers().members[0]!.assignment.topicPartitions.map(({ topicName }) => topicName)).toEqual([
      "t",
      "t3",
    ]);
  });
});

test("a new group is hidden until its first record is committed", () => {
  const group = new ConsumerTest();
  const list = (...statesFilter: string[]) =>
    group.call<"listGroups">({ type: "listGroups", statesFilter, typesFilter: [] }).length;
  const seen = () => [group.line, errorOf(group.describeConsumers()), list(), ...group.coordinator.ids()];
  group.commitsAtOnce = false;
  group.sendBeat({ ...FULL, memberId: "a" });
  expect(seen()).toEqual(["none", "GROUP_ID_NOT_FOUND", 0]);
  group.commitAll();
  expect(seen()).toEqual(["Stable 2 (1)", "NONE", 1, "g"]);
  expect([list(" STABLE "), list("Empty")]).toEqual([1, 0]);
});
