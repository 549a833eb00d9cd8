import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { LagSamples } from "./lag-samples.ts";

/**
 * Looks at a partition with 430 records a second, one each second: second, committed offset, lag. Recorded from librdkafka ("keeps up") and kafkajs, both
 * committing every five seconds; the slow ones read 250 and 700 records a second.
 */
const curves = JSON.parse(readFileSync(new URL("../../test/lag-curves.json", import.meta.url), "utf8")) as Record<
  "keeps up" | "falls behind" | "drains",
  [second: number, committed: number, lag: number][]
>;

/** Verdicts from the time on at which there is enough to judge by, each once, in order. */
function verdictsOf(curve: keyof typeof curves): string[] {
  const samples = new LagSamples();
  const verdicts = curves[curve].map(
    ([second, committed, lag]) => samples.judge("t/0", { atMs: second * 1_000, committed, lag }, "member").verdict,
  );
  return verdicts.slice(30).filter((verdict, at, all) => verdict !== all[at - 1]);
}

test("V4 V6 recorded commits, which rise and fall, are judged without wavering", () => {
  expect(verdictsOf("keeps up")).toEqual(["caught_up"]);
  expect(verdictsOf("falls behind")).toEqual(["growing"]);
  expect(verdictsOf("drains")).toEqual(["draining", "caught_up"]);
});
