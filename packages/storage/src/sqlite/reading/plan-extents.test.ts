import { describe, expect, test } from "vitest";
import { KIB, LOG, MIB, numbers } from "../../../test/sqlite/local-storage.ts";
import type { Extent } from "../transfer/messages.ts";
import { layoutOf, newLogState } from "../writing/log-state.ts";
import { packSegments } from "../writing/segments.ts";
import { extentsIn, extentsToCheck, readEnd, timeRetentionEnd } from "./plan-extents.ts";

/** File n has the offsets from 10 n, and file 10 the tail. File 6 aborts a transaction that began at offset 25. */
const SEGMENTS = numbers(0, 10).map((fileNo) => ({
  fileNo,
  fromOffset: 10 * fileNo,
  untilOffset: 10 * fileNo + 10,
  sizeBytes: 64 * KIB,
  maxTimestampMs: fileNo,
  abortedFrom: fileNo === 6 ? 25 : fileNo === 8 ? 26 : null,
  fileCommits: 0,
}));
const fileNosOf = (extents: readonly Extent[]) => extents.map(({ fileNo }) => fileNo);

describe.each([
  ["single", SEGMENTS],
  ["packed", packSegments(SEGMENTS, 10, 2)!],
])("with %s segments", (_, segments) => {
  const layout = layoutOf({ ...newLogState(1, LOG, 10, 1), segments, tailFrom: 100 });

  test.each([
    [10, 30, undefined, [1, 2]],
    [99, 100, false, [9]],
    [100, 101, false, [10]],
    [19, 25, true, [1, 2, 10]],
    [20, 26, true, [2, 6, 10]],
  ])("offsets %d to %d (markers: %s) need the files %j", (from, upTo, withMarkers, fileNos) => {
    expect(fileNosOf(extentsIn(layout, from, upTo, withMarkers))).toEqual(fileNos);
  });

  test("a read ends where whole segments exceed its limit by 64 KiB", () => {
    expect([64 * KIB - 1, 64 * KIB, MIB].map((bytes) => readEnd(layout, 10, bytes))).toEqual([30, 40, Infinity]);
    expect(readEnd(layout, 11, 1)).toBe(40);
  });

  test("a scrub step gets at most eight segments, and the tail", () => {
    const steps = [10, 30].map((from) => extentsToCheck(layout, from));
    expect(steps.map(({ extents }) => fileNosOf(extents))).toEqual([[...numbers(1, 9), 10], numbers(3, 11)]);
    expect(steps.map(({ stopAt }) => stopAt)).toEqual([90, Infinity]);
  });

  test("time-based retention searches at most four unexpired segments", () => {
    expect([2, 5, 6].map((sinceMs) => timeRetentionEnd(layout, sinceMs))).toEqual([60, 90, Infinity]);
  });
});
