import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isGapless, OffsetMap } from "./offset-map.ts";

const SOURCE = fc
  .uniqueArray(fc.nat(120), { maxLength: 80, size: "max" })
  .map((offsets) => offsets.toSorted((a, b) => a - b));
const countBefore = (source: readonly number[], offset: number) => source.filter((one) => one < offset).length;

function mapOf(offsets: readonly number[], map = new OffsetMap([{ source: 0, copy: 0 }])): OffsetMap {
  for (const offset of offsets) map.add(offset);
  return map;
}

test("a complete map translates every offset to the first record at or after it", async () => {
  await fc.assert(
    fc.property(SOURCE, fc.nat(130), (source, offset) => {
      const map = mapOf(source);
      expect(map.end.copy).toBe(source.length);
      expect(map.lastRecord()).toEqual(source.length === 0 ? null : { source: source.at(-1), copy: source.length - 1 });
      const found = map.locate(offset);
      if (typeof found !== "number") expect(isGapless(found)).toBe(true);
      const translated = typeof found === "number" ? found : found.from.copy + offset - found.from.source;
      expect(translated).toBe(countBefore(source, offset));
    }),
  );
});

test("a map continued from a summary returns the exact offset, or a window with exact ends around it", async () => {
  await fc.assert(
    fc.property(SOURCE, fc.nat(80), fc.integer({ min: 8, max: 90 }), fc.nat(130), (source, stop, pairsMax, offset) => {
      const first = mapOf(source.slice(0, stop));
      const summary = first.summary(pairsMax);
      expect(summary.length).toBeLessThanOrEqual(pairsMax);
      expect(summary.at(-1)).toEqual(first.end);
      const found = mapOf(source.slice(stop), new OffsetMap(summary)).locate(offset);
      if (typeof found === "number") {
        expect(found).toBe(countBefore(source, offset));
        return;
      }
      expect(found.from.source < offset && offset < found.to.source).toBe(true);
      for (const pair of [found.from, found.to]) expect(pair.copy).toBe(countBefore(source, pair.source));
    }),
  );
});

test("windows stay a small share of the partition however often the map is summarized", () => {
  let map = mapOf([]);
  for (let record = 0; record < 50_000; record++) {
    map.add(2 * record);
    if (record % 100 === 99) map = new OffsetMap(map.summary(100));
  }
  const pairs = map.summary(100);
  expect(Math.max(...pairs.slice(1).map(({ copy }, at) => copy - pairs[at]!.copy))).toBeLessThan(50_000 / 20);
});
