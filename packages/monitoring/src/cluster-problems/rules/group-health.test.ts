import { expect, test } from "vitest";
import { alarm, healthOf, sampled, samples, trending } from "../../../test/measured-groups.ts";
import type { Finding } from "./finding.ts";
import { alarmsByGroup } from "./group-alarms.ts";
import type { GroupOwner } from "./group-finding.ts";

test.each([
  ["there is no lag", samples([5, 0], [5, 0]), "member", "caught_up"],
  ["there is no lag and no consumer", samples([5, 0], [5, 0]), "unassigned", "idle"],
  ["there is lag but no consumer", samples([5, 3], [5, 3]), "unassigned", "stopped"],
  ["it was caught up 10 s ago", samples([5, 0], [5, 100]), "member", "caught_up"],
  ["it was caught up 20 s ago", samples([5, 0], [5, 100], [5, 200]), "member", "unknown"],
  ["it was caught up within the window, but has no consumer now", samples([5, 0], [5, 1]), "unassigned", "stopped"],
  ["a standalone consumer commits", samples([5, 0], [10, 60], [15, 120], [20, 180]), "unassigned", "behind"],
  ["offsets moved, but not recently", samples([5, 40], [25, 20], [25, 20], [25, 20]), "unassigned", "stopped"],
  ["offsets were reset and there is no consumer", samples([5, 900], [5, 910], [800, 120]), "unassigned", "stopped"],
  ["there is lag during a rebalance", samples([5, 0], [5, 3]), "changing", "rebalancing"],
  ["there is no lag during a rebalance", samples([5, 0], [5, 0]), "changing", "idle"],
  ["there is only one sample", samples([5, 100]), "member", "unknown"],
  ["no commit moved for half a minute", samples([5, 100], [5, 100], [5, 200], [5, 300]), "member", "unknown"],
  ["no commit moved yet", samples([5, 100], [5, 100], [5, 300]), "member", "unknown"],
  [
    "the lag moves by less than half of the inflow between two commits",
    samples([0, 900], [0, 999], [400, 700], [400, 800], [400, 900], [800, 600]),
    "member",
    "behind",
  ],
  ["commits move and the lag shrinks", samples([5, 100], [50, 70], [90, 30]), "member", "draining"],
  ["commits move and the lag grows", samples([5, 100], [50, 170], [90, 230]), "member", "behind"],
  ["commits move and the lag stays", samples([5, 100], [50, 120], [90, 100]), "member", "behind"],
  ["the committed offset decreased", samples([90, 10], [5, 95], [40, 60]), "member", "rewound"],
] as const)("PB116: without an alarm, a partition where %s", (_what, history, assignment, verdict) => {
  expect(healthOf([sampled(history, assignment)])).toMatchObject({ statuses: [verdict], verdict, level: "ok" });
});

const CAUGHT_UP = sampled(samples([5, 0], [5, 0]));
const UNREAD = sampled(samples([5, 0], [5, 3]), "unassigned");
const still = (lag: number) => sampled(samples([5, lag], [5, lag], [5, lag], [5, lag]));

test("PB117: a group that has never committed may store its offsets elsewhere", () => {
  const partition = sampled(samples([-1, 0], [-1, 1], [-1, 1], [-1, 1], [-1, 1]));
  expect(healthOf([partition], [], { commitMs: null, hasCommits: false })).toMatchObject({
    verdict: "unknown",
    level: "ok",
    text: expect.stringMatching(/^No committed offsets/),
  });
});

test("PB118: a draining group has an estimated time to zero lag", () => {
  expect(healthOf([sampled(samples([0, 400], [100, 300], [200, 200]))])).toMatchObject({
    text: "Draining: lag of 200 offsets on orders-0, about 20 s remaining",
    drainS: 20,
  });
});

test("PB117: the problem list determines the level, and which partitions are stalled", () => {
  const draining = trending(100, { pace: "shrinking", rate: 10, lagRate: -10 });
  const stall = [alarm("stalled", "critical", 1)];
  expect(healthOf([draining, still(500)])).toMatchObject({ verdict: "draining", level: "ok", drainS: 60 });
  expect(healthOf([CAUGHT_UP, still(500)], stall)).toMatchObject({
    verdict: "stalled",
    level: "critical",
    text: "Stalled: lag of 500 offsets on orders-1, and no offsets are being committed there",
    drainS: null,
    statuses: ["caught_up", "stalled"],
  });
  expect(healthOf([draining, CAUGHT_UP], stall).text).toBe("Recovering: no lag on orders-1");
});

