import * as fc from "fast-check";
import { expect, test } from "vitest";
import { overlapOf } from "./resume.ts";

const recordAt = (offset: number) => ({
  offset,
  timestampMs: offset,
  key: null,
  value: null,
  headers: [],
  leaderEpoch: 0,
});
const recordsFrom = (from: number, to: number) =>
  Array.from({ length: Math.max(0, to - from) }, (_, at) => recordAt(from + at));

test("overlapOf counts the last written records that the source still has", async () => {
  await fc.assert(
    fc.property(fc.nat(20), fc.nat(30), fc.nat(30), (written, start, more) => {
      const source = recordsFrom(start, written + more).slice(0, written);
      expect(overlapOf(recordsFrom(0, written), source)).toBe(Math.max(0, written - start));
    }),
  );
});
