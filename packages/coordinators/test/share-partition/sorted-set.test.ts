import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, it } from "vitest";
import { SortedSet } from "../../src/share-partition/sorted-set.ts";

it("a sorted set stays in order while its chunks split and disappear", () => {
  const random = seededRandom(1);
  const sorted = new SortedSet<number>((a, b) => a - b);
  const items = new Set<number>();
  for (let step = 0; step < 4_000; step++) {
    const item = randomBelow(random, 3_000);
    if (items.delete(item)) sorted.delete(item);
    else {
      items.add(item);
      sorted.add(item);
    }
  }
  const expected = [...items].sort((a, b) => a - b);
  expect([...sorted]).toEqual(expected);
  expect(expected.map((item) => sorted.find((other) => other > item))).toEqual([...expected.slice(1), undefined]);
  for (const item of items) sorted.delete(item);
  expect([sorted.size, sorted.first()]).toEqual([0, undefined]);
});
