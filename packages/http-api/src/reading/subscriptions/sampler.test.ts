import { expect, test } from "vitest";
import { Sampler } from "./sampler.ts";

const takenAt = (sampler: Sampler, timesMs: number[]) =>
  timesMs.map((nowMs) => Array.from({ length: 50 }, () => sampler.take(nowMs)).filter(Boolean).length);

test("tokens refill evenly, up to a quarter second's worth but at least one", () => {
  expect(takenAt(new Sampler(40), [0, 50, 125, 9_000])).toEqual([10, 2, 3, 10]);
  expect(takenAt(new Sampler(1), [0, 500, 1_000, 9_000])).toEqual([1, 0, 1, 1]);
});

test("tokens that are taken on credit delay the next one", () => {
  const sampler = new Sampler(4, 1);
  expect([sampler.take(0, 2, 13), sampler.take(0, 2, 12), sampler.waitSeconds]).toEqual([false, true, 2.25]);
});
