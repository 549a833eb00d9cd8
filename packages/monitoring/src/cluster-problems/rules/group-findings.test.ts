import { expect, test } from "vitest";
import { CLIENTS } from "./clients.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import { GroupRules } from "./group-rules.ts";

const DAY_S = 86_400;
const topic = { name: "orders", topicId: "t", canLoseRecords: true, retentionMs: Infinity, retentionBytes: Infinity };
const WAITING = { topic, committed: 10, commitMs: 0, logStart: 0, end: 100, lastStable: 100, sizeBytes: 100 };
const MEMBER = { client: CLIENTS.kafka, isAssigned: true, sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 300_000 };
const [A, B, NO_MEMBER] = [{ member: "a" }, { member: "b" }, {}];

/** A group that is evaluated only at the given seconds. Its records were written at second 0. */
class Scene {
  rules = new GroupRules();

  /** Returns the last findings, except those that can only be symptoms. */
  at(seconds: number[], partitions: Partial<Position>[], facts?: Partial<GroupFacts>) {
    const positions = partitions.map((at, partition) => ({ ...WAITING, member: null, partition, ...at }));
    const members = [...new Set(positions.flatMap(({ member }) => member ?? []))].map((id) => ({ id, ...MEMBER }));
    const rounds = seconds.map((second) => {
      const group: GroupFacts = {
        id: "billing",
        atMs: second * 1_000,
        members: members.length,
        membership: { generation: 0, members, topics: ["orders"] },
        isRebalancing: false,
        hasCoordinator: true,
        positions,
        readers: new Map([["orders", "all"]]),
        expiryOf: () => undefined,
        missingTopics: [],
        unstarted: () => [],
        ...facts,
      };
      const findings = [...this.rules.findings([group], new Map(), group.atMs)];
      for (const wait of this.rules.unread(group.atMs)) wait.next = { offset: wait.at.committed, timestampMs: 0 };
      return findings;
    });
    return rounds.at(-1)!.filter(({ pendingMs }) => pendingMs !== Infinity);
  }

  restart(): void {
    const saved = this.rules.saved(0);
    this.rules = new GroupRules();
    this.rules.restore(saved);
  }
}

test("a stall names only its partitions, and suspects only those of their member (PB12)", () => {
  const scene = new Scene();
  scene.at([0, 10], [A, A, B]);
  expect(scene.at([20, 30, 65], [A, A, { ...B, committed: 20 }])).toMatchObject([
    { severity: "warning", progress: { partitions: [0, 1] }, candidates: [{ partition: 0 }, { partition: 1 }] },
  ]);
});

test.each([
  ["processing-timeout", NO_MEMBER, "critical", /exceeded max\.poll/],
  ["session-timeout", NO_MEMBER, "warning", /heartbeats/],
  ["session-timeout", { ...B, isFetching: true }, "warning", /client fetches/],
  [undefined, { ...A, isFetching: false }, "warning", /stopped fetching/],
  [undefined, NO_MEMBER, "warning", /^orders-0/],
] as const)("the evidence follows the expiry %s and the member %j (PB43)", (expiry, partition, severity, evidence) => {
  const scene = new Scene();
  scene.at([0, 10], [A]);
  const [finding] = scene.at([70], [partition], { expiryOf: () => expiry });
  expect([finding?.severity, finding?.evidence[0]]).toEqual([severity, expect.stringMatching(evidence)]);
});

test.each([
  ["all", []],
  [["a", "b"], ["group-stopped"]],
] as const)("another member's commit in a stopped topic that is read by %j leaves %j (PB13)", (readers, kinds) => {
  const scene = new Scene();
  scene.at([0, 10], [A, B]);
  scene.at([20], [NO_MEMBER, NO_MEMBER]);
  const findings = scene.at([21], [A, { ...B, committed: 100 }], { readers: new Map([["orders", readers]]) });
  expect(findings.map(({ kind }) => kind)).toEqual(kinds);
});

test.each([
  [20, ["critical group-stalled", "warning records-expiring"]],
  [21, ["warning group-stalled"]],
])("a stall at offset %d of 100, in a log at its size limit, raises %j (PB15)", (committed, expected) => {
  const findings = new Scene().at([0, 10, 20, 65], [{ ...A, committed, topic: { ...topic, retentionBytes: 100 } }]);
  expect(findings.map(({ severity, kind }) => `${severity} ${kind}`)).toEqual(expected);
});

test("records that are all deleted are lost, and no longer expiring (PB15)", () => {
  const [scene, brief] = [new Scene(), { topic: { ...topic, retentionMs: 1_000 } }];
  expect(scene.at([0, 10, 11, 14], [brief])).toMatchObject([{ kind: "records-expiring" }]);
  expect(scene.at([15], [{ ...brief, logStart: 100 }])).toMatchObject([{ kind: "records-lost" }]);
});

test("a loss is counted once across a restart, and stays for a day after the group has moved past it (PB14)", () => {
  const scene = new Scene();
  scene.at([0, 1], [{ logStart: 30 }]);
  scene.restart();
  expect(scene.at([2, 3, 2 * DAY_S], [{ logStart: 35 }])).toMatchObject([{ lost: { records: 25 } }]);
  const past = [{ logStart: 35, committed: 35 }];
  expect(scene.at([3 * DAY_S, 4 * DAY_S], past)).toHaveLength(1);
  expect(scene.at([4 * DAY_S + 1], past)).toEqual([]);
});

test("a loss ends with its topic, but not while the partitions are unreported (PB14)", () => {
  const scene = new Scene();
  scene.at([0, 1], [{ logStart: 30 }]);
  expect([scene.at([2], [], { isIncomplete: true }).length, scene.at([3], []).length]).toEqual([1, 0]);
});

