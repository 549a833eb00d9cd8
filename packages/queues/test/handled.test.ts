import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { advance, decodeProgress, encodeProgress, handledCount, isHandled } from "../src/dead-letters/handled.ts";

test("QD8 stored progress matches a set of offsets, and ends as a plain offset", () => {
  const random = seededRandom(1);
  const all = Array.from({ length: 100 }, (_, offset) => offset);
  const left = [...all];
  let progress = decodeProgress("id", 0, "id");
  while (left.length > 0) {
    const next = advance(progress, 0, left.splice(randomBelow(random, left.length), 2));
    progress = decodeProgress("id", next.from, encodeProgress("id", next));
    expect(all.filter(isHandled.bind(null, progress))).toEqual(all.filter((offset) => !left.includes(offset)));
    expect(progress.from + handledCount(progress)).toBe(all.length - left.length);
  }
  expect(encodeProgress("id", progress)).toBe("id");
});

test("QD8 metadata of another topic or offset, or in another format, marks no dead letter", () => {
  expect(decodeProgress("id", 5, "other 5 1 1")).toEqual({ from: 0, handled: [] });
  for (const metadata of ["", "id 4 1 1", "id 5 x 1", "id 5 1"])
    expect(decodeProgress("id", 5, metadata)).toEqual({ from: 5, handled: [] });
});
