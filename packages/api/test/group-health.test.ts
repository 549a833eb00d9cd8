import { expect, test } from "vitest";
import {
  type GroupAlarm,
  type GroupHealthInput,
  type PartitionHealth,
  evaluateGroup,
  evaluatePartition,
  type LagSample,
  withAlarms,
} from "../src/index.ts";

/** Builds samples ten seconds apart. */
function samples(...pairs: readonly (readonly [committed: number, lag: number])[]): LagSample[] {
  return pairs.map(([committed, lag], index) => ({ atMs: index * 10_000, committed, lag }));
}

test.each([
  ["no look yet", samples(), "member", "unknown"],
  ["there is no lag", samples([5, 0], [5, 0]), "member", "caught_up"],
  ["there is no lag and no consumer", samples([5, 0], [5, 0]), "unassigned", "idle"],
  ["there is lag but no consumer", samples([5, 3], [5, 3]), "unassigned", "stopped"],
  ["it was caught up within the window", samples([5, 0], [5, 100], [5, 200]), "member", "caught_up"],
  ["it was caught up within the window, but has no consumer now", samples([5, 0], [5, 1]), "unassigned", "stopped"],
  ["a standalone consumer commits", samples([5, 0], [10, 60], [15, 120], [20, 180]), "unassigned", "growing"],
  ["offsets moved, but not recently", samples([5, 40], [25, 20], [25, 20], [25, 20]), "unassigned", "stopped"],
  ["offsets were reset and there is no consumer", samples([5, 900], [5, 910], [800, 120]), "unassigned", "stopped"],
  ["there is lag during a rebalance", samples([5, 0], [5, 3]), "changing", "rebalancing"],
  ["there is no lag during a rebalance", samples([5, 0], [5, 0]), "changing", "idle"],
  ["there is only one sample", samples([5, 100]), "member", "unknown"],
  ["no commit moved for half a minute", samples([5, 100], [5, 100], [5, 200], [5, 300]), "member", "stalled"],
  ["no commit moved yet", samples([5, 100], [5, 100], [5, 300]), "member", "unknown"],
  [
    "the lag moves by less than half of the inflow between two commits",
    samples([0, 900], [0, 999], [400, 700], [400, 800], [400, 900], [800, 600]),
    "member",
    "behind",
  ],
  ["commits move and the lag shrinks", samples([5, 100], [50, 70], [90, 30]), "member", "draining"],
  ["commits move and the lag grows", samples([5, 100], [50, 170], [90, 230]), "member", "growing"],
  ["commits move and the lag stays", samples([5, 100], [50, 120], [90, 100]), "member", "behind"],
  ["the committed offset decreased", samples([90, 10], [5, 95], [40, 60]), "member", "rewound"],
] as const)("a partition where %s", (_what, history, reader, verdict) => {
  expect(evaluatePartition(history, reader).verdict).toBe(verdict);
});

test("rates are per second over the window", () => {
  expect(evaluatePartition(samples([0, 400], [100, 300], [200, 200]), "member")).toEqual({
    verdict: "draining",
    rate: 10,
    lagRate: -10,
  });
});

test("V3 an offset reset does not give a group without consumers a rate", () => {
  expect(evaluatePartition(samples([5, 900], [5, 910], [800, 120]), "unassigned").rate).toBe(0);
  expect(
    evaluatePartition(samples([5, 900], [800, 120], [800, 130], [4, 940], [4, 950], [4, 960]), "unassigned").rate,
  ).toBe(0);
});

test("the first commit does not count towards the rate", () => {
  expect(evaluatePartition(samples([-1, 400], [400, 0]), "member").rate).toBe(0);
});

const input: GroupHealthInput = {
  state: "Stable",
  members: 2,
  coordinator: 1,
  stateSinceMs: 0,
  partitions: [],
  lag: 0,
  commitMs: 0,
  nowMs: 300_000,
};

