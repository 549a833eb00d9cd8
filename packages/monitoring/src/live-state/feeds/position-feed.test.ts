import { Session } from "node:inspector/promises";
import type { PartitionPositions } from "@vitrine/core";
import { metricsColumns, nodeColumns, topicColumns } from "@vitrine/api";
import { describe, expect, onTestFinished, test } from "vitest";
import { LiveCluster } from "../live-cluster.ts";
import { BrokerPositionFeed } from "./position-feed.ts";
import type { NodePositions } from "../source.ts";
import { ViewEngine, nodeReport, positionsOf } from "../../../test/view-engine.ts";

describe("a broker's own positions", () => {
  test("rates follow offset growth and fall to zero, and idle partitions cause no updates", () => {
    const engine = new ViewEngine(1);
    engine.create("a", 2);
    let nowMs = 1_000_000;
    const cluster = new LiveCluster({ engine, version: "1", run: "r", nowMs: () => nowMs });
    let dirty: PartitionPositions[] = [];
    const node: NodePositions = {
      partitions: () => [positionsOf("a", 0, 0, 0)],
      drainDirty: () => dirty.splice(0),
      node: () => ({ ...nodeReport, cpuPercent: 1.4 }),
      quorum: () => null,
      clients: () => [],
      producers: () => null,
    };
    new BrokerPositionFeed(cluster, 1, node);
    const inMsgs = () => (cluster.tables.get("partitions", "a/0") as readonly number[])[10];
    cluster.second();
    dirty = [positionsOf("a", 0, 50, 0)];
    nowMs += 1000;
    cluster.second();
    const pass = (seconds: number) =>
      Array.from({ length: seconds }, () => {
        nowMs += 1000;
        cluster.second();
        return inMsgs();
      });
    expect([inMsgs(), ...pass(5)]).toEqual([50, 25, 16.7, 12.5, 10, 0]);
    dirty = [positionsOf("a", 0, 51, 0)];
    expect(pass(6)).toEqual([0.2, 0.2, 0.2, 0.2, 0.2, 0]);
    expect(topicColumns.get(cluster.tables.get("topics", "a")!, "write_ts")).toBe(nowMs - 5000);
    const { version } = cluster.tables;
    cluster.refresh();
    expect(cluster.tables.version).toBe(version);
    engine.delete("a");
    engine.create("a", 2);
    expect(cluster.lastWriteOf("a")).toBeNull();
  });

  /** Partition a/0 has 100 records, and has been idle since. */
  function idlePartition() {
    const engine = new ViewEngine(1);
    engine.create("a", 1);
    let nowMs = 1_000_000;
    const cluster = new LiveCluster({ engine, version: "1", run: "r", nowMs: () => nowMs });
    const dirty = [positionsOf("a", 0, 100, 0)];
    const reported = new WeakRef(dirty[0]!);
    const node: NodePositions = {
      partitions: () => [],
      drainDirty: () => dirty.splice(0),
      node: () => ({ ...nodeReport, cpuPercent: 0 }),
      quorum: () => null,
      clients: () => [],
      producers: () => null,
    };
    new BrokerPositionFeed(cluster, 1, node);
    const second = (...changed: PartitionPositions[]) => {
      dirty.push(...changed);
      nowMs += 1000;
      cluster.applyMetadata();
      cluster.second();
    };
    for (let count = 0; count < 10; count++) second();
    return { engine, cluster, reported, second };
  }

  test("rates count records, and the totals omit those of coordinators, across leader epochs", () => {
    const { engine, cluster, second } = idlePartition();
    engine.create("__transaction_state", 1);
    for (let n = 1; n <= 6; n++)
      second(
        { ...positionsOf("a", 0, 100 + 8 * n, 0), recordsIn: 100 + 4 * n },
        positionsOf("__transaction_state", 0, 12 * n, 0),
      );
    const topic = (name: string) => topicColumns.fields(cluster.tables.get("topics", name)!);
    const brokerRate = () => nodeColumns.get(cluster.tables.get("nodes", "1")!, "in_msgs");
    expect(topic("a")).toMatchObject({ in_msgs: 4, in_offsets: 8 });
    expect(topic("__transaction_state").in_msgs).toBe(12);
    expect([brokerRate(), metricsColumns.get(cluster.tables.snapshot("metrics").at(-1)!, "in_msgs")]).toEqual([4, 4]);
    // The replica was moved away and back, so it has a longer log and a new counter.
    second({ ...positionsOf("a", 0, 9_000, 2), recordsIn: 0 }, { ...positionsOf("a", 0, 9_008, 2), recordsIn: 4 });
    expect(brokerRate()).toBe(4);
    second({ ...positionsOf("a", 0, 9_028, 2), recordsIn: 14 });
    expect(brokerRate()).toBe(10);
  });

  test("a partition that is deleted while idle is released", async () => {
    const { engine, cluster, reported, second } = idlePartition();
    engine.delete("a");
    second();
    const inspector = new Session();
    inspector.connect();
    onTestFinished(() => inspector.disconnect());
    await inspector.post("HeapProfiler.collectGarbage");
    expect([reported.deref(), cluster.hasPartition("a", 0)]).toEqual([undefined, false]);
  });

  test("the rate of a recreated topic does not start from the old log end", () => {
    const { engine, cluster, second } = idlePartition();
    engine.delete("a");
    engine.create("a", 1);
    second(positionsOf("a", 0, 0, 0), positionsOf("a", 0, 50, 0));
    expect(topicColumns.get(cluster.tables.get("topics", "a")!, "in_msgs")).toBe(50);
    expect(cluster.lastWriteOf("a")).not.toBeNull();
  });
});
