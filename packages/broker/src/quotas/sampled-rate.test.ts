import { expect, test } from "vitest";
import { SampledRate, throttleTimeMs } from "./sampled-rate.ts";

const windows = { count: 11, lengthMs: 1_000 };

test("Q1 a new rate is averaged over ten windows, so an initial burst is allowed", () => {
  const rate = new SampledRate(windows);
  rate.record(20_000, 5_000);
  expect(rate.measure(5_000)).toEqual({ rate: 2_000, spanMs: 10_000 });
  // Half a window later, the measured period has grown by as much.
  expect(rate.measure(5_500).spanMs).toBe(10_500);
});

test("Q1 a steady rate is measured correctly, and a window counts until it has fully expired", () => {
  const rate = new SampledRate(windows);
  for (let nowMs = 0; nowMs <= 30_000; nowMs += 100) rate.record(100, nowMs);
  const { rate: perSecond } = rate.measure(30_000);
  expect(perSecond).toBeGreaterThan(950);
  expect(perSecond).toBeLessThan(1_050);
  expect(rate.measure(30_000 + 10_900).rate).toBeGreaterThan(0);
  expect(rate.measure(30_000 + 11_001).rate).toBe(0);
});

test("Q2 the throttle time is the relative excess times the measured period", () => {
  const rate = new SampledRate(windows);
  rate.record(20_000, 0);
  expect(throttleTimeMs(rate.measure(0), 1_000)).toBe(10_000);
  expect(throttleTimeMs(rate.measure(0), 500)).toBe(30_000);
  expect(throttleTimeMs(rate.measure(0), 2_000)).toBe(0);
  expect(throttleTimeMs({ rate: 1e15, spanMs: 10_000 }, 1)).toBe(2 ** 31 - 1);
});

test("Q2 a negative value cancels recorded usage", () => {
  const rate = new SampledRate(windows);
  rate.record(20_000, 0);
  rate.record(-20_000, 0);
  expect(rate.measure(0).rate).toBe(0);
});
