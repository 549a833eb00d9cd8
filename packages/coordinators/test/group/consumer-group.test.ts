import type { ConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { ClassicConsumer } from "./classic-consumer.ts";
import { ConsumerTest } from "./consumers.ts";
import { errorOf } from "./test-group.ts";

const all = (topic: string, count: number) => Array.from({ length: count }, (_, at) => `${topic}:${at}`);
const joining = { memberId: "m", rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["t"], topicPartitions: [] };

describe("joining", () => {
  test("GC71 the first member gets all partitions with its first heartbeat", () => {
    const group = new ConsumerTest();
    const a = group.consumer("a");
    expect(a.beat()).toMatchObject({ errorCode: 0, memberId: "a", memberEpoch: 2, heartbeatIntervalMs: 250 });
    expect(a.has).toEqual(all("t", 6));
    expect(group.line).toBe("Stable 2 (1)");
  });

  test.each<[string, Partial<ConsumerGroupHeartbeatRequest>, string]>([
    ["no member id", { ...joining, memberId: " " }, "MemberId can't be empty"],
    ["an empty group", { ...joining, groupId: "" }, "GroupId can't be empty"],
    ["an empty instance id", { ...joining, instanceId: "" }, "InstanceId can't be empty"],
    ["an empty rack", { ...joining, rackId: "" }, "RackId can't be empty"],
    ["no rebalance timeout", { ...joining, rebalanceTimeoutMs: -1 }, "RebalanceTimeoutMs must be provided"],
    ["partitions", { ...joining, topicPartitions: null }, "TopicPartitions must be empty"],
    ["no subscription", { ...joining, subscribedTopicNames: null }, "Either SubscribedTopicNames"],
    ["an invalid epoch", { memberId: "m", memberEpoch: -3 }, "MemberEpoch is invalid"],
    ["a static leave without an instance id", { memberId: "m", memberEpoch: -2 }, "InstanceId can't be null"],
  ])("GC70 a request with %s gets INVALID_REQUEST with a message", (_what, fields, why) => {
    const reply = new ConsumerTest().beat(fields);
    expect(errorOf(reply)).toBe("INVALID_REQUEST");
    expect(reply.errorMessage).toContain(why);
  });

  test("GC70 other invalid requests have their own errors, and version 0 is given a member id", () => {
    const group = new ConsumerTest({ t: 6 }, { consumerMaxSize: 1 });
    const error = (fields: Partial<ConsumerGroupHeartbeatRequest>) => errorOf(group.beat(fields));
    expect(error({ memberId: "m", memberEpoch: 3 })).toBe("GROUP_ID_NOT_FOUND");
    expect(error({ ...joining, serverAssignor: "mine" })).toBe("UNSUPPORTED_ASSIGNOR");
    const { memberId, memberEpoch } = group.beat({ ...joining, memberId: "" }, { apiVersion: 0 });
    expect([memberId?.length, memberEpoch]).toEqual([22, 2]);
    expect(error(joining)).toBe("GROUP_MAX_SIZE_REACHED");
    expect(error({ memberId: "m", memberEpoch: 2 })).toBe("UNKNOWN_MEMBER_ID");
    expect(error({ memberId: memberId!, memberEpoch: 3 })).toBe("FENCED_MEMBER_EPOCH");
    expect(error({ memberId: memberId!, memberEpoch: 1 })).toBe("FENCED_MEMBER_EPOCH");
  });

  test("GC70 the previous epoch is accepted if the member owns only assigned partitions", () => {
    const group = new ConsumerTest();
    const a = group.consumer("a");
    a.beat();
    group.topics.set("t", 8);
    const before = { epoch: a.epoch, topicPartitions: a.listOwned() };
    a.beat();
    const again = (memberEpoch: number) => ({ memberId: "a", memberEpoch, topicPartitions: before.topicPartitions });
    expect(group.beat(again(before.epoch)).memberEpoch).toBe(before.epoch + 1);
    const more = [{ topicId: before.topicPartitions[0]!.topicId, partitions: [0, 99] }];
    expect(errorOf(group.beat({ ...again(before.epoch), topicPartitions: more }))).toBe("FENCED_MEMBER_EPOCH");
  });
});

describe("balancing", () => {
  test("GC74 GC78 a partition is reassigned only after its owner has acknowledged the revocation", () => {
    const group = new ConsumerTest();
    group.topics.config = { ...group.topics.config, isHeartbeatIntervalSet: true };
    const [a, b] = [group.consumer("a"), group.consumer("b")];
    a.beat();
    expect(b.beat().heartbeatIntervalMs).toBe(500);
    expect([b.epoch, b.has]).toEqual([3, []]);
    expect(group.describeConsumers()).toMatchObject({ groupState: "Reconciling", groupEpoch: 3, assignmentEpoch: 3 });
    const response = a.beat();
    expect([a.epoch, response.assignment!.topicPartitions[0]!.partitions.length]).toEqual([2, 3]);
    b.beat();
    expect(b.has).toEqual([]);
    a.beat();
    expect(a.epoch).toBe(3);
    expect(b.beat().heartbeatIntervalMs).toBe(5_000);
    expect([...a.has, ...b.has].toSorted()).toEqual(all("t", 6));
    expect(group.line).toBe("Stable 3 (2)");
    expect(errorOf(a.leave())).toBe("NONE");
    group.settle([b]);
    expect(b.has.toSorted()).toEqual(all("t", 6));
  });

  test("GC78 an unconfigured heartbeat interval grows with the coordinator's member count", () => {
    const group = new ConsumerTest();
    const nothing = { subscribedTopicNames: ["none"] };
    const intervals = Array.from(
      { length: 40 },
      (_, at) => group.consumer(`m${at}`, nothing).beat().heartbeatIntervalMs,
    );
    expect([1, 10, 20, 40].map((count) => intervals[count - 1])).toEqual([250, 250, 500, 1_000]);
  });

  test("GC71 GC72 new partitions are assigned with the next heartbeat after the assignment interval", () => {
    const group = new ConsumerTest();
    group.topics.config = { ...group.topics.config, assignmentIntervalMs: 1_000 };
    const a = group.consumer("a");
    a.beat();
    group.topics.set("t", 9);
    expect(a.beat()).toMatchObject({ memberEpoch: 2, heartbeatIntervalMs: 250 });
    expect(group.describeConsumers()).toMatchObject({ groupState: "Assigning", groupEpoch: 3, assignmentEpoch: 2 });
    group.pass(1_000);
    a.beat();
    expect([a.epoch, a.has]).toEqual([3, all("t", 9)]);
  });

  test("GC72 a coordinator whose clock is behind does not wait for the time of the last assignment", () => {
    const group = new ConsumerTest();
    group.topics.config = { ...group.topics.config, assignmentIntervalMs: 1_000 };
    const a = group.consumer("a");
    a.beat();
    group.clockBehindMs = 60_000;
    group.topics.set("t", 9);
    a.beat();
    expect(a.has).toEqual(all("t", 9));
  });

  test("GC72 the assignor that most members prefer is used", () => {
    const group = new ConsumerTest({ t: 4, u: 4 });
    const settings = { subscribedTopicNames: ["t", "u"], serverAssignor: "range" };
    const members = ["a", "b", "c"].map((id, at) =>
      group.consumer(id, at < 2 ? settings : { subscribedTopicNames: ["t", "u"] }),
    );
    group.settle(members);
    expect(group.describeConsumers().assignorName).toBe("range");
    for (const { has } of members) {
      const numbers = (topic: string) => has.filter((name) => name.startsWith(topic)).map((name) => name.slice(2));
      expect(numbers("t")).toEqual(numbers("u"));
    }
  });

  test("GC75 a member that does not revoke its partitions, or sends no heartbeats, is removed", () => {
    const group = new ConsumerTest();
    const [a, b] = [group.consumer("a"), group.consumer("b")];
    a.beat();
    b.beat();
    a.beat();
    for (let ms = 0; ms < 60_000; ms += 10_000) {
      group.pass(10_000);
      group.beat({ memberId: "a", memberEpoch: 2 });
      b.beat();
    }
    expect(errorOf(group.beat({ memberId: "a", memberEpoch: 2 }))).toBe("UNKNOWN_MEMBER_ID");
    group.settle([b]);
    expect(b.has).toHaveLength(6);
    group.pass(46_000);
    expect(group.line).toBe("Empty 5 (0)");
  });

  test("GC76 a returning static member gets its partitions under its new id, and the old id is fenced", () => {
    const group = new ConsumerTest();
    const instance = { instanceId: "i" };
    const [a, b] = [group.consumer("a", instance), group.consumer("b")];
    group.settle([a, b]);
    const before = a.has;
    const again = group.consumer("a2", instance);
    again.beat();
    expect(again.error).toBe("UNRELEASED_INSTANCE_ID");
    expect(errorOf(a.leave(-2))).toBe("NONE");
    group.settle([b]);
    again.beat();
    expect(again.has).toEqual(before);
    expect(errorOf(group.beat({ memberId: "a", memberEpoch: 3, ...instance }))).toBe("FENCED_INSTANCE_ID");
    again.leave(-2);
    group.pass(46_000);
    expect(group.line).toBe("Empty 5 (0)");
  });
});

describe("regular expressions", () => {
  test("GC77 expressions match entire names, including new topics; an invalid one is rejected with the reason", () => {
    const group = new ConsumerTest({ "orders-1": 1, "all-orders-1": 1 });
    const a = group.consumer("a", { subscribedTopicRegex: "orders-[0-9]+" });
    a.beat();
    expect(a.has).toEqual(["orders-1:0"]);
    group.topics.set("orders-2", 1);
    group.pass(1_000);
    a.beat();
    expect(a.has).toEqual(["orders-1:0", "orders-2:0"]);
    const reply = group.beat({ memberId: "a", memberEpoch: a.epoch, subscribedTopicRegex: "orders-(" });
    expect(errorOf(reply)).toBe("INVALID_REGULAR_EXPRESSION");
    expect(reply.errorMessage).toContain("missing closing )");
    const long = { memberId: "a", memberEpoch: a.epoch, subscribedTopicRegex: "x".repeat(10_001) };
    expect(group.beat(long).errorMessage).toContain("10000 characters");
    expect(group.beat({ memberId: "a", memberEpoch: a.epoch, subscribedTopicRegex: "" }).assignment).toEqual({
      topicPartitions: [],
    });
  });
});

describe("offsets", () => {
  const by = (memberId: string, generation: number) => ({ memberId, generation });

  test("GC80 a member commits with its epoch, or an older one for partitions that it has owned since then", () => {
    const group = new ConsumerTest({ t: 1, u: 1 });
    const a = group.consumer("a", { subscribedTopicNames: ["t", "u"] });
    a.beat();
    const topicId = group.topics.topic("t")!.id;
    const commit = (memberId: string, epoch: number, apiVersion = 9) =>
      group.commit(1, by(memberId, epoch), { apiVersion, topicId });
    expect(commit("a", 2)).toBe("NONE");
    group.topics.set("u", 2);
    a.beat();
    expect([a.epoch, commit("a", 2), commit("a", 1), commit("a", 4)]).toEqual([
      3,
      "NONE",
      "STALE_MEMBER_EPOCH",
      "STALE_MEMBER_EPOCH",
    ]);
    expect([commit("b", 3), commit("", -1), commit("a", 3, 8)]).toEqual([
      "UNKNOWN_MEMBER_ID",
      "UNKNOWN_MEMBER_ID",
      "UNSUPPORTED_VERSION",
    ]);
    a.leave();
    expect(commit("", -1)).toBe("NONE");
    expect(group.fetch()).toBe(1);
  });

  test("GC83 a consumer group is listed by its type, can be deleted when empty, and expires with its offsets", () => {
    const group = new ConsumerTest({ t: 1 });
    const a = group.consumer("a");
    a.beat();
    const list = (typesFilter: string[]) =>
      group.call<"listGroups">({ type: "listGroups", statesFilter: ["stable"], typesFilter });
    const listed = [{ groupId: "g", protocolType: "consumer", groupState: "Stable", groupType: "consumer" }];
    expect([list(["Consumer"]), list(["classic"])]).toEqual([listed, []]);
    expect(group.describeClassic()).toMatchObject({
      groupState: "Dead",
      errorMessage: "Group g is not a classic group.",
    });
    expect(group.deleteOffsets("t")).toBe("GROUP_SUBSCRIBED_TO_TOPIC");
    const errorOfDelete = () => errorOf(group.responseTo<{ errorCode: number }[]>(group.deleteGroup())![0]!);
    expect(errorOfDelete()).toBe("NON_EMPTY_GROUP");
    a.leave();
    expect([errorOfDelete(), group.line, errorOfDelete()]).toEqual(["NONE", "none", "GROUP_ID_NOT_FOUND"]);
    a.beat();
    group.commit(1, by("a", a.epoch), { topicId: group.topics.topic("t")!.id });
    a.leave();
    group.pass(8 * 24 * 3_600_000);
    expect(group.line).toBe("none");
  });
});

describe("while writes are blocked", () => {
  test("GC79 heartbeats without changes succeed, and no member is removed", () => {
    const group = new ConsumerTest();
    const [a, b] = [group.consumer("a"), group.consumer("b")];
    a.beat();
    group.writeError = "NOT_ENOUGH_REPLICAS";
    expect([errorOf(a.beat()), errorOf(b.beat())]).toEqual(["COORDINATOR_NOT_AVAILABLE", "COORDINATOR_NOT_AVAILABLE"]);
    expect(errorOf(group.beat({ memberId: "a", memberEpoch: 2 }))).toBe("NONE");
    expect(errorOf(a.leave())).toBe("COORDINATOR_NOT_AVAILABLE");
    group.pass(100_000);
    expect(group.line).toBe("Stable 2 (1)");
    group.writeError = null;
    group.pass(1_000);
    expect(group.line).toBe("Empty 3 (0)");
  });

  test("GC81 a response waits until the records that it depends on are committed", () => {
    const group = new ConsumerTest();
    group.commitsAtOnce = false;
    const joined = group.sendBeat({ ...joining, memberEpoch: 0 });
    const requested = group.sendBeat({ memberId: "m", memberEpoch: 2 });
    expect([group.responseTo(joined), group.responseTo(requested), group.coordinator.describe("g")]).toEqual([
      null,
      null,
      null,
    ]);
    group.commitAll();
    expect([group.responseTo(joined), group.responseTo(requested)]).toMatchObject([
      { memberEpoch: 2 },
      { memberEpoch: 2 },
    ]);
  });
});

describe("protocol migration", () => {
  test.each([false, true])(
    "GC82 a classic group is upgraded and downgraded while its member consumes (cooperative: %s)",
    (isCooperative) => {
      const group = new ConsumerTest({ t: 6 }, { initialRebalanceDelayMs: 0 });
      const classic = new ClassicConsumer(group, ["t"], isCooperative);
      const settle = (consumers: readonly { beat(): unknown }[]) => {
        for (let round = 0; round < 10; round++) {
          for (const consumer of consumers) consumer.beat();
          classic.sendNext();
          group.pass(100);
        }
      };
      settle([]);
      expect([classic.has, group.group.type]).toEqual([all("t", 6), "classic"]);
      const a = group.consumer("a");
      settle([a]);
      expect([group.group.type, a.has.length, classic.has.length]).toEqual(["consumer", 3, 3]);
      a.leave();
      classic.sendNext();
      // After any other error it would treat its partitions as lost, and commit nothing.
      expect(classic.error).toBe("REBALANCE_IN_PROGRESS");
      settle([]);
      expect([classic.has, group.group.type, group.group.state]).toEqual([all("t", 6), "classic", "Stable"]);
    },
  );

  test("GC82 an upgrade assigns the partitions that the classic leader had not seen", () => {
    const group = new ConsumerTest({ t: 6 }, { initialRebalanceDelayMs: 0 });
    const classic = new ClassicConsumer(group, ["t"], false, "i");
    for (let round = 0; round < 4; round++) {
      classic.sendNext();
      group.pass(100);
    }
    expect(classic.has).toEqual(all("t", 6));
    group.topics.set("t", 8);
    // It replaces the static member, so nothing else about the group changes.
    const a = group.consumer("a", { instanceId: "i" });
    group.settle([a]);
    expect(a.has).toEqual(all("t", 8));
  });

  test("GC82 a downgraded group gets a leader that knows its role, so that new partitions are noticed", () => {
    const group = new ConsumerTest({ t: 6 }, { initialRebalanceDelayMs: 0 });
    const classics = [new ClassicConsumer(group, ["t"], false, "i")];
    const settle = (consumers: readonly { beat(): unknown }[]) => {
      for (let round = 0; round < 12; round++) {
        for (const consumer of consumers) consumer.beat();
        for (const classic of classics) classic.sendNext();
        group.pass(100);
      }
    };
    settle([]);
    settle([group.consumer("a", { instanceId: "j" })]);
    expect(group.group.type).toBe("consumer");
    classics.push(new ClassicConsumer(group, ["t"], false, "j"));
    settle([]);
    expect(group.group.type).toBe("classic");
    expect(classics.filter(({ leads }) => leads)).toHaveLength(1);
    expect(classics.flatMap(({ has }) => has).toSorted()).toEqual(all("t", 6));
  });

  test("GC17 a restarted static leader assigns the partitions that were added meanwhile", () => {
    const group = new ConsumerTest({ t: 6 }, { initialRebalanceDelayMs: 0 });
    const settled = () => {
      const classic = new ClassicConsumer(group, ["t"], false, "i");
      for (let round = 0; round < 6; round++) {
        classic.sendNext();
        group.pass(100);
      }
      return classic.has;
    };
    expect(settled()).toEqual(all("t", 6));
    group.topics.set("t", 8);
    expect(settled()).toEqual(all("t", 8));
  });

  test("GC82 the policy controls migration, and an empty group takes the protocol of its first member", () => {
    const group = new ConsumerTest({ t: 6 }, { initialRebalanceDelayMs: 0, migrationPolicy: "disabled" });
    const classic = new ClassicConsumer(group, ["t"], false);
    for (let round = 0; round < 4; round++) classic.sendNext();
    const a = group.consumer("a");
    expect(a.beat().errorMessage).toContain("online upgrade is disabled");
    classic.leave();
    expect(errorOf(a.beat())).toBe("NONE");
    classic.sendNext();
    expect(classic.error).toBe("INCONSISTENT_GROUP_PROTOCOL");
    a.leave();
    for (let round = 0; round < 4; round++) {
      classic.sendNext();
      group.pass(100);
    }
    expect([group.group.type, classic.has.length]).toEqual(["classic", 6]);
  });
});

test.each([
  ["stale", 10_000, "UNKNOWN_MEMBER_ID"],
  ["", 1, "INVALID_SESSION_TIMEOUT"],
])(
  "an empty consumer group survives a rejected JoinGroup with the id %j (GC82)",
  (memberId, sessionTimeoutMs, error) => {
    const group = new ConsumerTest();
    const a = group.consumer("a");
    a.beat();
    a.leave();
    group.commit(7);
    expect(errorOf(group.joined(group.join(memberId, { sessionTimeoutMs }))!)).toBe(error);
    expect(group.group).toMatchObject({ type: "consumer", offsets: [{ offset: 7 }] });
  },
);
