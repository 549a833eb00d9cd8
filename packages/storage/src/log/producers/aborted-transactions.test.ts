import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { aborted, numbers, range } from "../../../test/log/offsets.ts";
import { descriptorOf } from "../../../test/log/store-driver.ts";
import type { LogOp } from "../store/log-op.ts";
import type { AbortedTransaction } from "../types.ts";
import { abortedAfter, abortedAmong, byFirstOffset, RecentAborted } from "./aborted-transactions.ts";

const { key } = descriptorOf(0);
const ALL = [aborted(1, 2, 0), aborted(0, 4), aborted(5, 6), aborted(7, 8)];
const markersOf = (all: readonly AbortedTransaction[]) => all.map(({ lastOffset }) => lastOffset);

test("a range has the transactions that overlap it, which a response orders by first offset", () => {
  for (const from of numbers(0, 10))
    for (const upTo of numbers(from + 1, 11)) {
      const overlapping = ALL.filter(({ firstOffset, lastOffset }) => firstOffset < upTo && lastOffset >= from);
      expect(abortedAmong(ALL, Offset(from), [testBatch({ baseOffset: upTo - 1 })])).toEqual(overlapping);
    }
  expect([abortedAmong(ALL, Offset(0), []), markersOf(byFirstOffset(ALL.slice(0, 2)))]).toEqual([[], [4, 2]]);
});

const marker = testBatch({ baseOffset: 4 });
const emptied = { ...marker, meta: { ...marker.meta, recordCount: 0 } };

test.each<[string, number[], LogOp]>([
  ["a truncation", [2], { type: "truncate", key, offset: Offset(4), logStartOffset: Offset(0) }],
  ["a new log start", [4, 6, 8], { type: "log-start", key, offset: Offset(4) }],
  ["a restart", [], { type: "restart", key, offset: Offset(4) }],
  ["a compaction that keeps a marker", [2, 4, 8], { type: "replace", key, ...range(4, 8), batches: [marker] }],
  ["a compaction that empties it", [2, 8], { type: "replace", key, ...range(4, 8), batches: [emptied] }],
  ["a repair", [2, 5, 8], { type: "replace", key, ...range(4, 8), batches: [], aborted: [aborted(3, 5)] }],
])("%s leaves the markers %j", (_, markers, op) => {
  expect(markersOf(abortedAfter(ALL, op))).toEqual(markers);
});

test.each([
  [10, 64],
  [50, 100],
])("with %i markers in memory, the recent list is pruned at %i", (inMemory, lengthMax) => {
  const recent = new RecentAborted();
  const lengths = numbers(1_000, 1_300).map((offset) => {
    recent.add(aborted(offset, offset), Offset(offset - inMemory));
    return recent.all.length;
  });
  expect([lengths[64], Math.min(...lengths.slice(64)), Math.max(...lengths.slice(64))]).toEqual([
    inMemory + 1,
    inMemory + 1,
    lengthMax,
  ]);
});
