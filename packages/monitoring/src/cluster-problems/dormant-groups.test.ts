import { commitColumns, coordinatedColumns, groupColumns, topicColumns } from "@vitrine/api";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { afterEach, expect, test, vi } from "vitest";
import { ViewEngine } from "../../test/view-engine.ts";
import { EMPTY_PIPELINE } from "../pipeline/pipeline-source.ts";
import { ProblemMonitor } from "./problem-monitor.ts";
import { GroupProgress } from "./rules/group-progress.ts";
import { Lookups } from "./lookups.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Groups without members that have read all of `old`, and the group `billing`, which has read all of `orders`. */
function agedCluster(groups: number) {
  vi.useFakeTimers({ now: 1e12, toFake: ["Date", "performance"] });
  const engine = new ViewEngine();
  // Brokers with an HTTP port are expected to send reports, and a silent one would explain every lag (PB94).
  for (const id of [1, 2, 3]) engine.setBroker(id, { httpPort: 0 });
  for (const topic of ["old", "orders"]) engine.create(topic, 1);
  const live = new LiveCluster({ engine, version: "t", run: "r" });
  const options = { readPipeline: async () => EMPTY_PIPELINE, pipelineIntervalMs: 0, isAlwaysOn: true };
  const monitor = (live.problems = new ProblemMonitor(live, options));
  const setLog = (topic: string, logStart: number, end: number) => {
    const rest = { leaderEpoch: 0, replicas: [], sizeBytes: 0, inMsgs: 0, inBytes: 0 };
    live.partitions.setPositions(topic, 0, { logStart, highWatermark: end, lastStableOffset: end, ...rest });
  };
  const commit = (group: string, topic: string, offset: number, members: readonly object[] = []) => {
    const of = { group, coordinator_epoch: 0, coordinator_partition: 0, generation: 2, state_since: null };
    const kind = { type: "classic", protocol_type: "consumer", protocol: null, last_topics: [] } as const;
    const state = members.length > 0 ? "Stable" : "Empty";
    live.groups.take(
      1,
      "coordinated",
      coordinatedColumns.row({ ...of, ...kind, state, members: JSON.stringify(members) }),
    );
    const offsets = { partitions: [0], offsets: [offset], commit_ts: [Date.now()], metadata: [""] };
    live.groups.take(1, "commits", commitColumns.row({ ...of, topic, ...offsets }));
  };
  const pass = (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      vi.advanceTimersByTime(1_000);
      live.second();
    }
  };
  for (const topic of ["old", "orders"]) setLog(topic, 0, 10);
  live.groups.take(1, "coordinators", [0, 0]);
  for (let index = 0; index < groups; index++) commit(`old-${index}`, "old", 10);
  commit("billing", "orders", 10);
  pass(20);
  const problems = () => monitor.list(undefined).problems.filter(({ resource }) => resource.type === "group");
  const rowOf = (id: string) => groupColumns.fields(live.tables.get("groups", id)!);
  const lags = () => new Set(live.tables.snapshot("groups").map((row) => groupColumns.get(row, "lag")));
  /** The groups that the rules and the rows evaluate in this time. */
  const visitsIn = (seconds: number) => {
    using rules = vi.spyOn(GroupProgress.prototype, "update");
    using rows = vi.spyOn(live.tables, "set");
    pass(seconds);
    return [rules.mock.calls.length, rows.mock.calls.filter(([table]) => table === "groups").length];
  };
  return { engine, live, monitor, setLog, commit, pass, problems, rowOf, lags, visitsIn };
}

test.each([200, 1_000])("PB37: the work for %d dormant groups is the same", (groups) => {
  const { live, setLog, pass, lags, visitsIn } = agedCluster(groups);
  expect(visitsIn(120)).toEqual([100, 100]);
  setLog("old", 0, 15);
  expect(visitsIn(1)).toEqual([100, 100]);
  pass(groups / 100 + 5);
  expect(live.tables.snapshot("groups", (row) => groupColumns.get(row, "lag") === 5)).toHaveLength(groups);
  expect(lags()).toEqual(new Set([0, 5]));
  expect(topicColumns.fields(live.tables.get("topics", "old")!)).toMatchObject({ groups });
  expect(visitsIn(120)).toEqual([100, 100]);
});

test("PB37: a change of their own topic's config makes dormant groups due, and other topics do not", () => {
  const { engine, setLog, visitsIn } = agedCluster(300);
  engine.create("new", 1);
  expect(visitsIn(1)).toEqual([0, 0]);
  setLog("new", 0, 5);
  expect(visitsIn(5)).toEqual([0, 0]);
  engine.setConfig("old", "retention.ms", "1000");
  expect(visitsIn(5)).toEqual([300, 300]);
});

test("a snapshot has the current lag of every dormant group", async () => {
  const { live, setLog, lags } = agedCluster(300);
  for (const topic of ["old", "orders"]) setLog(topic, 0, 1_010);
  await live.gathered({ kind: "groups" });
  expect(lags()).toEqual(new Set([1_000]));
});

test.each(["dismissed", "deleted"])("PB37: a dormant group's loss is listed until it is %s", (end) => {
  const { live, monitor, setLog, pass, problems, visitsIn } = agedCluster(300);
  setLog("orders", 30, 30);
  pass(5);
  expect(visitsIn(60)).toEqual([50, 50]);
  expect(problems()).toMatchObject([{ title: "Group billing lost up to 20 unread records of orders" }]);
  if (end === "dismissed") monitor.dismiss(monitor.find(problems()[0]!.id, undefined)!);
  else live.groups.gone(1, "coordinated", "billing");
  pass(5);
  expect(problems()).toEqual([]);
});

test("PB37: a group that has run is reported as stopped when records arrive after it became dormant", () => {
  const { setLog, commit, pass, problems, visitsIn } = agedCluster(300);
  commit("billing", "orders", 10, [{ member_id: "m", client_id: "c", topics: ["orders"], assigned: { orders: [0] } }]);
  pass(30);
  commit("billing", "orders", 10);
  pass(20);
  expect(visitsIn(60)[0]).toBe(50);
  setLog("orders", 0, 20);
  pass(135);
  expect(problems()).toMatchObject([{ kind: "group-stopped" }]);
});

test("a dormant group whose offset is reset shows as rewound", () => {
  const { commit, pass, rowOf } = agedCluster(300);
  commit("billing", "orders", 4);
  pass(10);
  expect(rowOf("billing")).toMatchObject({ lag: 6, verdict: "rewound" });
});

test("PB37: the next records of dormant groups are all read, a few at a time", () => {
  const { setLog, pass } = agedCluster(300);
  let reads = 0;
  vi.spyOn(Lookups.prototype, "nextRecords").mockImplementation((waits) => {
    reads += waits.length;
    for (const wait of waits) wait.next = { offset: 10, timestampMs: Date.now() };
  });
  for (let second = 1; second <= 120; second++) {
    setLog("old", 0, 20 + second);
    pass(1);
    expect(reads).toBeLessThanOrEqual(20 + 3 * second);
  }
  expect(reads).toBe(300);
});
