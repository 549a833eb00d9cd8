import { partitionText } from "@vitrine/core";
import { expect, test } from "vitest";
import { blockedRecordCount, blockersOf, openMs } from "./blockers.ts";

test("blocking transactions are sorted by first offset, excluding those at or above the high watermark", () => {
  const held = { topic: "orders", p: 1, lso: 5, hw: 20 };
  const open = [
    { id: "late", partitions: ["orders/1"], first_offsets: [20] },
    { id: "second", partitions: ["orders/0", "orders/1"], first_offsets: [1, 9] },
    { id: "first", partitions: ["orders/1"], first_offsets: [5] },
    { id: "silent", partitions: ["orders/1"], first_offsets: [-1] },
    { id: "elsewhere", partitions: ["orders/11"], first_offsets: [2] },
  ];
  expect(blockersOf(held, open)).toEqual([
    { id: "first", firstOffset: 5 },
    { id: "second", firstOffset: 9 },
  ]);
});

test("unknown counts and ages are null", () => {
  expect(blockedRecordCount({ held_back: [3, -1, 4] })).toBe(7);
  expect(blockedRecordCount({ held_back: [] })).toBe(0);
  expect(blockedRecordCount({ held_back: [-1] })).toBeNull();
  expect(openMs({ since: null }, 9_000)).toBeNull();
  expect(openMs({ since: 9_500 }, 9_000)).toBe(0);
  expect(partitionText("a-b/12")).toBe("a-b-12");
});
