import { expect, test } from "vitest";
import { blockedPartitions } from "./blocked-partitions.ts";

test("a transaction blocks a group only where the group has reached the last stable offset", () => {
  const held = [0, 1, 2, 3].map((p) => ({ topic: "orders", p, lso: p === 0 ? 0 : 10, hw: 50 }));
  const partitions = [
    { topic: "orders", p: 0, committed: -1 },
    { topic: "orders", p: 1, committed: 10 },
    { topic: "orders", p: 2, committed: 4 },
    { topic: "payments", p: 3, committed: 10 },
  ];
  expect(blockedPartitions(partitions, held).map(({ p }) => p)).toEqual([0, 1]);
});

test("a group that has not committed the previous transaction's marker is blocked too", () => {
  const held = [{ topic: "orders", p: 0, lso: 10, hw: 50 }];
  expect(blockedPartitions([{ topic: "orders", p: 0, committed: 9 }], held)).toEqual(held);
});
