import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LastRecords } from "./last-records.ts";

/**
 * Searches a log with records at these offsets, with a limited read size. Returns the start and the number of reads.
 */
function search(
  log: { readonly offsets: readonly number[]; readonly logStart: number; readonly end: number },
  count: number,
  perRead = 100,
) {
  const last = new LastRecords(count, log.logStart, log.end);
  let reads = 0;
  for (; last.start === null; reads++) {
    const from = log.offsets.findIndex((offset) => offset >= last.at);
    const seen = from < 0 ? [] : log.offsets.slice(from, from + perRead);
    if (seen.length === 0) last.nothing();
    else last.take(seen, seen.at(-1)! + 1);
  }
  const { start } = last;
  return { start, reads, records: log.offsets.filter((offset) => offset >= start) };
}

/** Logs that consist of runs of records, each with its own distance between offsets. */
const logs = fc
  .array(fc.record({ records: fc.nat({ max: 60 }), step: fc.constantFrom(1, 2, 10, 1_000, 1_000_000) }), {
    maxLength: 6,
  })
  .chain((runs) => fc.tuple(fc.constant(runs), fc.nat({ max: 50 }), fc.nat({ max: 50 })))
  .map(([runs, logStart, tail]) => {
    const offsets: number[] = [];
    let at = logStart;
    for (const { records, step } of runs) for (let i = 0; i < records; i++) offsets.push((at += step));
    return { offsets, logStart, end: at + 1 + tail };
  });

test("the search finds the last N records, or all if there are fewer, regardless of gaps", async () => {
  await fc.assert(
    fc.property(logs, fc.nat({ max: 100 }), (log, count) => {
      expect(search(log, count).records).toEqual(count === 0 ? [] : log.offsets.slice(-count));
    }),
  );
});

test("a log without gaps takes one read", () => {
  const offsets = Array.from({ length: 1_000 }, (_, i) => i);
  expect(search({ offsets, logStart: 0, end: 1_000 }, 10)).toMatchObject({ start: 990, reads: 1 });
});

test("at the read limit, the rest is estimated in offsets, and never exceeds the requested count", () => {
  // One record per thousand offsets, and one record per read.
  const offsets = Array.from({ length: 10_000 }, (_, i) => i * 1_000);
  const { reads, records } = search({ offsets, logStart: 0, end: 10_000_000 }, 500, 1);
  expect(reads).toBe(32);
  expect(records.length).toBeLessThan(500);
});
