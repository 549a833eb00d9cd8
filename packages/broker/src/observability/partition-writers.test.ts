import { expect, test } from "vitest";
import { PARTITION_WRITERS_MAX, PartitionWriters } from "./partition-writers.ts";

test("a replica lists its latest writers for ten seconds, and a new one replaces the least recent", () => {
  const writers = new PartitionWriters();
  const [replica, other] = [{}, {}];
  for (let at = 0; at < 100; at++) {
    writers.add(replica, "steady", -1, 2 * at, 2 * at);
    writers.add(replica, `once-${at}`, 0, 2 * at + 1, 2 * at + 1);
  }
  writers.add(other, "steady", 1, 7, 100);
  const recent = writers.recent(replica, 200);
  expect(recent).toHaveLength(PARTITION_WRITERS_MAX);
  expect(recent.slice(0, 3)).toEqual([
    { clientId: "once-99", acks: "0", lastOffset: 199, ageMs: 1 },
    { clientId: "steady", acks: "all", lastOffset: 198, ageMs: 2 },
    { clientId: "once-98", acks: "0", lastOffset: 197, ageMs: 3 },
  ]);
  expect([writers.recent(other, 10_099).length, writers.recent(other, 10_100).length]).toEqual([1, 0]);
});
