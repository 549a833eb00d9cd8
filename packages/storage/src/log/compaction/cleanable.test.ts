import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { cleanableOf, type CleanableState } from "./cleanable.ts";

const RULES = { minLagMs: 0, maxLagMs: Infinity, minDirtyRatio: 0.5 };

/** Segments of 100 bytes and 5 offsets, 10 offsets apart, after 200 clean bytes. The time is 100. */
function stateOf(timesMs: readonly number[]): CleanableState {
  const segments = timesMs.map((timeMs, at) => ({
    baseOffset: Offset(10 * at),
    endOffset: Offset(10 * at + 5),
    sizeBytes: 100,
    firstTimestampMs: timeMs,
    largestTimestampMs: timeMs,
  }));
  return { segments, sizeBytes: 200 + 100 * segments.length, nowMs: 100 };
}

test.each([
  [[50, 999, 70], {}, 20, false],
  [[50, 60, 70], { minDirtyRatio: 0.49 }, 20, true],
  [[50, 60, 70], { minLagMs: 40 }, 20, false],
  [[50, 60, 70], { minLagMs: 41 }, 10, false],
  [[50, 60, 70], { maxLagMs: 50 }, 20, false],
  [[50, 60, 70], { maxLagMs: 49 }, 20, true],
  [[50, 60, 70], { maxLagMs: 30 }, 20, true],
  [[50, 60, 70], { maxLagMs: 29 }, 25, true],
  [[-1, 0, -1], { maxLagMs: 1 }, 20, false],
])("segments from the times %j, with %j, can be compacted up to %i (due: %s)", (timesMs, rules, upTo, isDue) => {
  expect(cleanableOf(stateOf(timesMs), { ...RULES, ...rules })).toMatchObject({ upTo, isDue });
});
