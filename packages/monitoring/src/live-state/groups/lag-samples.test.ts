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
