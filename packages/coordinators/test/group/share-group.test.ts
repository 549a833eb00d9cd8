import { newConsumerGroupHeartbeatRequest, newTxnOffsetCommitRequest } from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test } from "vitest";
import type { ReplyOf } from "../../src/group/coordinator-types.ts";
import { CLIENT, delayed, next, range, ShareTest } from "./share-test.ts";
import { errorOf } from "./test-group.ts";

let t: ShareTest;
beforeEach(() => {
  t = new ShareTest();
});

function joinConsumerGroup() {
  const request = newConsumerGroupHeartbeatRequest({
    groupId: "g",
    memberId: "c",
    rebalanceTimeoutMs: 1_000,
    subscribedTopicNames: ["t"],
    topicPartitions: [],
  });
  return errorOf(t.call<"consumerGroupHeartbeat">({ type: "consumerGroupHeartbeat", request, client: CLIENT }));
}

describe("membership", () => {
  test("GC100 invalid heartbeats are rejected and create nothing", () => {
    const invalid = [
      t.beat(" ", 0),
      t.beat("m".repeat(37), 0),
      t.beat("a", 0, { groupId: " " }),
      t.beat("a", 0, { rackId: "" }),
      t.beat("a", 0, { subscribedTopicNames: [] }),
      t.beat("a", 0, { subscribedTopicNames: null }),
      t.beat("a", -2),
    ];
    expect(invalid).toEqual(Array(7).fill("INVALID_REQUEST"));
    expect([t.beat("a", 1), t.beat("a", -1)]).toEqual(["GROUP_ID_NOT_FOUND", "GROUP_ID_NOT_FOUND"]);
    expect(t.log).toEqual([]);
  });

  test("GC100 the current and previous epochs are accepted, and a lost assignment is sent again", () => {
    expect([t.beat("a", 0), t.beat("a", 2), t.beat("b", 0)]).toEqual(["2: t0 t1", "2", "3: t1"]);
    expect([t.beat("a", 2), t.beat("a", 2), t.beat("a", 3)]).toEqual(["3: t0", "3: t0", "3"]);
    expect([t.beat("a", 1), t.beat("a", 4)]).toEqual(["FENCED_MEMBER_EPOCH", "FENCED_MEMBER_EPOCH"]);
    expect([t.beat("x", 3), t.beat("x", -1)]).toEqual(["UNKNOWN_MEMBER_ID", "UNKNOWN_MEMBER_ID"]);
    expect([t.beat("a", 0), t.beat("b", -1), t.beat("a", 3)]).toEqual(["3: t0", "-1", "4: t0 t1"]);
  });

  test("GC100 a full group rejects only new members", () => {
    t.topics.shareConfig.maxSize = 1;
    expect([t.beat("a", 0), t.beat("b", 0), t.beat("a", 0)]).toEqual([
      "2: t0 t1",
      "GROUP_MAX_SIZE_REACHED",
      "2: t0 t1",
    ]);
  });

  test("GC101 the epoch follows subscriptions and topics, whose state exists before they are assigned", () => {
    expect(t.beat("a", 0, { subscribedTopicNames: ["u"] })).toBe("2:");
    t.topics.set("u", 1);
    expect([t.beat("a", 2), t.startOffsets()]).toEqual(["3: u0", [-1]]);
    t.topics.set("u", 2);
    expect([t.beat("a", 3), t.startOffsets()]).toEqual(["4: u0 u1", [-1, -1]]);
    t.topics.set("other", 1);
    expect(t.beat("a", 4, { rackId: "r" })).toBe("4");
    t.topics.set("u", 0);
    expect([t.beat("a", 4), t.beat("a", 5, { subscribedTopicNames: ["t"] })]).toEqual(["5:", "6: t0 t1"]);
    expect(t.describe()).toMatchObject({ groupEpoch: 6, assignmentEpoch: 6, members: [{ rackId: "r" }] });
  });

  test("GC102 a target waits for the assignment interval, but an unsubscribed topic is removed at once", () => {
    t.topics.shareConfig.assignmentIntervalMs = 1_000;
    expect([t.beat("a", 0), t.beat("b", 0)]).toEqual(["2: t0 t1", "2:"]);
    expect(t.responseTo(t.sendBeat("b", 2))).toMatchObject({ heartbeatIntervalMs: 500 });
    expect(t.beat("a", 2, { subscribedTopicNames: ["u"] })).toBe("2:");
    t.pass(1_000);
    expect(t.beat("b", 2)).toBe("4: t0 t1");
    expect(t.responseTo(t.sendBeat("b", 4))).toMatchObject({ heartbeatIntervalMs: 5_000 });
    expect([t.beat("a", -1), t.beat("b", -1), t.beat("c", 0)]).toEqual(["-1", "-1", "7: t0 t1"]);
  });

  test("GC104 a silent member is removed, with a full session after a coordinator change", () => {
    t.beat("a", 0);
    t.pass(44_000);
    t.failOver();
    t.pass(44_999);
    expect(t.describe().groupState).toBe("Stable");
    t.pass(1);
    expect([t.describe().groupState, t.beat("a", 2)]).toEqual(["Empty", "UNKNOWN_MEMBER_ID"]);
  });

  test("GC104 while the partition is not writable, members stay and nothing changes", () => {
    t.beat("a", 0);
    t.writeError = "NOT_ENOUGH_REPLICAS";
    const rejected = [t.beat("b", 0), t.beat("a", -1), t.beat("a", 2, { subscribedTopicNames: ["u"] })];
    expect(rejected).toEqual(Array(3).fill("COORDINATOR_NOT_AVAILABLE"));
    t.pass(60_000);
    expect(t.beat("a", 2)).toBe("2");
    t.pass(60_000);
    t.writeError = null;
    t.pass(500);
    expect(t.describe().groupState).toBe("Empty");
  });

  test("GC104 a join is acknowledged, and the group is visible, only when committed", () => {
    t.commitsAtOnce = false;
    const token = t.sendBeat("a", 0);
    expect([t.responseTo(token), errorOf(t.describe())]).toEqual([null, "GROUP_ID_NOT_FOUND"]);
    t.commitAll();
    expect([t.responseTo(token), t.describe()]).toMatchObject([{ memberEpoch: 2 }, { groupState: "Stable" }]);
  });

  test("GC105 the requests of other group types cannot use a share group's id, even if it is empty", () => {
    t.alter([5]);
    const { length } = t.log;
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
    const request = newTxnOffsetCommitRequest({ groupId: "g", topics: topics as never });
    const transactional = t.call<"commitTransactionOffsets">({
      type: "commitTransactionOffsets",
      request,
      topicIds: new Map(),
    });
    expect([
      t.commit(1),
      errorOf(transactional.topics[0]!.partitions[0]!),
      t.deleteOffsets("t"),
      joinConsumerGroup(),
      errorOf(t.call<"describeGroups">({ type: "describeGroups", groupIds: ["g"], client: CLIENT })[0]!),
      errorOf(t.call<"describeConsumerGroups">({ type: "describeConsumerGroups", groupIds: ["g"] })[0]!),
    ]).toEqual(Array(6).fill("GROUP_ID_NOT_FOUND"));
    expect(errorOf(t.joined(t.join(""))!)).toBe("INCONSISTENT_GROUP_PROTOCOL");
    expect([t.heartbeat("m", 1), t.fetch(), t.log.length]).toEqual(["UNKNOWN_MEMBER_ID", -1, length]);
  });

  test.each([
    ["classic", () => t.commit(1)],
    ["consumer", joinConsumerGroup],
  ])("GC105 share group requests cannot use a %s group's id", (_type, create) => {
    create();
    const errors = [t.beat("a", 0), t.alter([0]), t.deleteTopicOffsets(), errorOf(t.describe())];
    expect(errors).toEqual(Array(4).fill("GROUP_ID_NOT_FOUND"));
  });

  test("GC106 a share group is listed by type and state, never expires, and can be deleted when empty", () => {
    const listed = (typesFilter: string[], statesFilter: string[] = []) =>
      t.call<"listGroups">({ type: "listGroups", typesFilter, statesFilter }).length;
    t.beat("a", 0);
    expect([listed([]), listed(["SHARE"], ["stable"]), listed(["consumer"]), listed([], ["Empty"])]).toEqual([
      1, 1, 0, 0,
    ]);
    expect(t.deleteShareGroup()).toBe("NON_EMPTY_GROUP");
    t.pass(t.settings.offsetsRetentionMs / 100);
    t.clockBehindMs = -2 * t.settings.offsetsRetentionMs;
    t.pass(t.settings.offsetsRetentionCheckIntervalMs);
    expect([listed([], ["Empty"]), t.startOffsets()]).toEqual([1, [-1, -1]]);
    t.commitsAtOnce = false;
    const token = t.deleteGroup();
    expect(t.responseTo(token)).toBeNull();
    t.commitAll();
    t.commitsAtOnce = true;
    expect(errorOf(t.responseTo<ReplyOf<"deleteGroups">>(token)![0]!)).toBe("NONE");
    expect([listed([]), t.coordinator.liveRecordCount, t.commit(1)]).toEqual([0, 1, "NONE"]);
  });
});

