import {
  commitColumns,
  coordinatedColumns,
  coordinatorColumns,
  groupColumns,
  groupPartitionColumns,
  type GroupViewInfo,
  type TableName,
  topicColumns,
} from "@vitrine/api";
import { afterEach, expect, test, vi } from "vitest";
import { ProblemMonitor } from "../../cluster-problems/problem-monitor.ts";
import { EMPTY_PIPELINE } from "../../pipeline/pipeline-source.ts";
import { LiveCluster } from "../live-cluster.ts";
import { ViewEngine } from "../../../test/view-engine.ts";

afterEach(() => void vi.useRealTimers());

/** A gateway's live state with a three-partition topic and a group that broker 1 coordinates. */
function cluster({ isLazy = false, isAlwaysOn = true } = {}) {
  vi.useFakeTimers({ now: 1_000_000, toFake: ["Date", "performance"] });
  const engine = new ViewEngine(isLazy ? 1 : null);
  engine.create("orders", 3);
  // Brokers with an HTTP port are expected to send reports about their processes.
  for (const id of [1, 2, 3]) engine.setBroker(id, { httpPort: 0 });
  const live = new LiveCluster({ engine, isLazy, version: "t", run: "r" });
  const readPipeline = async () => EMPTY_PIPELINE;
  live.problems = new ProblemMonitor(live, { readPipeline, pipelineIntervalMs: 0, isAlwaysOn: isAlwaysOn && !isLazy });
  const pass = (ms: number) => {
    vi.advanceTimersByTime(ms);
    live.second();
  };
  return { live, pass, now: () => Date.now() };
}

function publish(
  { live }: ReturnType<typeof cluster>,
  offsets: readonly number[],
  assigned: Record<string, number[]> = {},
  coordinatorEpoch = 3,
) {
  const members =
    Object.keys(assigned).length === 0
      ? []
      : [{ member_id: "m1", client_id: "app", topics: Object.keys(assigned), assigned }];
  live.groups.take(
    1,
    "coordinated",
    coordinatedColumns.row({
      group: "billing",
      coordinator_partition: 7,
      coordinator_epoch: coordinatorEpoch,
      state: members.length > 0 ? "Stable" : "Empty",
      state_since: null,
      type: "classic",
      protocol_type: "consumer",
      protocol: members.length > 0 ? "range" : null,
      generation: 4,
      members: JSON.stringify(members),
      last_topics: [],
    }),
  );
  live.groups.take(
    1,
    "commits",
    commitColumns.row({
      group: "billing",
      topic: "orders",
      coordinator_epoch: coordinatorEpoch,
      partitions: offsets.map((_, partition) => partition),
      offsets,
      commit_ts: offsets.map(() => 999_000),
      metadata: offsets.map(() => ""),
    }),
  );
}

function position(at: ReturnType<typeof cluster>, partition: number, logStart: number, end: number) {
  at.live.partitions.setPositions("orders", partition, {
    leaderEpoch: 0,
    logStart,
    highWatermark: end,
    lastStableOffset: end,
    replicas: [],
    sizeBytes: 0,
    inMsgs: 0,
    inBytes: 0,
  });
}

test("lag is the end minus the committed or start offset, and the worst partition is named", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  position(at, 1, 5, 30);
  position(at, 2, 2, 9);
  publish(at, [10, 12], { orders: [0, 1, 2] });
  at.pass(1_000);
  const row = groupColumns.fields(at.live.tables.get("groups", "billing")!);
  expect(row).toMatchObject({
    members: 1,
    partitions: 3,
    lag: 25,
    worst_lag: 18,
    worst: "orders/1",
    topics: ["orders"],
  });
  // The times of the records cannot be read here, so the seconds are unknown and not zero.
  expect(row.lag_s).toBeNull();
});

