import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { type Point, slopeOf, timeForMs, classifyGrowth } from "./slope.ts";

const HOUR_MS = 3_600_000;

/** A sample every 5 s with autocorrelated noise, like memory between garbage collections. */
function noisy(perHour: number, minutes: number, seed: number): Point[] {
  const random = seededRandom(seed);
  let off = 0;
  return Array.from({ length: minutes * 12 }, (_, i) => {
    const atMs = i * 5_000;
    off = off * 0.8 + (random.nextUint32() / 2 ** 32 - 0.5) * 4;
    return { atMs, value: 300 + (perHour * atMs) / HOUR_MS + off };
  });
}

test("a straight line has its slope, without uncertainty", () => {
  const points = Array.from({ length: 10 }, (_, hour) => ({ atMs: hour * HOUR_MS, value: 7 + 3 * hour }));
  expect(slopeOf(points)).toEqual({ perHour: expect.closeTo(3), plusMinus: expect.closeTo(0) });
  expect(slopeOf(points.slice(0, 4))).toBeNull();
});

test("the interval contains the true slope in about 19 of 20 runs, despite autocorrelation", () => {
  const held = Array.from({ length: 100 }, (_, seed) => slopeOf(noisy(5, 30, seed))!).filter(
    ({ perHour, plusMinus }) => Math.abs(perHour - 5) <= plusMinus,
  );
  expect(held.length).toBeGreaterThanOrEqual(88);
});

test("a result is inconclusive while its interval contains the limit", () => {
  expect(classifyGrowth(slopeOf(noisy(0, 180, 1)), 1)).toBe("levels off");
  expect(classifyGrowth(slopeOf(noisy(60, 60, 1)), 1)).toBe("grows");
  expect(classifyGrowth(slopeOf(noisy(1, 10, 1)), 1)).toBe("inconclusive");
  expect(classifyGrowth(null, 1)).toBe("inconclusive");
});

test("the estimated duration of a conclusive run is approximately correct", () => {
  const short = slopeOf(noisy(0, 20, 3))!;
  const neededMinutes = timeForMs(20 * 60_000, short, 1) / 60_000;
  expect(slopeOf(noisy(0, Math.ceil(neededMinutes * 1.5), 3))!.plusMinus).toBeLessThan(1);
});
