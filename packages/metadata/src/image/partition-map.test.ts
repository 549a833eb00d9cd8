import { expect, test } from "vitest";
import { type PartitionImage, PartitionMap } from "./partition-map.ts";

const ledBy = (leader: number) => ({ leader }) as PartitionImage;

test("a copy shares unchanged data, and is isolated from the original's changes", () => {
  const original = new PartitionMap();
  for (let index = 0; index < 1_000; index++) original.set(index, ledBy(index));
  const copy = new PartitionMap(original);
  copy.set(500, ledBy(-1));
  copy.set(1_000, ledBy(1_000));
  expect([original.size, original.get(500)?.leader, original.get(1_000)]).toEqual([1_000, 500, undefined]);
  expect([copy.size, copy.get(500)?.leader, copy.get(1_000)?.leader]).toEqual([1_001, -1, 1_000]);
  expect(copy.get(999)).toBe(original.get(999));
  original.set(998, ledBy(-2));
  expect([original.get(998)?.leader, copy.get(998)?.leader]).toEqual([-2, 998]);
});

test("iteration is in partition order and ignores later changes", () => {
  const map = new PartitionMap();
  for (let index = 0; index < 300; index++) map.set(index, ledBy(index));
  const seen: number[] = [];
  for (const [index, { leader }] of map) {
    map.set(index, ledBy(-1));
    if (index + 1 < 300) map.set(index + 1, ledBy(-1));
    seen.push(leader);
  }
  expect(seen).toEqual([...map.keys()]);
  expect([map.has(-1), map.has(0.5), map.has(300), new PartitionMap().size]).toEqual([false, false, false, 0]);
  expect(() => map.set(301, ledBy(1))).toThrow("partition 301 is out of range for a topic with 300");
});