test("a group that keeps up with old timestamps is behind only by the time that its records have waited", () => {
  const at = cluster();
  const twoDaysS = 2 * 86_400;
  vi.spyOn(at.live.groupTimes, "waitingSinceMs").mockImplementation(() => at.now() - twoDaysS * 1_000);
  at.live.watch({ kind: "group", group: "billing" });
  const writeAndCommit = (end: number, committed: number) => {
    position(at, 0, 0, end);
    publish(at, [committed], { orders: [0] });
    at.pass(1_000);
    return groupColumns.fields(at.live.tables.get("groups", "billing")!);
  };
  writeAndCommit(0, 0);
  for (let second = 1; second <= 60; second++) {
    const row = writeAndCommit(10 * second, 50 * Math.floor((second - 1) / 5));
    expect(row).toMatchObject({ lag_s: twoDaysS, verdict: "caught_up" });
    expect(row.behind_s).toBeLessThanOrEqual(7);
  }
  const { history } = at.live.tables.info("group:billing").value as GroupViewInfo;
  expect(Math.max(...history.map(([, , ageS]) => ageS ?? 0)), "the released figure").toBeGreaterThanOrEqual(twoDaysS);
  expect(Math.max(...history.map(([, , , seconds]) => seconds ?? 0))).toBeLessThanOrEqual(7);
  at.pass(100_000);
  expect(writeAndCommit(600, 550).behind_s).toBeGreaterThan(100);
});

test("the end offset that a silent leader last reported does not show that later records are new", () => {
  const at = cluster();
  at.live.watch({ kind: "groups" });
  position(at, 0, 0, 10);
  publish(at, [10], { orders: [0] });
  at.pass(1_000);
  const reportedMs = at.now();
  vi.spyOn(at.live, "ages").mockImplementation(() => new Map([[1, at.now() - reportedMs]]));
  for (let second = 0; second < 30; second++) at.pass(1_000);
  // The REST API and the metrics ask the leader itself, and may find a record that has waited all this time.
  expect(at.live.appendTimes.longestWaitS("orders", 0, 10, at.now())).toBe(30);
});

test.each([
  ["deleted", "stopped", true],
  ["deleted unseen", "stopped", false],
  ["moved", "rewound", true],
])("a group that was %s and returns with lower offsets is %s", (event, verdict, isSeenMissing) => {
  const at = cluster();
  const coordinate = (epoch: number) =>
    at.live.groups.take(1, "coordinators", coordinatorColumns.row({ partition: 7, epoch }));
  coordinate(3);
  position(at, 0, 0, 10);
  publish(at, [8]);
  at.pass(5_000);
  if (event === "moved") coordinate(4);
  else at.live.groups.gone(1, "coordinated", "billing");
  if (isSeenMissing) at.live.refresh();
  publish(at, [0], {}, event === "moved" ? 4 : 3);
  at.pass(5_000);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({ lag: 10, verdict });
});

test.each([
  ["moved", 30, true],
  ["moved", 1_000, false],
  ["deleted", 30, false],
])("PB122 a group that was %s and returns after %d s has its lag history: %s", (event, seconds, isRetained) => {
  const at = cluster();
  at.live.watch({ kind: "group", group: "billing" });
  at.live.groups.take(1, "coordinators", [7, 3]);
  position(at, 0, 0, 10);
  publish(at, [8]);
  at.pass(10_000);
  const sampledMs = at.now();
  if (event === "moved") at.live.groups.take(2, "coordinators", [7, 4]);
  else at.live.groups.gone(1, "coordinated", "billing");
  at.pass(seconds * 1_000);
  publish(at, [8], {}, 4);
  at.pass(10_000);
  const { history } = at.live.tables.info("group:billing").value as GroupViewInfo;
  expect(history.map(([ts]) => ts)).toEqual(isRetained ? [sampledMs, at.now()] : [at.now()]);
});

test("PB122 a restarted coordinator deletes no group before it has loaded the group's partition", () => {
  const at = cluster();
  const { groups } = at.live;
  groups.take(1, "coordinators", [7, 3]);
  publish(at, [8]);
  const sizeAfterSnapshot = (...loaded: number[]) => {
    groups.retainCoordinators(1, new Set(loaded));
    for (const partition of loaded) groups.take(1, "coordinators", [partition, 3]);
    groups.applySnapshot(1, new Set());
    return groups.size;
  };
  expect([sizeAfterSnapshot(), sizeAfterSnapshot(7)]).toEqual([1, 0]);
});

