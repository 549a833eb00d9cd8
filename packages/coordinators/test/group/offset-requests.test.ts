import { Uuid, ZERO_UUID } from "@vitrine/core";
import { newTxnOffsetCommitRequest, type TxnOffsetCommitRequest } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import type { ReplyOf } from "../../src/group/index.ts";
import { ConsumerTest } from "./consumers.ts";
import { bytes, errorOf, TestGroup } from "./test-group.ts";

const T = Uuid("t".padEnd(22, "0"));
const OTHER = Uuid("u".padEnd(22, "0"));
const BRIEF_RETENTION = { offsetsRetentionMs: 1_000, offsetsRetentionCheckIntervalMs: 500 };

function commitInTransaction(
  group: TestGroup,
  fields: Partial<TxnOffsetCommitRequest> = {},
  committedMetadata: string | null = null,
) {
  const partitions = [{ partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: 1, committedMetadata }];
  const request = newTxnOffsetCommitRequest({ groupId: "g", topics: [{ name: "t", partitions }], ...fields });
  return group.committed(
    group.send<"commitTransactionOffsets">({
      type: "commitTransactionOffsets",
      request,
      topicIds: new Map([["t", T]]),
    }),
  );
}

/** Fetches t with this id, or else all topics. */
function fetch(group: TestGroup, topicId?: Uuid) {
  const topics = topicId ? [{ name: "t", topicId, partitionIndexes: [0] }] : null;
  const request = { groupId: "g", memberId: null, memberEpoch: -1, topics };
  return group.call<"fetchOffsets">({ type: "fetchOffsets", group: request, requireStable: false }).topics;
}

const deleteGroups = (group: TestGroup, ...groupIds: string[]) =>
  group.call<"deleteGroups">({ type: "deleteGroups", groupIds }).map(errorOf);

describe("a commit", () => {
  test.each([
    ["a", 3, "NONE"],
    ["a", 2, "NONE"],
    ["a", 1, "ILLEGAL_GENERATION"],
    ["x", 3, "UNKNOWN_MEMBER_ID"],
    ["", -1, "NONE"],
  ])("in a transaction of the consumer %j in epoch %i gets %s (GC55, GC80)", (memberId, generationId, error) => {
    const group = new ConsumerTest();
    const a = group.consumer("a");
    a.beat();
    group.topics.set("t", 7);
    a.beat();
    expect(commitInTransaction(group, { memberId, generationId })).toBe(error);
  });

  test("with part of a member's identity is validated (GC40, GC55)", () => {
    const { test: group, ids } = TestGroup.stable(1);
    group.join("", { groupInstanceId: "i" });
    for (const [by, error] of [
      [{ memberId: ids[0]! }, "ILLEGAL_GENERATION"],
      [{ groupInstanceId: "i" }, "FENCED_INSTANCE_ID"],
    ] as const)
      expect([group.commit(1, by), commitInTransaction(group, by)]).toEqual([error, error]);
  });

  test("to a missing or empty group must have no generation, but may have a member id (GC41)", () => {
    const group = new TestGroup();
    const both = (generation: number) => [
      group.commit(1, { memberId: "x", generation }),
      commitInTransaction(group, { memberId: "x", generationId: generation }),
    ];
    expect(both(0)).toEqual(["GROUP_ID_NOT_FOUND", "ILLEGAL_GENERATION"]);
    expect(both(-1)).toEqual(["NONE", "NONE"]);
    expect(both(0)).toEqual(["UNKNOWN_MEMBER_ID", "UNKNOWN_MEMBER_ID"]);
  });

  test.each([
    ["plain", (group: TestGroup, metadata: string) => group.commit(1, {}, { metadata })],
    ["transactional", (group: TestGroup, metadata: string) => commitInTransaction(group, {}, metadata)],
  ])("that is %s creates a group only if it stores an offset, and never removes one (GC42)", (_what, commit) => {
    const group = new TestGroup({ offsetMetadataMaxLength: 2 });
    expect([commit(group, "abc"), ...deleteGroups(group, "g")]).toEqual([
      "OFFSET_METADATA_TOO_LARGE",
      "GROUP_ID_NOT_FOUND",
    ]);
    group.writeError = "NOT_ENOUGH_REPLICAS";
    expect([commit(group, "ab"), ...deleteGroups(group, "g")]).toEqual([
      "COORDINATOR_NOT_AVAILABLE",
      "GROUP_ID_NOT_FOUND",
    ]);
    group.writeError = null;
    expect([commit(group, "ab"), group.line]).toEqual(["NONE", "Empty 0 (0)"]);
    group.deleteOffsets("t");
    commit(group, "abc");
    expect(group.group).toMatchObject({ protocolType: "", stateSinceMs: null, offsets: [] });
  });

  test("in an open transaction is stored with its topic id, and is not listed", () => {
    const group = new TestGroup();
    commitInTransaction(group);
    expect(group.log).toMatchObject([{ record: { value: { topicId: T, metadata: "", expireTimestamp: -1 } } }]);
    expect([fetch(group), group.group.offsets]).toEqual([[], []]);
  });

  test("extends the session during a rebalance (GC31)", () => {
    const { test: group, ids } = TestGroup.stable(2);
    group.join(ids[0]!);
    group.pass(9_000);
    group.commit(1, { memberId: ids[1]!, generation: 1 });
    group.pass(9_999);
    expect(group.line).toBe("PreparingRebalance 1 (2)");
  });
});

