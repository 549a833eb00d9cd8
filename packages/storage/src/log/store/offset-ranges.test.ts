import { expect, test } from "vitest";
import { numbers, range } from "../../../test/log/offsets.ts";
import type { OffsetRange } from "../types.ts";
import { describeRanges, rangesWithin, withoutRange, withRange } from "./offset-ranges.ts";

/** The runs of set bits. */
function rangesOf(bits: number): OffsetRange[] {
  const text = numbers(0, 6)
    .map((bit) => (bits >> bit) & 1)
    .join("");
  return Array.from(text.matchAll(/1+/g), ({ index, 0: run }) => range(index, index + run.length));
}

test("every set of six offsets behaves like a bit mask", () => {
  for (const bits of numbers(0, 64))
    for (const from of numbers(0, 7))
      for (const upTo of numbers(from, 7)) {
        const [set, other, mask] = [rangesOf(bits), range(from, upTo), (1 << upTo) - (1 << from)];
        expect([withRange(set, other), withoutRange(set, other), rangesWithin(set, from, upTo)]).toEqual(
          [bits | mask, bits & ~mask, bits & mask].map(rangesOf),
        );
      }
});

test.each([
  ["offset 5", [range(5, 6)]],
  ["offsets 0 to 43, 50", [range(0, 44), range(50, 51)]],
  ["offsets 0, 2, 4, 6, 8 and 2 more ranges", numbers(0, 14, 2).map((from) => range(from, from + 1))],
])("a description has inclusive ends, and at most five ranges: %s", (text, ranges) => {
  expect(describeRanges(ranges)).toBe(text);
});