function partition(name: string, lag: number, ...history: readonly (readonly [number, number])[]) {
  return { name, lag, ...evaluatePartition(samples(...history), "member") };
}

function stalled(name: string, lag: number) {
  return partition(name, lag, [5, lag], [5, lag], [5, lag], [5, lag]);
}

test("the worst partition determines the status, and the message names it", () => {
  const partitions = [partition("orders/0", 0, [5, 0], [5, 0]), stalled("orders/1", 7)];
  expect(evaluateGroup({ ...input, partitions, lag: 7 })).toEqual({
    verdict: "stalled",
    level: "critical",
    text: "Stalled: lag of 7 offsets on orders-1, and no offsets are being committed there",
    drainS: null,
  });
});

test("V10 a group that has never committed is not reported as stalled", () => {
  const partitions = [partition("connect-offsets/8", 1, [-1, 0], [-1, 1], [-1, 1], [-1, 1], [-1, 1])];
  expect(partitions[0]!.verdict).toBe("stalled");
  expect(evaluateGroup({ ...input, partitions, lag: 1, commitMs: null })).toMatchObject({
    verdict: "unknown",
    level: "ok",
  });
});

test("a draining group has an estimated time to zero lag", () => {
  const partitions = [partition("orders/0", 200, [0, 400], [100, 300], [200, 200])];
  const health = evaluateGroup({ ...input, partitions, lag: 200 });
  expect(health.text).toBe("Draining: lag of 200 offsets on orders-0, about 20 s remaining");
  expect(health.drainS).toBe(20);
});

test("V11 the problem list determines the level, and which partitions are stalled", () => {
  const partitions = [
    {
      topic: "orders",
      partition: 0,
      lag: 100,
      health: { verdict: "draining", rate: 10, lagRate: -10 } as PartitionHealth,
    },
    { topic: "orders", partition: 1, lag: 500, health: { verdict: "stalled", rate: 0, lagRate: 0 } as PartitionHealth },
  ];
  const evaluate = (alarms: GroupAlarm[]) =>
    evaluateGroup({
      ...input,
      alarms,
      partitions: withAlarms(partitions, alarms).map((at) => ({
        ...at.health,
        name: `orders/${at.partition}`,
        lag: at.lag,
      })),
    });
  expect(evaluate([])).toMatchObject({ verdict: "draining", level: "ok", drainS: 60 });
  expect(evaluate([{ status: "stalled", level: "critical", topic: "orders", partitions: [1] }])).toMatchObject({
    level: "critical",
    text: expect.stringContaining("Stalled: lag of 500 offsets on orders-1"),
  });
  partitions[1]!.lag = 0;
  expect(evaluate([{ status: "stalled", level: "critical", topic: "orders", partitions: [1] }]).text).toBe(
    "Recovering: no lag on orders-1",
  );
});

test("V11 rare commits excuse a partition's lag only while no other partition is behind", () => {
  // Ten records arrive per second, and the offset moves every 20 s, to where the end was 5 s before.
  const rare = Array.from({ length: 12 }, (_, at) => {
    const committed = 950 + Math.floor(at / 4) * 200;
    return { atMs: at * 5_000, committed, lag: 1_000 + at * 50 - committed };
  });
  const late = evaluatePartition(rare, "member");
  const prompt = evaluatePartition(rare.slice(0, 9), "member");
  const verdicts = (...all: PartitionHealth[]) =>
    withAlarms(
      all.map((health, partition) => ({ topic: "orders", partition, health })),
      [],
    ).map(({ health }) => health.verdict);
  expect(verdicts(late, prompt)).toEqual(["caught_up", "caught_up"]);
  expect(verdicts(late, prompt, { verdict: "growing", rate: 5, lagRate: 5 })).toEqual([
    "behind",
    "caught_up",
    "behind",
  ]);
});

