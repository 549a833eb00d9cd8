import type { LogKey } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { CompactionStats } from "./compaction-stats.ts";

const keys = (...names: string[]) => names as LogKey[];

test("a topic's report adds up its logs, and a log that grew has reclaimed nothing", () => {
  const stats = new CompactionStats();
  for (const key of keys("a0", "a1", "a2", "a3", "b0", "c0"))
    stats.recordScan(key, { cleanBytes: 1, dirtyBytes: 20, dueRatio: 0.5 });
  stats.recordRun("a1" as LogKey, { readBytes: 900, keptBytes: 200 }, 5);
  stats.recordRun("a1" as LogKey, { readBytes: 200, keptBytes: 300 }, 9);
  stats.recordRun("a2" as LogKey, { readBytes: 50, keptBytes: 10 }, 7);
  stats.recordScan("a2" as LogKey, { cleanBytes: 10, dirtyBytes: 3, dueRatio: 0.5 });
  const heldFor = (key: string) => (key === "a0" ? [2, 3] : [3]);
  expect(stats.byTopic((key) => (key[0] === "c" ? null : key[0]!), new Set(keys("a0", "a2")), heldFor)).toEqual([
    {
      topic: "a",
      partitions: 4,
      cleanBytes: 312,
      dirtyBytes: 43,
      dueRatio: 0.5,
      wonBytes: 740,
      lastRunMs: 9,
      uncleanable: 2,
      heldFor: [2, 3],
    },
    {
      topic: "b",
      partitions: 1,
      cleanBytes: 1,
      dirtyBytes: 20,
      dueRatio: 0.5,
      wonBytes: 0,
      lastRunMs: null,
      uncleanable: 0,
      heldFor: [3],
    },
  ]);
});
