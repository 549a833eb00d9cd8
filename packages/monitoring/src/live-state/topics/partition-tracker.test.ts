import { LiveTables, partitionColumns } from "@vitrine/api";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";
import { PartitionTracker } from "./partition-tracker.ts";

test("a partition keeps its rate until its new leader has measured one", () => {
  const tables = new LiveTables();
  const tracker = new PartitionTracker(tables);
  const engine = new ViewEngine(1);
  engine.create("a", 1);
  tracker.setMetadata("a", { ...engine.topic("a")!.partitions[0]!, leaderEpoch: 1 }, 1);
  const log = { logStart: 0, highWatermark: 9, lastStableOffset: 9, replicas: [], sizeBytes: 0, inBytes: 0 };
  for (const [leaderEpoch, inMsgs] of [20, 0].entries()) tracker.setPositions("a", 0, { ...log, leaderEpoch, inMsgs });
  for (const rate of [20, 20, 20, 0]) {
    expect(partitionColumns.get(tables.get("partitions", "a/0")!, "in_msgs")).toBe(rate);
    tracker.second();
  }
});
