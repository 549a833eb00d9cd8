import { partitionColumns, topicColumns } from "@vitrine/api";
import { partitionKey } from "@vitrine/core";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ViewEngine } from "../../test/view-engine.ts";
import { LiveCluster } from "./live-cluster.ts";
import { ROWS_PER_SLICE } from "./metadata-pacer.ts";

const PARTITIONS = 4 * ROWS_PER_SLICE;

let engine: ViewEngine;
let cluster: LiveCluster;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"] });
  engine = new ViewEngine();
  cluster = new LiveCluster({ engine, version: "1", run: "a" });
  cluster.start();
});
afterEach(() => {
  cluster.stop();
  vi.useRealTimers();
});

test("the rows of a large topic are created one slice at a time", () => {
  engine.create("a", PARTITIONS);
  const sizes = [cluster.partitions.size];
  while (sizes.length < 4) {
    vi.advanceTimersToNextTimer();
    sizes.push(cluster.partitions.size);
  }
  expect(sizes).toEqual([1, 2, 3, 4].map((slices) => slices * ROWS_PER_SLICE));
});

test("a topic that is deleted and created again while rows are pending ends with the new topic's rows", () => {
  engine.create("a", PARTITIONS);
  engine.delete("a");
  engine.create("a", 2);
  vi.advanceTimersByTime(1_000);
  expect(cluster.tables.size("partitions")).toBe(2);
  expect(topicColumns.get(cluster.tables.get("topics", "a")!, "partitions")).toBe(2);
});

test("positions of a recreated topic are kept while the deleted topic has many rows", () => {
  engine.create("a", PARTITIONS);
  vi.advanceTimersByTime(1_000);
  engine.delete("a");
  engine.create("a", PARTITIONS);
  const positions = { leaderEpoch: 0, logStart: 0, highWatermark: 7, lastStableOffset: 7, sizeBytes: 70, replicas: [] };
  cluster.partitions.setPositions("a", PARTITIONS - 1, { ...positions, inMsgs: 0, inBytes: 0 });
  vi.advanceTimersByTime(1_000);
  const row = cluster.tables.get("partitions", partitionKey("a", PARTITIONS - 1))!;
  expect(partitionColumns.get(row, "hw")).toBe(7);
});

test("a partition whose row is queued counts as existing, so that feeds keep its producers", () => {
  engine.create("a", PARTITIONS);
  expect(cluster.partitions.has("a", PARTITIONS - 1)).toBe(false);
  expect(cluster.hasPartition("a", PARTITIONS - 1)).toBe(true);
  expect(cluster.hasPartition("a", PARTITIONS)).toBe(false);
});
