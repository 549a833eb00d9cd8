import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { mergeReports } from "./merge-reports.ts";
import { ReportHistory } from "./report-history.ts";
import { parseReport, type StatusReport } from "./status-report.ts";

const SOURCE = { name: "in", label: "stream", kind: "source" as const, children: [], topics: ["orders"], stores: [] };
const NOW_MS = 1_000_000_000;

function report(instanceId: string, uptimeMs: number, processed: number, more: Partial<StatusReport> = {}) {
  const inputs = [{ topic: "orders", partition: 0, position: processed, lag: 5 }];
  const task = { subtopology: 0, state: "active" as const, restore: null, inputs, streamTimeMs: 1, stateBytes: 10 };
  return {
    version: 1,
    instanceId,
    runId: "first",
    host: "host",
    pid: 1,
    state: "RUNNING",
    processingGuarantee: "at_least_once",
    lastError: null,
    uptimeMs,
    statusIntervalMs: 2_000,
    subtopologies: [{ id: 0, isGlobal: false, nodes: [SOURCE] }],
    repartitionTopics: [],
    operators: [{ name: "in", processed, forwarded: processed, dropped: [{ reason: "late", count: 1, last: null }] }],
    tasks: [{ ...task, id: `0_${instanceId}` }],
    taskCounts: { active: 1, restoring: 0, standby: 0, global: 0 },
    stateBytes: 10,
    lags: [{ topic: "orders", lag: 5 }],
    ...more,
  } satisfies StatusReport;
}

/** Each record is its age by the broker's clock, and its value. */
function merge(records: readonly (readonly [ageMs: number, value: unknown])[], history = new ReportHistory()) {
  const logged = records.map(([ageMs, value], offset) => ({
    offset,
    timestampMs: NOW_MS - ageMs,
    value: Buffer.from(typeof value === "string" ? value : JSON.stringify(value)),
  }));
  history.add(logged, 0, NOW_MS);
  return mergeReports("app", history.instances(), 0);
}

test("rates come from each instance's own uptime, and add up", () => {
  const merged = merge([
    [900, report("a", 1_000, 100)],
    [800, report("b", 50_000, 0)],
    [700, report("a", 3_000, 300)],
    [600, report("b", 54_000, 40)],
  ]);
  expect(merged).toMatchObject({ state: "running", live_instances: 2, input_rate: 110, lag: 10, dropped: 2 });
  expect(merged.subtopologies[0]!.operators[0]).toMatchObject({ processed: 340, processed_rate: 110 });
});

test("a restarted instance has no rate until its second report", () => {
  const restarted = report("a", 9_000, 7, { runId: "second" });
  expect(
    merge([
      [900, report("a", 1_000, 100)],
      [0, restarted],
    ]),
  ).toMatchObject({ live_instances: 1, input_rate: null });
});

test("a silent instance keeps its counts, but has no rate, owns no task and makes the lag unknown", () => {
  const merged = merge([
    [22_000, report("a", 1_000, 100)],
    [20_000, report("a", 3_000, 300)],
    [2_000, report("b", 1_000, 0)],
    [0, report("b", 3_000, 2)],
  ]);
  expect(merged).toMatchObject({ live_instances: 1, input_rate: 1, lag: null, dropped: 2, state_bytes: 10 });
  expect(merged.instances).toMatchObject([{ status: "silent", input_rate: null }, { status: "live" }]);
  expect(merged.tasks).toMatchObject([
    { state: "unknown", owner: null, lag: null },
    { state: "active", owner: "b", lag: 5 },
  ]);
});

test("the later of two claims to a task wins", () => {
  const { tasks } = report("a", 0, 0);
  const merged = merge([
    [3_000, report("a", 1_000, 0)],
    [0, report("b", 1_000, 0, { tasks })],
  ]);
  expect(merged).toMatchObject({ lag: null, tasks: [{ owner: "b" }] });
});

test("a report that arrived since the last read is recent, even if the broker's clock is behind", () => {
  const history = new ReportHistory();
  history.caughtUpMs = -2_000;
  expect(merge([[3_600_000, report("a", 1, 1)]], history).instances).toMatchObject([{ report_age_ms: 2_000 }]);
});

test.each([
  ["ERROR", "failed"],
  ["NOT_RUNNING", "stopped"],
  ["RUNNING", "silent"],
])("an application whose last report was %s is %s", (state, expected) => {
  expect(merge([[60_000, report("a", 1, 1, { state })]])).toMatchObject({ state: expected, lag: null });
});

test("during an upgrade, the youngest instance's topology is shown", () => {
  const subtopologies = [{ id: 0, isGlobal: false, nodes: [{ ...SOURCE, name: "new" }] }];
  const merged = merge([
    [500, report("a", 1_000, 0, { subtopologies })],
    [0, report("b", 90_000, 0)],
  ]);
  expect(merged.subtopologies[0]!.operators).toMatchObject([{ name: "new" }]);
  expect(merged.instances.map((instance) => instance.has_other_topology)).toEqual([false, true]);
});

test("invalid reports are ignored, and the number of instances is bounded", () => {
  const valid = report("a", 1, 1);
  const invalid = [
    "{",
    "null",
    { ...valid, version: 2 },
    { ...valid, stateBytes: -1 },
    { ...valid, padding: "x".repeat(600_000) },
    { ...valid, subtopologies: [{ id: 0, isGlobal: false, nodes: [SOURCE, SOURCE] }] },
  ];
  expect(merge(invalid.map((value) => [0, value]))).toMatchObject({ state: "unknown", instances: [] });
  expect(merge(Array.from({ length: 300 }, (_, at) => [0, report(`i${at}`, 1, 1)])).instances).toHaveLength(200);
});

const STORED = join(import.meta.dirname, "../../../streams/testdata/stored");

test.each(readdirSync(STORED))("the report that is stored in %s is still read", (name) => {
  const stored = parseReport(readFileSync(join(STORED, name, "status-report.txt")));
  expect(stored).toMatchObject({ instanceId: "process", state: "RUNNING", tasks: [{ id: "0_3", streamTimeMs: 15 }] });
});
