import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { samples as tenSecondsApart } from "../../../test/measured-groups.ts";
import { LagSamples } from "./lag-samples.ts";
import { measureTrend } from "./lag-trend.ts";

/**
 * Samples of [second, committed offset, lag] for a partition that receives 430 records per second. They were recorded
 * from librdkafka ("keeps up") and kafkajs, committing every five seconds. The slow consumers read 250 and 700 records
 * per second.
 */
const curves = JSON.parse(readFileSync(new URL("../../../test/lag-curves.json", import.meta.url), "utf8")) as Record<
  "keeps up" | "falls behind" | "drains",
  [second: number, committed: number, lag: number][]
>;

/** The sequence of distinct paces, once there are enough samples. */
function pacesOf(curve: keyof typeof curves): string[] {
  const samples = new LagSamples();
  const paces = curves[curve].map(
    ([second, committed, lag]) => samples.measure("t/0", { atMs: second * 1_000, committed, lag }, "member").pace,
  );
  return paces.slice(30).filter((pace, at, all) => pace !== all[at - 1]);
}

test("PB115 recorded sawtooth lag gives a pace that does not flap", () => {
  expect(pacesOf("keeps up")).toEqual(["current"]);
  expect(pacesOf("falls behind")).toEqual(["steady"]);
  expect(pacesOf("drains")).toEqual(["shrinking", "current"]);
});

/** The pace at each second of a consumer whose partition receives 120 records per second. */
function simulated(readPerSecond: number, commitEveryS: number): string[] {
  const samples = new LagSamples();
  return Array.from({ length: 180 }, (_, second) => {
    const committed = readPerSecond * (second - (second % commitEveryS));
    return samples.measure("t/0", { atMs: second * 1_000, committed, lag: 120 * second - committed }, "member").pace;
  });
}

test("PB115 a consumer that reads half of the inflow is not caught up once that shows", () => {
  expect(simulated(60, 1).slice(13).join()).not.toMatch(/current|late/);
  expect(simulated(60, 2).slice(13).join()).not.toMatch(/current|late/);
  expect(simulated(60, 5).slice(20).join()).not.toMatch(/current|late/);
});

test.each([1, 2, 3, 4, 5, 6, 7, 10])("PB115 a consumer that commits everything every %d s is caught up", (seconds) => {
  expect(new Set(simulated(120, seconds))).toEqual(new Set(["current"]));
});

test.each([15, 30])("PB115 so is one that commits every %d s, once two commits have shown that interval", (seconds) => {
  expect(new Set(simulated(120, seconds).slice(2 * seconds)).difference(new Set(["late"]))).toEqual(
    new Set(["current"]),
  );
});

test("PB115 a rewind is shown for a minute, even if no commit follows", () => {
  const samples = new LagSamples();
  const rewinds = Array.from({ length: 90 }, (_, second) => {
    const committed = second < 10 ? 100 : 0;
    return samples.measure("t/0", { atMs: second * 1_000, committed, lag: 100 - committed }, "member").hasRewound;
  });
  expect([rewinds[10], rewinds[65], rewinds[80]]).toEqual([true, true, false]);
});

test("rates are per second over the window", () => {
  expect(measureTrend(tenSecondsApart([0, 400], [100, 300], [200, 200]), "member")).toMatchObject({
    pace: "shrinking",
    rate: 10,
    lagRate: -10,
  });
});

test("PB115 an offset reset does not give a group without consumers a rate", () => {
  expect(measureTrend(tenSecondsApart([5, 900], [5, 910], [800, 120]), "unassigned").rate).toBe(0);
  expect(
    measureTrend(tenSecondsApart([5, 900], [800, 120], [800, 130], [4, 940], [4, 950], [4, 960]), "unassigned").rate,
  ).toBe(0);
});

test("the first commit does not count towards the rate", () => {
  expect(measureTrend(tenSecondsApart([-1, 400], [400, 0]), "member").rate).toBe(0);
});

test("a new group's rate is measured from its first commit", () => {
  const commits = [-1, 9_000, 9_050].map((committed, at) => ({ atMs: at * 5_000, committed, lag: 0 }));
  expect(measureTrend(commits, "member").rate).toBe(10);
  expect(measureTrend(commits.slice(0, 2), "member").rate).toBe(0);
});
