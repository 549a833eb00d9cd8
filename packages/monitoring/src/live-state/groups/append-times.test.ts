import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { AppendTimes } from "./append-times.ts";

test.each([1, 2, 3])("a waiting time is never understated, and overstated by at most a third (seed %d)", (seed) => {
  const [random, times] = [seededRandom(seed), new AppendTimes()];
  /** By offset. */
  const appendedS: number[] = [];
  const endS = 20_000;
  times.note("orders", 0, 0, 0);
  for (let second = 1; second <= endS; second++) {
    const isIdle = second % 3_000 > 2_000;
    for (let count = isIdle ? 0 : randomBelow(random, 3); count > 0; count--) appendedS.push(second);
    times.note("orders", 0, appendedS.length, second * 1_000);
  }
  const wrong = appendedS.filter((second, offset) => {
    const waitS = times.longestWaitS("orders", 0, offset, endS * 1_000);
    return waitS < endS - second || waitS > ((endS - second) * 4) / 3 + 1;
  });
  expect(wrong).toEqual([]);
});

test("nothing is known about records from before the first reading, or from before a truncation", () => {
  const times = new AppendTimes();
  times.note("orders", 0, 10, 1_000);
  times.note("orders", 0, 20, 2_000);
  expect([9, 10].map((offset) => times.longestWaitS("orders", 0, offset, 5_000))).toEqual([Infinity, 4]);
  times.note("orders", 0, 15, 3_000);
  expect([10, 15].map((offset) => times.longestWaitS("orders", 0, offset, 5_000))).toEqual([Infinity, 2]);
});

test("an old timestamp is a member's time lag only once it has had time to commit", () => {
  const times = new AppendTimes();
  times.note("orders", 0, 10, 0);
  const at = { topic: "orders", partition: 0, offset: 5 };
  expect([1_000, 20_000].map((nowMs) => times.timeLagS(at, 86_400, true, nowMs))).toEqual([null, 86_400]);
  expect([times.timeLagS(at, 86_400, false, 1_000), times.timeLagS(at, 3, true, 1_000)]).toEqual([86_400, 3]);
});
