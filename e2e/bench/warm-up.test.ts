import { expect, test } from "vitest";
import { describeWarmUps, hasLevelledOff, WarmUps } from "./warm-up.ts";

test.each([
  ["too few rounds", [800, 800, 800], false],
  ["a steady rate with noise", [800, 760, 830, 790], true],
  ["a rising rate", [500, 700, 850, 1_050, 1_200], false],
  ["a slowly rising rate", [1_000, 1_030, 1_060, 1_090], false],
  ["a pause of two rounds", [500, 700, 700, 690], false],
  ["a rate that has stopped rising", [500, 850, 1_200, 1_150, 1_230, 1_190], true],
  ["one disturbed round", [800, 810, 300, 790], true],
  ["a falling rate", [1_000, 850, 700, 550], false],
  ["no progress", [0, 0, 0, 0], false],
])("levelling off: %s", (_, rates, expected) => {
  expect(hasLevelledOff(rates)).toBe(expected);
});

test("a rising rate gets the time that others do not need, and is reported when the limit ends it", async () => {
  let seconds = 0;
  const warmUps = new WarmUps(20, 2, () => seconds * 1_000);
  const round = ({ name }: { name: string }) => {
    seconds++;
    return Promise.resolve(name === "rising" ? 2 ** seconds : 1);
  };
  await warmUps.run("first", [{ name: "steady" }], round);
  expect(describeWarmUps(warmUps.results)).toContain("Every rate levelled off");
  await warmUps.run("second", [{ name: "steady" }, { name: "rising" }], round);
  expect(warmUps.results.map(({ rates, isLevel }) => [rates.length, isLevel])).toEqual([
    [4, true],
    [4, true],
    [12, false],
  ]);
  expect(describeWarmUps(warmUps.results)).toMatch(/:\n\n- second: rising \(rounds: 12\)$/);
});
