import { Uuid } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import {
  checkConsumerCommit,
  checkConsumerFetch,
  type CommitAttempt,
} from "../../src/group/consumer-group/check-offsets.ts";
import { ConsumerGroup } from "../../src/group/consumer-group/consumer-group.ts";
import { ConsumerGroups } from "../../src/group/consumer-group/consumer-groups.ts";
import {
  type ConsumerMember,
  newConsumerMember,
  sameCurrentAssignment,
  sameMetadata,
  STABLE,
  UNRELEASED_PARTITIONS,
  UNREVOKED_PARTITIONS,
  withCurrentAssignment,
} from "../../src/group/consumer-group/consumer-member.ts";
import {
  listPartitions,
  ownsAll,
  ownsAny,
  readPartitions,
  sameOwned,
  samePartitions,
} from "../../src/group/consumer-group/partitions.ts";
import { reconcile } from "../../src/group/consumer-group/reconcile.ts";
import * as records from "../../src/group/consumer-group/records.ts";
import { TopicRegexes } from "../../src/group/consumer-group/topic-regexes.ts";
import { compileTopicRegex } from "./consumers.ts";

type Metadata = Partial<ConsumerMember["metadata"]>;
const id = (topic: string) => Uuid(topic.padEnd(22, "0"));
const words = (text: string) => text.split(" ").filter(Boolean);

/** In `t0 u1@5`, partition 1 of u was assigned in epoch 5. The default epoch is 3. */
function owned(text: string) {
  const byTopic = Map.groupBy(words(text), (word) => id(word[0]!));
  return new Map(
    [...byTopic].map(([topicId, all]) => [
      topicId,
      new Map(all.map((word) => [Number(word[1]), Number(word[3] ?? 3)])),
    ]),
  );
}
const listed = (text: string) => listPartitions(owned(text));
const target = (text: string) => readPartitions(listed(text));

function member(memberId: string, metadata: Metadata = {}, fields: Partial<ConsumerMember> = {}): ConsumerMember {
  const blank = newConsumerMember(memberId);
  return { ...blank, epoch: 4, previousEpoch: 3, metadata: { ...blank.metadata, ...metadata }, ...fields };
}

function classic(names = "range", sessionTimeoutMs = 1, byte = 0): Metadata {
  const supportedProtocols = words(names).map((name) => ({ name, metadata: Uint8Array.of(byte) }));
  return { classicMemberMetadata: { sessionTimeoutMs, supportedProtocols } };
}

function groupOf(...members: ConsumerMember[]): ConsumerGroup {
  const group = new ConsumerGroup("g");
  for (const each of members) {
    group.apply(records.memberRecord("g", each));
    group.apply(records.currentAssignmentRecord("g", each));
  }
  return group;
}

function expectAllDistinct<T>(values: T[], same: (a: T, b: T) => boolean): void {
  for (const a of values) {
    expect(same(a, structuredClone(a))).toBe(true);
    expect(values.filter((b) => same(a, b))).toEqual([a]);
  }
}

describe("comparisons", () => {
  const sets = ["", "t0", "t1", "u0", "t0 t1", "t0 u0", "t0 u1"];

  test("partition sets behave like sets of names", () => {
    expectAllDistinct(sets.map(target), samePartitions);
    expectAllDistinct([...sets, "t0@4"].map(owned), sameOwned);
    for (const a of sets)
      for (const b of sets) {
        expect(ownsAll(owned(a), listed(b))).toBe(words(b).every((word) => a.includes(word)));
        expect(ownsAny(owned(a), listed(b))).toBe(words(b).some((word) => a.includes(word)));
      }
    expect(listed("t2 t0 t1")).toEqual([{ topicId: id("t"), partitions: [0, 1, 2] }]);
  });

  test("a change of any metadata field is noticed", () => {
    const texts = ["instanceId", "rackId", "clientId", "clientHost", "subscribedTopicRegex", "serverAssignor"];
    const classics = [classic("a"), classic("a b"), classic("a c"), classic("a", 2), classic("a", 1, 1)];
    const changes: Metadata[] = [
      {},
      { rebalanceTimeoutMs: 7 },
      { subscribedTopicNames: ["t"] },
      ...texts.map((field) => ({ [field]: "x" })),
      ...classics,
    ];
    expectAllDistinct(
      changes.map((change) => member("a", change).metadata),
      sameMetadata,
    );
  });

  test("a change of any assignment field is noticed", () => {
    const changes = [
      {},
      { epoch: 9 },
      { previousEpoch: 9 },
      { state: 1 },
      { assigned: owned("t0") },
      { revoking: owned("t0") },
    ];
    expectAllDistinct(
      changes.map((change) => member("a", {}, change)),
      sameCurrentAssignment,
    );
  });
});