test("a group that keeps restarting before its first commit is reported until it is dismissed (PB32)", () => {
  const scene = new Scene();
  const unstarted = () => [{ partition: 0, logStart: 30, end: 100 }];
  const at = (generation: number) =>
    scene.at([generation], [], {
      unstarted,
      readers: new Map(),
      membership: { generation, members: [], topics: ["orders"] },
    });
  expect([at(0), at(4)]).toEqual([[], []]);
  const [finding] = at(6);
  expect(finding).toMatchObject({ record: { offset: 30 }, evidence: [expect.stringContaining("70 offsets")] });
  expect([finding?.progress?.status, scene.rules.suspend("billing")]).toEqual(["restarting", false]);
  finding!.dismiss!();
  expect(at(8)).toEqual([]);
});

test("a stop before the first commit is reported, but not stored (PB42)", () => {
  const scene = new Scene();
  scene.at([0, 10], [{ ...A, commitMs: null }]);
  const unstarted = () => [{ partition: 0, logStart: 0, end: 100 }];
  expect(scene.at([20], [], { unstarted, expiryOf: () => "session-timeout" })).toMatchObject([
    { kind: "group-stopped" },
  ]);
  expect(scene.rules.saved(0)).toEqual([["billing", { ran: "members" }]]);
});

test.each([
  ["members", A, 20],
  ["only commits", NO_MEMBER, 75],
])("a group with %s can become dormant once it has stopped or caught up (PB37)", (_, member, second) => {
  for (const committed of [10, 100]) {
    const scene = new Scene();
    for (const at of [0, 1, 10]) scene.at([at], [{ ...member, committed, commitMs: at }]);
    const results = [second - 1, second].map((at) => {
      scene.at([at], [{ committed }]);
      return scene.rules.suspend("billing");
    });
    expect(results).toEqual([false, true]);
  }
});

test("a job that runs every 20 hours is expected to be away from its third run (PB13)", () => {
  const scene = new Scene();
  const stops = [0, 1, 2].map((run) => {
    const [start, committed] = [run * 72_000, 10 + run];
    scene.at([start, start + 10], [{ ...A, committed }]);
    return scene.at([start + 30], [{ committed }]).length;
  });
  expect(stops).toEqual([1, 1, 0]);
});

test("a new group's brief run stays forgotten after the group was dormant (PB76)", () => {
  const scene = new Scene();
  scene.rules.newGroupsFromMs = 0;
  scene.at([0, 10], [A]);
  expect([scene.at([69], [NO_MEMBER]).length, scene.rules.suspend("billing")]).toEqual([1, false]);
  expect([scene.at([70], [NO_MEMBER]).length, scene.rules.suspend("billing")]).toEqual([0, true]);
  expect(scene.at([200], [NO_MEMBER])).toEqual([]);
});

test.each([
  [50, 1],
  [51, 0],
])(
  "a growing backlog at offset %d of 100 keeps its age only if half of the log is unread (PB15)",
  (committed, count) => {
    const [scene, brief] = [new Scene(), { topic: { ...topic, retentionMs: 1_000 } }];
    scene.at([0, 10, 11], [{ ...brief, committed: 20, end: 60 }]);
    expect(scene.at([14], [{ ...brief, committed }])).toHaveLength(count);
  },
);

test("a crash loop has its own advice, and keeps its group awake (PB27)", () => {
  const scene = new Scene();
  for (const start of [0, 40, 80, 120]) {
    scene.at([start], [A]);
    scene.at([start + 30], [NO_MEMBER]);
  }
  expect(scene.at([200], [NO_MEMBER])[0]?.nextStep).toContain("3 times");
  expect(scene.rules.suspend("billing")).toBe(false);
});

test.each([
  ["one offset that may be a marker", { logStart: 11 }],
  ["records that a brief run may have read", { logStart: 30, committed: 30 }],
])("the deletion of %s is not a loss (PB14)", (_, after) => {
  const scene = new Scene();
  scene.at([10], [NO_MEMBER]);
  expect(scene.at([11], [after])).toEqual([]);
});

test("old records of a compacted topic are not expiring (PB15)", () => {
  const compacted = { ...topic, canLoseRecords: false, retentionMs: 1_000 };
  expect(new Scene().at([0, 10, 11, 14], [{ topic: compacted }])).toEqual([]);
});

test("a stall whose next record has not been read is pending for 2 min (PB12)", () => {
  expect(new Scene().at([0, 65], [A])).toMatchObject([{ pendingMs: 120_000 }]);
});

test("a stall becomes a loss when its records are deleted, which also clears after a restart (PB14)", () => {
  const scene = new Scene();
  scene.at([0, 10, 65], [A]);
  expect(scene.at([66], [{ ...A, logStart: 100 }])).toMatchObject([{ kind: "records-lost" }]);
  scene.restart();
  expect(scene.at([2 * DAY_S], [{ ...A, logStart: 100, committed: 100 }])).toEqual([]);
});

test("a stop is folded only while its consumers need to be started (PB77)", () => {
  const scene = new Scene();
  scene.at([0, 10], [A]);
  expect(scene.at([20], [NO_MEMBER])).toMatchObject([{ kind: "group-stopped", isFoldable: true }]);
  expect(scene.at([21], [A])).toMatchObject([{ kind: "group-stopped", isFoldable: false }]);
});

test("a crash loop's advice explains the candidates that its evidence does not list (PB27)", () => {
  const scene = new Scene();
  for (let second = 0; second < 16; second += 2) {
    const member = second % 4 === 0 ? NO_MEMBER : A;
    scene.at([second], [member, { committed: 100 }]);
  }
  expect(scene.at([16], [A, A])).toMatchObject([
    { evidence: [expect.stringContaining("orders-0")], nextStep: expect.stringContaining("any partition with a lag") },
  ]);
});
