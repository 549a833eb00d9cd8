/** Compaction in the live views: one broker's rows, and the gateway's merge of all brokers' rows. */
import type { CompactionReport } from "@vitrine/core";
import { LiveTables, nodeColumns } from "@vitrine/api";
import { expect, test } from "vitest";
import { BrokerRows } from "../nodes/broker-rows.ts";
import { CompactionRows, topicCompaction } from "./compaction-rows.ts";
import { NodeTracker } from "../nodes/node-tracker.ts";

const report = (change: Partial<CompactionReport> = {}): CompactionReport => ({
  topic: "prices",
  partitions: 2,
  cleanBytes: 600,
  dirtyBytes: 200,
  dueRatio: 0.5,
  wonBytes: 1_000,
  lastRunMs: 7,
  uncleanable: 0,
  heldFor: [],
  ...change,
});

/** The rows of a broker with these reports. */
function rowsOf(broker: number, ...reports: readonly CompactionReport[]) {
  const tables = new LiveTables();
  new CompactionRows(tables, broker).second(reports);
  return tables.snapshot("compactions");
}

test("a topic's compaction sums its leaders' reports, excluding removed brokers", () => {
  const tables = new LiveTables();
  const nodes = new NodeTracker(tables);
  for (const id of [1, 2]) nodes.setKnown({ id, roles: ["broker"], host: "h", peerPort: 1 }, 0);
  const merge = new BrokerRows(tables);
  for (const row of rowsOf(1, report())) merge.set(1, "compactions", row);
  for (const row of rowsOf(2, report({ partitions: 1, cleanBytes: 0, lastRunMs: null }), report({ topic: "1/prices" })))
    merge.set(2, "compactions", row);
  expect(topicCompaction(tables, "prices")).toEqual({
    partitions: 3,
    clean_bytes: 600,
    dirty_bytes: 400,
    dirty_ratio: 0.4,
    due_ratio: 0.5,
    won_bytes: 2_000,
    last_run_ms: 7,
    uncleanable: 0,
  });
  merge.clear(1);
  expect(topicCompaction(tables, "prices")).toMatchObject({ partitions: 1, dirty_ratio: 1, last_run_ms: null });
  merge.clear(2);
  expect(topicCompaction(tables, "prices")).toBeNull();
});

test.each(["isolated", "fenced"] as const)("a former leader that is %s is not added to the new one", (state) => {
  const tables = new LiveTables();
  const nodes = new NodeTracker(tables);
  const merge = new BrokerRows(tables);
  for (const id of [1, 2]) {
    nodes.setKnown({ id, roles: ["broker"], host: "h", peerPort: 1 }, 0);
    for (const row of rowsOf(id, report({ partitions: 1, wonBytes: id }))) merge.set(id, "compactions", row);
  }
  tables.set("nodes", "1", nodeColumns.row({ ...nodeColumns.fields(tables.get("nodes", "1")!), state }));
  expect(topicCompaction(tables, "prices")).toMatchObject({ partitions: 1, won_bytes: 2 });
});

test("a topic's row is removed if it is no longer compacted or led by the broker", () => {
  const tables = new LiveTables();
  const rows = new CompactionRows(tables, 1);
  rows.second([report(), report({ topic: "users" })]);
  rows.second([report()]);
  expect(tables.snapshot("compactions").map((row) => row[0])).toEqual(["1/prices"]);
});