test("deleted records do not count towards lag, time lag or health", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  position(at, 1, 0, 10);
  publish(at, [3, 3]);
  at.pass(5_000);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({ lag: 14, verdict: "stopped" });
  position(at, 0, 10, 10);
  position(at, 1, 8, 10);
  at.pass(5_000);
  const row = () => groupColumns.fields(at.live.tables.get("groups", "billing")!);
  expect(row()).toMatchObject({ lag: 2, worst_lag: 2, worst: "orders/1" });
  position(at, 1, 10, 10);
  at.pass(5_000);
  expect(row()).toMatchObject({ lag: 0, lag_s: 0, worst: null, verdict: "idle" });
});

test("a group that is caught up is zero seconds behind", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  publish(at, [10], { orders: [0] });
  at.pass(1_000);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({
    lag: 0,
    lag_s: 0,
    verdict: "caught_up",
  });
});

test("an unknown end offset makes the lag unknown, not zero", () => {
  const at = cluster();
  publish(at, [10]);
  at.pass(1_000);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({ lag: null, worst_lag: null });
});

test("a group's partition rows exist while it is watched, and name their owners", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  publish(at, [4], { orders: [0] });
  at.pass(1_000);
  expect(at.live.tables.size("group_partitions")).toBe(0);
  const stop = at.live.watch({ kind: "group", group: "billing" });
  const row = at.live.tables.get("group_partitions", "orders/0/billing")!;
  expect(groupPartitionColumns.fields(row)).toMatchObject({
    committed: 4,
    end: 10,
    lag: 6,
    member: "m1",
    client_id: "app",
  });
  const info = at.live.tables.info("group:billing").value as GroupViewInfo;
  expect(info.summary).toMatchObject({ lag: 6 });
  expect(info.members).toHaveLength(1);
  stop();
  expect(at.live.tables.size("group_partitions")).toBe(0);
});

test("a group with lag and no commits is stalled after three minutes if its records cannot be read, or stopped without members", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  publish(at, [4], { orders: [0] });
  for (let i = 0; i < 190; i++) at.pass(1_000);
  const verdict = () => groupColumns.get(at.live.tables.get("groups", "billing")!, "verdict");
  expect(verdict()).toBe("stalled");
  publish(at, [4]);
  at.pass(1_000);
  expect(verdict()).toBe("stopped");
});

test("an unassigned partition with any lag is never caught up", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  position(at, 1, 0, 10);
  publish(at, [10, 10], { orders: [0, 1] });
  const stop = at.live.watch({ kind: "group", group: "billing" });
  at.pass(1_000);
  const statusOf = (p: number) =>
    groupPartitionColumns.get(at.live.tables.get("group_partitions", `orders/${p}/billing`)!, "verdict");
  expect([statusOf(0), statusOf(1)]).toEqual(["caught_up", "caught_up"]);
  publish(at, [10, 10], { orders: [0] });
  position(at, 0, 0, 13);
  position(at, 1, 0, 13);
  at.pass(1_000);
  expect([statusOf(0), statusOf(1)]).toEqual(["caught_up", "stopped"]);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({
    lag: 6,
    verdict: "stopped",
  });
  stop();
});

test("a commit that is ahead of the reported end offset waits for it", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  publish(at, [8], { orders: [0] });
  const stop = at.live.watch({ kind: "group", group: "billing" });
  at.pass(1_000);
  const shown = () => {
    const row = at.live.tables.get("group_partitions", "orders/0/billing")!;
    const { committed, end, lag } = groupPartitionColumns.fields(row);
    return { committed, end, lag };
  };
  publish(at, [25], { orders: [0] });
  at.pass(1_000);
  expect(shown()).toEqual({ committed: 8, end: 10, lag: 2 });
  position(at, 0, 0, 30);
  at.pass(1_000);
  expect(shown()).toEqual({ committed: 25, end: 30, lag: 5 });
  stop();
});