describe("share partition state", () => {
  const totals = { accepted: 7, failed: 2, lost: 1 };

  test("GC110 GC111 offsets can be set and deleted only in an empty group, and setting them creates it", () => {
    expect(t.deleteTopicOffsets()).toBe("GROUP_ID_NOT_FOUND");
    expect([t.alter([5]), t.startOffsets(), t.describe().groupState]).toEqual(["NONE", [5, -1], "Empty"]);
    expect([t.alter([6, 7, 8]), t.startOffsets()]).toEqual(["UNKNOWN_TOPIC_OR_PARTITION", [6, 7]]);
    expect([t.alter([-2]), t.alter([0], "missing")]).toEqual(["INVALID_REQUEST", "UNKNOWN_TOPIC_OR_PARTITION"]);
    t.beat("a", 0);
    expect([t.alter([0]), t.deleteTopicOffsets()]).toEqual(["NON_EMPTY_GROUP", "NON_EMPTY_GROUP"]);
    t.beat("a", -1);
    expect([t.startOffsets(), t.deleteTopicOffsets(), t.startOffsets()]).toEqual([[6, 7], "NONE", []]);
    expect([t.deleteTopicOffsets(), t.outcome(t.sendRead())]).toEqual([
      "UNKNOWN_TOPIC_OR_PARTITION",
      "INVALID_REQUEST",
    ]);
  });

  test("GC111 a reset forgets the ranges, keeps the totals and fences earlier writes", () => {
    t.alter([0]);
    const update = next(t.read(), { totals, ranges: Array.from({ length: 100 }, (_, at) => delayed(at)) });
    t.write(update);
    t.alter([3]);
    expect(t.write(next(update))).toBe("FENCED_STATE_EPOCH");
    expect(t.read()).toMatchObject({ startOffset: 3, totals, ranges: [] });
  });

  test("GC112 topics that changed without a coordinator, or while it could not write, are synchronized", () => {
    t.topics.set("u", 1);
    t.alter([4, 4]);
    t.alter([9], "u");
    t.topics.set("t", 3);
    t.topics.set("u", 0);
    t.writeError = "NOT_ENOUGH_REPLICAS";
    t.failOver();
    t.writeError = null;
    t.pass(500);
    expect([t.startOffsets(), t.coordinator.shareTopicIds("g").length]).toEqual([[4, 4, 0], 1]);
  });

  test("GC113 a state epoch is not reused after the group is deleted", () => {
    t.alter([0]);
    const old = t.read();
    t.deleteShareGroup();
    expect(t.write(next(old))).toBe("FENCED_STATE_EPOCH");
    t.failOver();
    t.alter([0]);
    expect(t.read().stateEpoch).toBeGreaterThan(old.stateEpoch);
  });

  test("GC114 a read fences older leaders and earlier readers, also across a coordinator change", () => {
    t.alter([0]);
    const first = t.read(3);
    const second = t.read(4);
    const third = t.read(4);
    t.failOver();
    expect([t.write(next(first), 3), t.outcome(t.sendRead(3))]).toEqual(["FENCED_LEADER_EPOCH", "FENCED_LEADER_EPOCH"]);
    expect([t.write(next(second), 4), t.write(next(third), 4)]).toEqual(["FENCED_STATE_EPOCH", "NONE"]);
  });

  test("GC115 reordered state writes neither move the start offset back nor undo an accept", () => {
    t.alter([0]);
    const first = next(t.read(), { startOffset: 2, ranges: [delayed(8)] });
    const second = next(first, { startOffset: 5, ranges: [range(8)], totals });
    expect([t.write(second), t.write(first)]).toEqual(["FENCED_STATE_EPOCH", "NONE"]);
    expect([t.write(second), t.write(first), t.write(next(second, { startOffset: 1 }))]).toEqual(Array(3).fill("NONE"));
    expect(t.read()).toMatchObject({ startOffset: 5, ranges: [range(8)], totals });
  });

  test("GC115 an invalid update is rejected", () => {
    t.alter([0]);
    const state = t.read();
    const invalid = [[range(5, 4)], [range(1, 3), range(3)], [range(-1)], [range(1, 1, { reason: "x".repeat(4_001) })]];
    expect(invalid.map((ranges) => t.write(next(state, { ranges })))).toEqual(Array(4).fill("INVALID_REQUEST"));
  });

  test("GC116 writes, duplicates and reads are acknowledged only when committed", () => {
    t.alter([0]);
    const update = next(t.read(), { startOffset: 1 });
    t.commitsAtOnce = false;
    const timedOut = t.sendWrite(update);
    t.pass(t.settings.commitTimeoutMs);
    const tokens = [timedOut, t.sendWrite(update), t.sendRead()];
    expect(tokens.map((token) => t.outcome(token))).toEqual(["COORDINATOR_NOT_AVAILABLE", null, null]);
    t.commitAll();
    expect(tokens.map((token) => t.outcome(token))).toEqual(["COORDINATOR_NOT_AVAILABLE", "NONE", "NONE"]);
    const lost = t.sendRead();
    t.failOver();
    expect(t.outcome(lost)).toBe("NOT_COORDINATOR");
  });
});
