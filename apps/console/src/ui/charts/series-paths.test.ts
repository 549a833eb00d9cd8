import { expect, test } from "vitest";
import { seriesPaths, valueTicks } from "./series-paths.ts";

test.each([
  [0, [0, 1]],
  [0.3, [0, 1]],
  [5, [0, 2, 4, 6]],
  [120, [0, 50, 100, 150]],
  [4_000, [0, 1_000, 2_000, 3_000, 4_000]],
])("the ticks up to %d are round and cover it", (max, ticks) => {
  expect(valueTicks(max)).toEqual(ticks);
});

test("a series skips the inside of level stretches, and has a gap where a value is missing", () => {
  const samples = [...[1, 1, 1, null, 0, 2].entries()];
  expect(
    seriesPaths(
      samples,
      ([at]) => at,
      ([, value]) => value,
      (value) => 9 - value,
    ),
  ).toEqual({
    line: "M0.0 8.0L2.0 8.0M4.0 9.0L5.0 7.0",
    area: "M0.0 9L0.0 8.0L2.0 8.0V9ZM4.0 9L4.0 9.0L5.0 7.0V9Z",
  });
});
