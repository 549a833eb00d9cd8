import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { LagSamples } from "./lag-samples.ts";

/**
 * Samples of [second, committed offset, lag] for a partition that receives 430 records per second. They were recorded
 * from librdkafka ("keeps up") and kafkajs, committing every five seconds. The slow consumers read 250 and 700 records
 * per second.
 */
const curves = JSON.parse(readFileSync(new URL("../../../test/lag-curves.json", import.meta.url), "utf8")) as Record<
  "keeps up" | "falls behind" | "drains",
  [second: number, committed: number, lag: number][]
>;

/** The sequence of distinct statuses, once there are enough samples. */
function statusesOf(curve: keyof typeof curves): string[] {
  const samples = new LagSamples();
  const statuses = curves[curve].map(
    ([second, committed, lag]) => samples.evaluate("t/0", { atMs: second * 1_000, committed, lag }, "member").verdict,
  );
  return statuses.slice(30).filter((verdict, at, all) => verdict !== all[at - 1]);
}

test("V4 V6 recorded sawtooth lag gives a status that does not flap", () => {
  expect(statusesOf("keeps up")).toEqual(["caught_up"]);
  expect(statusesOf("falls behind")).toEqual(["growing"]);
  expect(statusesOf("drains")).toEqual(["draining", "caught_up"]);
});

/** The status at each second of a consumer whose partition receives 120 records per second. */
function simulated(readPerSecond: number, commitEveryS: number): string[] {
  const samples = new LagSamples();
  return Array.from({ length: 180 }, (_, second) => {
    const committed = readPerSecond * (second - (second % commitEveryS));
    return samples.evaluate("t/0", { atMs: second * 1_000, committed, lag: 120 * second - committed }, "member")
      .verdict;
  });
}

test("V4 a consumer that reads half of the inflow is not caught up once that shows", () => {
  expect(simulated(60, 1).slice(13)).not.toContain("caught_up");
  expect(simulated(60, 2).slice(13)).not.toContain("caught_up");
  expect(simulated(60, 5).slice(20)).not.toContain("caught_up");
});

test.each([1, 2, 3, 4, 5, 6, 7, 10])("V4 a consumer that commits everything every %d s is caught up", (seconds) => {
  expect(new Set(simulated(120, seconds))).toEqual(new Set(["caught_up"]));
});

test.each([15, 30])("V4 so is one that commits every %d s, once two commits have shown that interval", (seconds) => {
  expect(new Set(simulated(120, seconds).slice(2 * seconds))).toEqual(new Set(["caught_up"]));
});

test("V1 a rewind is shown for a minute, even if no commit follows", () => {
  const samples = new LagSamples();
  const verdicts = Array.from({ length: 90 }, (_, second) => {
    const committed = second < 10 ? 100 : 0;
    return samples.evaluate("t/0", { atMs: second * 1_000, committed, lag: 100 - committed }, "member").verdict;
  });
  expect([verdicts[10], verdicts[65], verdicts[80]]).toEqual(["rewound", "rewound", "stalled"]);
});