test("a first commit ahead of the end offset has unknown lag, and is shown if it stays ahead", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  publish(at, [25], { orders: [0] });
  const stop = at.live.watch({ kind: "group", group: "billing" });
  at.pass(1_000);
  const shown = () => {
    const row = at.live.tables.get("group_partitions", "orders/0/billing")!;
    const { committed, end, lag } = groupPartitionColumns.fields(row);
    return { committed, end, lag };
  };
  expect(shown()).toEqual({ committed: 25, end: -1, lag: null });
  at.pass(3_000);
  expect(shown()).toEqual({ committed: 25, end: 10, lag: 0 });
  stop();
});

test("a topic's row counts its groups and the worst lag on one of its partitions", () => {
  const at = cluster();
  position(at, 0, 0, 10);
  position(at, 1, 0, 4);
  publish(at, [4, 3]);
  at.pass(1_000);
  expect(topicColumns.fields(at.live.tables.get("topics", "orders")!)).toMatchObject({ groups: 1, group_lag: 6 });
});

test("a group whose coordinator is down has no coordinator", () => {
  const at = cluster();
  publish(at, [4]);
  at.live.applyProcesses([
    {
      kind: "broker",
      id: 1,
      roles: ["broker"],
      pid: null,
      state: "exited",
      since_ms: 1,
      exit: null,
      verbs: [],
      unsupported: {},
    },
  ]);
  at.pass(1_000);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({
    coordinator: -1,
    level: "warning",
  });
});

test("PB120 offsets of a topic that the members no longer subscribe to count as lag, but not for the health", () => {
  const at = cluster();
  position(at, 0, 0, 700);
  publish(at, [6], { invoices: [] });
  at.pass(5_000);
  expect(groupColumns.fields(at.live.tables.get("groups", "billing")!)).toMatchObject({
    lag: 694,
    verdict: "idle",
    level: "ok",
    verdict_text: expect.stringMatching(/; offsets left over from an earlier subscription add a lag of 694 offsets$/),
  });
});

test("PB121 a committed offset that stays past the end is named", () => {
  const at = cluster();
  position(at, 0, 0, 15);
  publish(at, [500]);
  const row = () => groupColumns.fields(at.live.tables.get("groups", "billing")!);
  at.pass(1_000);
  expect(row().verdict_text).not.toContain("past the end");
  at.pass(5_000);
  expect(row()).toMatchObject({
    lag: 0,
    verdict_text: "Offset past the end: orders-0 ends at 15, but its committed offset is 500",
  });
});

test("a broker behind a gateway tracks its groups only once a view needs them", () => {
  const at = cluster({ isLazy: true });
  const { groups, tables } = at.live;
  using take = vi.spyOn(groups, "take");
  publish(at, [3]);
  // The broker's feed also stores what it reports.
  for (const [, table, row] of take.mock.calls) tables.set(table as TableName, "billing", row);
  position(at, 0, 0, 10);
  at.pass(5_000);
  expect([groups.size, tables.size("groups")]).toEqual([0, 0]);
  at.live.watch({ kind: "groups" });
  expect(groupColumns.fields(tables.get("groups", "billing")!)).toMatchObject({ lag: 7 });
});

test("PB119: a broker behind a gateway reports the lag, and no health", () => {
  const at = cluster({ isLazy: true });
  for (const kind of ["problems", "groups"] as const) at.live.watch({ kind });
  at.live.watch({ kind: "group", group: "billing" });
  position(at, 0, 0, 10);
  publish(at, [10], { orders: [0] });
  at.pass(1_000);
  const row = groupColumns.fields(at.live.tables.get("groups", "billing")!);
  expect(row).toMatchObject({ lag: 0, verdict: "unknown", verdict_text: expect.stringContaining("the gateway") });
  expect(groupPartitionColumns.get(at.live.tables.snapshot("group_partitions")[0]!, "verdict")).toBe("unknown");
});

test.each([{ kind: "groups" }, { kind: "group", group: "billing" }] as const)(
  "PB119: the view %j starts rules that run only while they are in use, and has a health at once",
  (view) => {
    const at = cluster({ isAlwaysOn: false });
    const verdict = () => groupColumns.get(at.live.tables.get("groups", "billing")!, "verdict");
    position(at, 0, 0, 10);
    publish(at, [10], { orders: [0] });
    at.pass(1_000);
    expect(verdict()).toBe("unknown");
    at.live.watch(view);
    expect(verdict()).toBe("caught_up");
  },
);