test.each([
  ["UNKNOWN_TOPIC_OR_PARTITION", "COORDINATOR_NOT_AVAILABLE"],
  ["NOT_LEADER_OR_FOLLOWER", "NOT_COORDINATOR"],
  ["KAFKA_STORAGE_ERROR", "NOT_COORDINATOR"],
  ["MESSAGE_TOO_LARGE", "UNKNOWN_SERVER_ERROR"],
  ["RECORD_LIST_TOO_LARGE", "UNKNOWN_SERVER_ERROR"],
  ["INVALID_FETCH_SIZE", "UNKNOWN_SERVER_ERROR"],
] as const)("the write error %s is returned as %s, and nothing is deleted", (writeError, error) => {
  const group = new TestGroup(BRIEF_RETENTION);
  group.commit(1);
  group.writeError = writeError;
  expect([group.commit(2), group.deleteOffsets("t"), ...deleteGroups(group, "g", "x")]).toEqual([
    error,
    error,
    error,
    "GROUP_ID_NOT_FOUND",
  ]);
  group.pass(1_000);
  expect([group.fetch(), group.events]).toEqual([1, []]);
  group.writeError = null;
  group.pass(500);
  expect(group.line).toBe("none");
});

test.each([
  [T, T, true],
  [T, OTHER, false],
  [ZERO_UUID, T, true],
  [T, null, true],
])("an offset of the topic id %s belongs to the topic %s: %s (GC47)", (topicId, id, belongs) => {
  const group = new TestGroup();
  group.commit(1, {}, { topicId });
  expect(fetch(group, id ?? ZERO_UUID)[0]!.partitions).toMatchObject([
    { committedOffset: belongs ? 1 : -1, metadata: "" },
  ]);
  group.forget({ id, name: "t" });
  expect([...group.coordinator.topics(), group.coordinator.liveRecordCount]).toEqual(belongs ? [0] : ["t", 1]);
});

test("a stable fetch that times out gets an error that old clients retry (GC44)", () => {
  const group = new TestGroup();
  group.commitsAtOnce = false;
  group.sendCommit(1);
  const token = group.sendFetch("t", true);
  group.pass(5_000);
  expect(errorOf(group.responseTo<ReplyOf<"fetchOffsets">>(token)!)).toBe("NOT_COORDINATOR");
});

test("an offset is deleted once, and one that is committed behind the deletion survives it", () => {
  const group = new TestGroup();
  group.commit(1);
  group.commitsAtOnce = false;
  group.forget({ id: null, name: "t" });
  group.forget({ id: null, name: "t" });
  group.deleteOffsets("t");
  group.send<"deleteGroups">({ type: "deleteGroups", groupIds: ["g", "g"] });
  expect(group.log.map(({ type }) => type)).toEqual(["OffsetCommit", "OffsetCommit", "GroupMetadata"]);
  expect([[...group.coordinator.records()], [...group.coordinator.ids()]]).toEqual([[], ["g"]]);
  group.sendCommit(2);
  group.commitAll();
  expect(group.fetch()).toBe(2);
  expect(group.coordinator.newest(group.log[0]!)).toEqual(group.log.at(-1));
  group.deleteGroup();
  group.commitAll();
  expect(group.coordinator.newest(group.log[0]!)).toBeNull();
});

describe("expiry (GC46)", () => {
  test.each([
    [-1, 1_000],
    [0, 500],
    [1_500, 1_500],
  ])("of a commit with the retention %i comes after %i ms", (retentionMs, afterMs) => {
    const group = new TestGroup(BRIEF_RETENTION);
    group.commit(1, {}, { retentionMs });
    group.pass(afterMs - 1);
    expect(group.fetch()).toBe(1);
    group.pass(1);
    expect(group.fetch()).toBe(-1);
  });

  test("spares an empty group with a pending member", () => {
    const group = new TestGroup(BRIEF_RETENTION);
    group.join("");
    group.pass(9_999);
    expect(group.line).toBe("Empty 0 (0)");
    group.pass(501);
    expect(group.line).toBe("none");
  });

  test.each([{ protocolType: "connect" }, { protocols: [{ name: "range", metadata: bytes("?") }] }])(
    "spares the offsets of members with unknown subscriptions, case %#",
    (fields) => {
      const group = new TestGroup(BRIEF_RETENTION);
      group.commit(1, {}, { topic: "u" });
      const { memberId } = group.newMember(fields);
      group.pass(3_000);
      group.sync(memberId, 1, {}, { protocolType: null });
      group.pass(2_000);
      expect([group.line, group.fetch("u")]).toEqual(["Stable 1 (1)", 1]);
    },
  );
});

test("a commit reports only its own group as changed", () => {
  const group = new TestGroup();
  for (const groupId of ["a", "b"]) {
    Object.assign(group, { groupId }).commit(1);
    expect([...group.coordinator.takeChanged()]).toEqual([groupId]);
  }
});
