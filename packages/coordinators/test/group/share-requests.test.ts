import { ZERO_UUID } from "@vitrine/core";
import { newShareGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test } from "vitest";
import { CLIENT, delayed, next, range, ShareTest } from "./share-test.ts";
import { errorOf } from "./test-group.ts";

let t: ShareTest;
beforeEach(() => {
  t = new ShareTest();
});

const UNAVAILABLE = "COORDINATOR_NOT_AVAILABLE";
const topicId = () => t.topics.topic("t")!.id;
const altering = (partitionIndex: number, startOffset: number) =>
  ({
    type: "alterShareOffsets",
    request: { groupId: "g", topics: [{ topicName: "t", partitions: [{ partitionIndex, startOffset }] }] },
  }) as const;

describe("a member", () => {
  test.each([{ clientId: "other" }, { clientHost: "/other" }])("is described with its latest %j", (change) => {
    const memberId = "m".repeat(36);
    t.beat(memberId, 0, { subscribedTopicNames: ["u", "t", "t"] });
    const request = newShareGroupHeartbeatRequest({ groupId: "g", memberId, memberEpoch: 2 });
    t.send<"shareGroupHeartbeat">({ type: "shareGroupHeartbeat", request, client: { ...CLIENT, ...change } });
    const assignment = { topicPartitions: [{ topicId: topicId(), topicName: "t", partitions: [0, 1] }] };
    expect(t.describe()).toMatchObject({
      assignorName: "simple",
      members: [{ ...change, memberEpoch: 2, subscribedTopicNames: ["t", "u"], assignment }],
    });
    t.topics.set("t", 0);
    expect(t.describe().members[0]!.assignment.topicPartitions).toEqual([]);
  });

  test("gets an unchanged assignment only if it names its topics, and causes no write for it (GC101)", () => {
    t.beat("a", 0);
    const { length } = t.log;
    expect([t.beat("a", 2, { subscribedTopicNames: ["t"] }), t.log.length]).toEqual(["2: t0 t1", length]);
    t.beat("b", 0, { subscribedTopicNames: ["u"] });
    expect(t.beat("a", 2)).toBe("3");
    expect(t.log.filter(({ type }) => type === "ShareGroupTargetAssignmentMember")).toMatchObject([
      { key: { memberId: "a" } },
      { key: { memberId: "b" } },
    ]);
  });

  test("waits for the assignment interval, unless the clock was set back (GC102)", () => {
    t.topics.shareConfig.assignmentIntervalMs = 1_000;
    for (const memberId of ["a", "b"]) t.beat(memberId, 0);
    t.beat("a", -1);
    expect(t.beat("b", 2)).toBe("2");
    t.clockBehindMs = 1;
    expect(t.beat("b", 2)).toBe("4: t0 t1");
  });

  test("has its own session, which ends when it leaves (GC104)", () => {
    t.beat("a", 0);
    t.pass(1);
    t.beat("b", 0);
    t.pass(44_999);
    expect(t.describe().members).toMatchObject([{ memberId: "b" }]);
    t.beat("b", -1);
    expect(t.coordinator.nextDeadlineMs()).toBe(600_000);
  });

  test("that is rejected gets a message (GC100)", () => {
    t.topics.shareConfig.maxSize = 1;
    t.beat("a", 0);
    const tokens = [t.sendBeat("", 0), t.sendBeat("a", -2), t.sendBeat("a", 9), t.sendBeat("b", 0), t.sendBeat("b", 1)];
    for (const fields of [{ rackId: " " }, { groupId: "" }, { groupId: "other" }])
      tokens.push(t.sendBeat("a", 2, fields));
    for (const token of tokens)
      expect(t.responseTo(token)).toMatchObject({ errorMessage: expect.stringMatching(/\w/) });
  });
});

