import { LiveTables, quorumColumns } from "@vitrine/api";
import { expect, test } from "vitest";
import { QuorumTracker } from "./quorum-tracker.ts";

test("a removed broker has no row, although the leader still reports it", () => {
  const tables = new LiveTables();
  const log = { epoch: 1, voted: 1, leader: 1, leo: 0, durable: 0, hw: 0, lag: 0, fetch_age: 0, snapshot: 0 };
  new QuorumTracker(tables, () => [3]).setReport(1, [
    { ...log, node: 1, role: "leader", voter: true },
    { ...log, node: 2, role: "observer", voter: false },
    { ...log, node: 3, role: "observer", voter: false },
  ]);
  expect(Array.from(tables.snapshot("quorum"), (row) => quorumColumns.get(row, "node"))).toEqual([1, 2]);
});