describe("a member in epoch 4 that has unsubscribed from u (GC74)", () => {
  const at = (state: number, assigned: string, revoking = "", epoch = 4) => ({
    state,
    assigned: owned(assigned),
    revoking: owned(revoking),
    epoch,
  });
  const stable = at(STABLE, "t0 u0");
  const revoking = at(UNREVOKED_PARTITIONS, "t0 u0", "u1");
  const input = {
    target: target("t0 t1 u0 u2"),
    topicIds: new Set([id("t")]),
    hasNewSubscription: true,
    isFree: () => true,
  };

  test.each([
    ["revokes it before there is a new target", stable, 4, null, at(UNREVOKED_PARTITIONS, "t0", "u0")],
    ["loses it at once if it has released it", stable, 4, "t0", at(STABLE, "t0")],
    ["adds it to a pending revocation", revoking, 5, "u1", at(UNREVOKED_PARTITIONS, "t0", "u1 u0")],
    ["revokes it although it is in the target", stable, 5, "t0 u0", at(UNREVOKED_PARTITIONS, "t0", "u0")],
    ["is assigned none of its partitions", revoking, 5, "t0", at(STABLE, "t0 t1@5", "", 5)],
  ])("%s", (_what, before, targetEpoch, reported, after) => {
    const result = reconcile(member("a", {}, before), {
      ...input,
      targetEpoch,
      owned: reported === null ? null : listed(reported),
    });
    expect(result).toEqual(member("a", {}, { ...after, previousEpoch: 4 }));
  });

  test("is unchanged if it owned nothing of it", () => {
    const before = member("a", {}, at(STABLE, "t0"));
    expect(reconcile(before, { ...input, targetEpoch: 4, owned: null })).toBe(before);
  });
});

describe("offset requests (GC80)", () => {
  const group = groupOf(
    member("a", {}, { assigned: owned("t0 t1@4"), revoking: owned("u0") }),
    member("old", classic()),
  );
  const attempt = { memberId: "a", epoch: 4, apiVersion: 9, isTransactional: false, partitions: [] };

  test.each<[Partial<CommitAttempt>, string, string | null]>([
    [{}, "v0", null],
    [{ epoch: 5 }, "t0", "STALE_MEMBER_EPOCH"],
    [{ epoch: 3 }, "t0 u0", null],
    [{ epoch: 3 }, "t0 t1", "STALE_MEMBER_EPOCH"],
    [{ epoch: 3 }, "v0", "STALE_MEMBER_EPOCH"],
    [{ apiVersion: 8 }, "t0", "UNSUPPORTED_VERSION"],
    [{ apiVersion: 8, isTransactional: true }, "t0", null],
    [{ apiVersion: 8, memberId: "old" }, "t0", null],
    [{ epoch: 5, memberId: "old" }, "t0", "ILLEGAL_GENERATION"],
    [{ epoch: -1, memberId: "" }, "t0", "UNKNOWN_MEMBER_ID"],
    [{ epoch: -1, memberId: "", isTransactional: true }, "t0", null],
    [{ epoch: 0, memberId: "", isTransactional: true }, "t0", "UNKNOWN_MEMBER_ID"],
    [{ epoch: -1, isTransactional: true }, "t0", "STALE_MEMBER_EPOCH"],
  ])("a commit with %j of %s gets %s", (fields, names, error) => {
    const partitions = words(names).map((word) => ({ topicId: id(word[0]!), partition: Number(word[1]) }));
    expect(checkConsumerCommit(group, { ...attempt, ...fields, partitions })).toBe(error);
  });

  test("an empty group accepts only commits without an epoch", () => {
    expect([-1, 0].map((epoch) => checkConsumerCommit(groupOf(), { ...attempt, epoch }))).toEqual([
      null,
      "UNKNOWN_MEMBER_ID",
    ]);
  });

  test.each([
    [null, -1, null],
    [null, 0, "UNKNOWN_MEMBER_ID"],
    ["x", -1, "UNKNOWN_MEMBER_ID"],
    ["a", 4, null],
    ["a", 3, "STALE_MEMBER_EPOCH"],
  ])("a fetch by %s in epoch %i gets %s", (memberId, epoch, error) => {
    expect(checkConsumerFetch(group, memberId, epoch)).toBe(error);
  });
});