test("a stopped group reports the age of its last commit", () => {
  const stopped = { name: "orders/0", lag: 1, ...evaluatePartition(samples([5, 1], [5, 1]), "unassigned") };
  const health = evaluateGroup({ ...input, state: "Empty", members: 0, partitions: [stopped], lag: 1 });
  expect(health.text).toBe("Stopped: lag of 1 offset on orders-0, and the group has no members; last commit 5 min ago");
});

test("an unassigned partition in a group with members is a warning, and ranks below a stalled one", () => {
  const unread = (name: string) => ({ name, lag: 3, ...evaluatePartition(samples([5, 0], [5, 3]), "unassigned") });
  const partitions = [partition("orders/0", 0, [5, 0], [5, 0]), unread("orders/1"), unread("old/0")];
  expect(evaluateGroup({ ...input, partitions, lag: 6 })).toMatchObject({
    verdict: "stopped",
    level: "warning",
    text: "Stopped: lag of 6 offsets on 2 partitions, and no member is assigned to them; last commit 5 min ago",
  });
  expect(evaluateGroup({ ...input, partitions: [...partitions, stalled("orders/2", 7)], lag: 13 })).toMatchObject({
    verdict: "stalled",
    level: "critical",
  });
});

test("a rebalance and an unreachable coordinator take precedence over lag", () => {
  const partitions = [partition("orders/1", 7, [5, 7], [5, 7])];
  expect(evaluateGroup({ ...input, state: "PreparingRebalance", stateSinceMs: 296_000, partitions, lag: 7 }).text).toBe(
    "Rebalancing for 4 s: partitions are being reassigned among 2 members",
  );
  expect(evaluateGroup({ ...input, coordinator: -1, partitions, lag: 7 })).toMatchObject({
    verdict: "unknown",
    level: "warning",
  });
});

test("a new group's rate is measured from its first commit", () => {
  const commits = [-1, 9_000, 9_050].map((committed, at) => ({ atMs: at * 5_000, committed, lag: 0 }));
  expect(evaluatePartition(commits, "member").rate).toBe(10);
  expect(evaluatePartition(commits.slice(0, 2), "member").rate).toBe(0);
});

test("V12 a broker states only what needs no alarm", () => {
  const evaluate = (verdict: PartitionHealth["verdict"]) => {
    const partitions = [{ name: "orders/0", lag: 5, verdict, rate: 0, lagRate: 0 }];
    return evaluateGroup({ ...input, alarms: [], isBehindGateway: true, partitions });
  };
  expect(evaluate("caught_up")).toMatchObject({ verdict: "caught_up", level: "ok" });
  expect(evaluate("stopped")).toMatchObject({ verdict: "unknown", text: expect.stringContaining("the gateway") });
});

function listed(alarms: GroupAlarm[], ...all: (PartitionHealth & { lag: number })[]) {
  const rows = all.map((health, partition) => ({ topic: "orders", partition, lag: health.lag, health }));
  const partitions = withAlarms(rows, alarms).map((at) => ({
    ...at.health,
    name: `orders/${at.partition}`,
    lag: at.lag,
    member: "m",
  }));
  return evaluateGroup({ ...input, alarms, partitions });
}

const WAITING = { verdict: "stalled", lag: 100, rate: 0, lagRate: 2 } as const;

test.each([
  [{ verdict: "draining", lag: 100, rate: 3, lagRate: -1 }, "behind", null],
  [{ verdict: "caught_up", lag: 0, rate: 5, lagRate: -3 }, "unknown", null],
  [{ verdict: "draining", lag: 100, rate: 5, lagRate: -3 }, "draining", 200],
] as const)("the growth of a waiting partition counts against %j (V9, V11)", (other, verdict, drainS) => {
  expect(listed([], WAITING, other)).toMatchObject({ verdict, drainS });
});

test("a stop that outlasts the consumer's return does not call its partitions unassigned", () => {
  expect(listed([{ status: "stopped", level: "warning", topic: "orders", partitions: [0] }], WAITING).text).toBe(
    "Stopped: lag of 100 offsets on orders-0, and no member has resumed committing there; last commit 5 min ago",
  );
});
