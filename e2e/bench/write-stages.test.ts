import { expect, test } from "vitest";
import { addStages, stageRows } from "./write-stages.ts";

const counts = (...below: [number, number][]) => new Map([["queue", new Map(below)]]);

test("each stage reports the median and p99 of the writes between two samples", () => {
  const before = counts([0.001, 100], [0.002, 100], [Infinity, 100]);
  const after = counts([0.001, 150], [0.002, 200], [Infinity, 200]);
  const once = addStages(null, before, after);
  expect(stageRows(new Map([["latency", once]]))).toEqual([{ shape: "queue", figures: { latency: "1 / 1.98" } }]);
  const twice = addStages(once, after, counts([0.001, 350], [0.002, 400], [Infinity, 400]));
  expect(twice).toEqual(counts([0.001, 250], [0.002, 300], [Infinity, 300]));
});

test("a workload without sampled writes has no figure", () => {
  const nothing = counts([0.001, 5], [Infinity, 5]);
  expect(stageRows(new Map([["consume", addStages(null, nothing, nothing)]]))).toEqual([
    { shape: "queue", figures: { consume: null } },
  ]);
});