describe("offsets", () => {
  test("are described as -1 where there is no state", () => {
    const topics = ["t", "missing"].map((topicName) => ({ topicName, partitions: [0] }));
    const described = () =>
      t.call<"describeShareOffsets">({ type: "describeShareOffsets", group: { groupId: "g", topics } });
    const none = [{ partition: 0, startOffset: -1, leaderEpoch: 0, completeCount: 0 }];
    expect(described()).toMatchObject([
      { topicId: topicId(), partitions: none },
      { topicId: ZERO_UUID, partitions: none },
    ]);
    expect([t.startOffsets(), t.coordinator.shareTopicIds("g")]).toEqual([[], []]);
    t.alter([1]);
    t.write(next(t.read(3), { ranges: [range(2, 4), delayed(6)] }), 3);
    expect(described()[0]).toMatchObject({ partitions: [{ startOffset: 1, leaderEpoch: 3, completeCount: 3 }] });
    t.topics.set("t", 0);
    expect(t.startOffsets()).toEqual([]);
  });

  test.each([-1, 2])("of the unknown partition %i can be neither set nor read", (partition) => {
    const [altered] = t.call<"alterShareOffsets">(altering(partition, 0)).responses;
    expect([altered!.topicId, errorOf(altered!.partitions[0]!), t.startOffsets()]).toEqual([
      topicId(),
      "UNKNOWN_TOPIC_OR_PARTITION",
      [],
    ]);
    const request = { groupId: "g", topics: [{ topicId: topicId(), partitions: [{ partition, leaderEpoch: 0 }] }] };
    expect(t.outcome(t.send<"readShareState">({ type: "readShareState", request }))).toBe("UNKNOWN_TOPIC_OR_PARTITION");
  });

  test("are set by the first creation of a queue only, and can be reset to -1 (GC111)", () => {
    for (const offset of [4, 9]) t.send<"alterShareOffsets">({ ...altering(0, offset), onlyIfAbsent: true });
    expect([t.startOffsets(), t.alter([-1]), t.startOffsets()]).toEqual([[4, -1], "NONE", [-1, -1]]);
  });

  test("do not change while the partition is unwritable", () => {
    t.alter([4]);
    const state = t.read();
    t.writeError = "NOT_ENOUGH_REPLICAS";
    expect([
      t.alter([5]),
      t.deleteTopicOffsets(),
      t.deleteShareGroup(),
      t.write(next(state)),
      t.outcome(t.sendRead()),
    ]).toEqual(Array(5).fill(UNAVAILABLE));
  });

  test("whose commit times out are not reported as set, although the group exists", () => {
    t.commitsAtOnce = false;
    const token = t.send<"alterShareOffsets">(altering(0, 4));
    t.pass(5_000);
    expect(t.responseTo(token)).toMatchObject({ errorCode: 15, responses: [] });
    expect(t.describe().groupState).toBe("Empty");
  });
});

test("a partition is reported as archiving until its failed records are complete", () => {
  t.alter([0]);
  t.write(next(t.read(), { ranges: [delayed(1)] }));
  expect(t.coordinator.mayHaveArchivingRecords).toBe(false);
  const archive = (length: number) =>
    t.write(next(t.read(), { ranges: [delayed(1), range(2, 2, { state: "archiving", reason: "x".repeat(length) })] }));
  expect([archive(4_001), archive(4_000), t.coordinator.mayHaveArchivingRecords]).toEqual([
    "INVALID_REQUEST",
    "NONE",
    true,
  ]);
  expect(t.coordinator.archivingSharePartitions()).toMatchObject([{ groupId: "g", partition: 0 }]);
  t.write(next(t.read(), { ranges: [range(2)] }));
  expect([t.coordinator.archivingSharePartitions(), t.coordinator.mayHaveArchivingRecords]).toEqual([[], false]);
});

test("groups of all types are counted as records, and deleted in one request", () => {
  t.beat("a", 0, { groupId: "active" });
  t.beat("a", 0, { groupId: "empty" });
  t.beat("a", -1, { groupId: "empty" });
  t.commit(1);
  t.join("");
  expect(t.coordinator.liveRecordCount).toBe([...t.coordinator.records()].length);
  expect(t.call<"deleteGroups">({ type: "deleteGroups", groupIds: ["empty", "g"] }).map(errorOf)).toEqual([
    "NONE",
    "NONE",
  ]);
  expect(t.call<"listGroups">({ type: "listGroups", typesFilter: [], statesFilter: [] })).toMatchObject([
    { groupId: "active" },
  ]);
});