test("PB116: rare commits excuse a partition's lag only while no other partition is behind", () => {
  // Ten records arrive per second, and the offset moves every 20 s, to where the end was 5 s before.
  const rare = Array.from({ length: 12 }, (_, at) => {
    const committed = 950 + Math.floor(at / 4) * 200;
    return { atMs: at * 5_000, committed, lag: 1_000 + at * 50 - committed };
  });
  const [late, prompt] = [sampled(rare), sampled(rare.slice(0, 9))];
  const slow = trending(100, { pace: "steady", rate: 5, lagRate: 5 });
  expect(healthOf([late, prompt]).statuses).toEqual(["caught_up", "caught_up"]);
  expect(healthOf([late, prompt, slow]).statuses).toEqual(["behind", "caught_up", "behind"]);
});

test("a stopped group reports the age of its last commit", () => {
  expect(healthOf([sampled(samples([5, 1], [5, 1]), "unassigned")], [], { state: "Empty", members: 0 }).text).toBe(
    "Stopped: lag of 1 offset on orders-0, and the group has no members; last commit 5 min ago",
  );
});

test("PB117: the worst partition determines the status, and an unassigned one ranks below a stalled one", () => {
  expect(healthOf([CAUGHT_UP, UNREAD, UNREAD])).toMatchObject({
    verdict: "stopped",
    text: "Stopped: lag of 6 offsets on 2 partitions, and no member is assigned to them; last commit 5 min ago",
  });
  expect(healthOf([CAUGHT_UP, UNREAD, still(7)], [alarm("stalled", "warning", 2)]).verdict).toBe("stalled");
});

test("PB117: a rebalance and an unreachable coordinator take precedence over lag", () => {
  expect(healthOf([still(7)], [], { state: "PreparingRebalance", stateSinceMs: 296_000 }).text).toBe(
    "Rebalancing for 4 s: partitions are being reassigned among 2 members",
  );
  const unreachable = { verdict: "unknown", level: "warning", blockedBy: "coordinator" };
  expect(healthOf([CAUGHT_UP], [], { hasCoordinator: false })).toMatchObject(unreachable);
  expect(healthOf([CAUGHT_UP], [alarm("lost", "critical")], { hasCoordinator: false }).level).toBe("critical");
});

const WAITING = trending(100, { lagRate: 2 });

test.each([
  [100, { pace: "shrinking", rate: 3, lagRate: -1 }, "behind", null],
  [0, { pace: "current", rate: 5, lagRate: -3 }, "unknown", null],
  [100, { pace: "shrinking", rate: 5, lagRate: -3 }, "draining", 200],
] as const)(
  "PB118: the growth of a waiting partition counts against a lag of %d, %j",
  (lag, trend, verdict, drainS) => {
    const health = healthOf([WAITING, trending(lag, trend)]);
    expect(health).toMatchObject({ verdict, drainS });
  },
);

test("a stop that outlasts the consumer's return does not call its partitions unassigned", () => {
  expect(healthOf([WAITING], [alarm("stopped", "warning", 0)]).text).toBe(
    "Stopped: lag of 100 offsets on orders-0, and no member has resumed committing there; last commit 5 min ago",
  );
});

test("PB120: a topic without subscribers is not left over while the problem list reports its stop", () => {
  expect(healthOf([{ ...UNREAD, isLeftOver: true }], [alarm("stopped", "warning", 0)])).toMatchObject({
    verdict: "stopped",
    level: "warning",
    text: "Stopped: lag of 3 offsets on orders-0, and no member is assigned to it; last commit 5 min ago",
  });
});

const QUERY = { type: "query", name: "CSAS_A_1" } as const;
const QUERY_GROUP = "_vitrine-sql-default-CSAS_A_1-0";
const about = (status: string) => ({ group: "billing", status, topic: "orders", partitions: [] });

test.each([
  ["billing", [{ kind: "requests-rejected", resource: { type: "group", name: "billing" } }], /^Requests rejected/],
  [QUERY_GROUP, [{ kind: "query-failed", resource: QUERY }], /^Query has a problem/],
  [
    "billing",
    [{ progress: about("stalled") }, ...[5, 7].map((records) => ({ progress: about("lost"), lost: { records } }))],
    /^Lost records: the group lost up to 12 unread records/,
  ],
])("PB117: every listed problem of %s is in its row: %j", (group, parts, text) => {
  const listed = parts.map((part) => ({ severity: "warning", resource: {}, ...part }) as unknown as Finding);
  const owners = new Map([[QUERY_GROUP, { subject: { resource: QUERY } } as GroupOwner]]);
  const health = healthOf([CAUGHT_UP], alarmsByGroup(listed, listed, owners).get(group));
  expect(health).toMatchObject({ level: "warning", text: expect.stringMatching(text) });
});