describe("a group built from records", () => {
  const names = (...subscribedTopicNames: string[]) => ({ subscribedTopicNames });
  const regex = (subscribedTopicRegex: string) => ({ subscribedTopicRegex });
  const resolved = records.regexRecord("g", "u.*", { topics: new Set(["u"]), version: 1, timestampMs: 2 });

  test.each<[Metadata, Metadata, boolean]>([
    [names("t", "u"), names("t", "u"), true],
    [names("t", "u"), names("t"), false],
    [regex("t"), regex("t"), true],
    [regex("t"), regex("u"), false],
    [regex("t"), {}, false],
    [regex("t"), { ...regex("t"), ...names("u") }, false],
  ])("with the subscriptions %j and %j is homogeneous: %s", (a, b, expected) => {
    expect(groupOf(member("a", a), member("b", b)).isHomogeneous).toBe(expected);
  });

  test("subscribes to named and matched topics", () => {
    const group = groupOf(member("a", { ...names("t"), ...regex("u.*") }));
    group.apply(resolved);
    expect(["t", "u", "v"].filter((topic) => group.isSubscribedTo(topic))).toEqual(["t", "u"]);
  });

  test.each([
    ["x y y", "y"],
    ["x y", "x"],
    ["x x y", "x"],
  ])("with the votes %s prefers the assignor %s", (votes, winner) => {
    const members = words(votes).map((serverAssignor, at) => member(`m${at}`, { serverAssignor }));
    expect(groupOf(member("a"), member("b"), ...members).assignors.most).toBe(winner);
  });

  test("does not take a partition or instance id from its new owner when the old one is deleted", () => {
    const group = groupOf(...["a", "b"].map((name) => member(name, { instanceId: "i" }, { assigned: owned("t0") })));
    const remove = (name: string) => group.apply(records.memberTombstones("g", name).at(-1)!);
    remove("a");
    remove("unknown");
    expect([group.ownerOf(id("t"), 0), group.staticMembers.get("i")]).toEqual(["b", "b"]);
    remove("b");
    expect([group.ownerOf(id("t"), 0), group.staticMembers.size]).toEqual([undefined, 0]);
  });

  test("frees a member's partitions with its first tombstone", () => {
    const group = groupOf(member("a", {}, { assigned: owned("t0"), revoking: owned("t1") }));
    for (const name of ["a", "unknown"]) group.apply(records.memberTombstones("g", name)[0]!);
    expect([...group.members.values()]).toEqual([member("a", {}, { epoch: -1, previousEpoch: -1 })]);
  });

  test.each([
    ["t0 t1", false],
    ["t0 u0", true],
  ])("knows whether the target %s has another owner", (text, waits) => {
    const a = member("a", {}, { state: UNRELEASED_PARTITIONS, assigned: owned("t0") });
    const group = groupOf(a, member("b", {}, { revoking: owned("u0") }));
    group.apply(records.targetRecord("g", "a", target(text)));
    expect([group.waitsForOthers(a), group.waitsForOthers({ ...a, state: STABLE })]).toEqual([waits, false]);
  });

  test.each([
    [5, "t0@5"],
    [-2, "t0@0"],
  ])("derives missing assignment epochs from the member epoch %i", (memberEpoch, expected) => {
    const assignedPartitions = [{ topicId: id("t"), partitions: [0], assignmentEpochs: null }];
    const value = {
      memberEpoch,
      previousMemberEpoch: 1,
      state: STABLE,
      assignedPartitions,
      partitionsPendingRevocation: [],
    };
    expect(withCurrentAssignment(member("a"), value).assigned).toEqual(owned(expected));
  });

  test("returns and counts those records, until its tombstones delete them all", () => {
    const a = member("a", {}, { assigned: owned("t0") });
    const log = [
      records.memberRecord("g", a),
      resolved,
      records.epochRecord("g", 4, 9n),
      records.targetRecord("g", "a", target("t0")),
      records.targetEpochRecord("g", 4, 8),
      records.currentAssignmentRecord("g", a),
    ];
    const groups = new ConsumerGroups();
    for (const record of log) groups.apply(record);
    expect([[...groups.records()], groups.recordCount, groups.memberCount]).toEqual([log, 6, 1]);
    for (const record of records.consumerGroupTombstones("g", ["a"], ["u.*"])) groups.apply(record);
    expect([groups.get("g"), groups.recordCount, groups.memberCount]).toEqual([undefined, 0, 0]);
  });
});

describe("topic expressions", () => {
  test("are evaluated once for each topic", () => {
    const tested: string[] = [];
    const matches = (name: string) => {
      tested.push(name);
      return name !== "b";
    };
    const regexes = new TopicRegexes(() => ({ ok: true, matches }));
    regexes.match("x", ["a", "b"]);
    expect([...regexes.match("x", ["a", "b", "c"])]).toEqual(["a", "c"]);
    expect(tested).toEqual(["a", "b", "c"]);
  });

  test("have at most 10,000 characters, and match nothing if they are invalid", () => {
    const regexes = new TopicRegexes(() => ({ ok: true, matches: () => true }));
    expect(regexes.check("x".repeat(10_000))).toBeNull();
    expect(regexes.check("x".repeat(10_001))).toContain("10000");
    expect(new TopicRegexes(compileTopicRegex).match("(", ["("]).size).toBe(0);
  });
});
