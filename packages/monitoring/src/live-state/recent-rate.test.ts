/** Both rates against the mean growth in the seconds that each of them covers. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RecentRate } from "./recent-rate.ts";
import { SmoothedRate } from "./smoothed-rate.ts";

const growths = fc.array(fc.nat(1_000), { minLength: 12, maxLength: 25 });
const sum = (all: readonly number[]) => all.reduce((total, one) => total + one, 0);
const expectMean = (rate: number | null, seconds: readonly number[]) =>
  expect(Math.abs(rate! - sum(seconds) / seconds.length)).toBeLessThan(0.051);

test("a smoothed rate covers the last five seconds, including idle ones if they are known", async () => {
  await fc.assert(
    fc.property(growths, fc.boolean(), (perSecond, wasIdle) => {
      const [rate, seen] = [new SmoothedRate({ wasIdle }), wasIdle ? [0, 0, 0, 0] : []];
      for (const growth of perSecond) {
        seen.push(growth);
        expectMean(rate.add(growth, 1_000), seen.slice(-5));
      }
    }),
    { numRuns: 20 },
  );
});

test("a recent rate covers the current period of five seconds and the one before it", async () => {
  await fc.assert(
    fc.property(growths, (perSecond) => {
      const rate = new RecentRate(7_000);
      for (let second = 1; second <= perSecond.length; second++) {
        const from = Math.max(0, second - (second % 5) - 5);
        expectMean(rate.sample(sum(perSecond.slice(0, second)), 7_000 + 1_000 * second), perSecond.slice(from, second));
      }
    }),
    { numRuns: 20 },
  );
});

test("a recent rate starts again after a lower total, a long gap or a step back of the clock", () => {
  for (const [total, atMs] of [
    [10, 7_000],
    [900, 40_000],
    [900, 1_000],
  ] as const) {
    const rate = new RecentRate(0);
    expect([rate.sample(600, 6_000), rate.sample(total, atMs), rate.sample(total + 8, atMs + 2_000)]).toEqual([
      100,
      null,
      4,
    ]);
  }
});
