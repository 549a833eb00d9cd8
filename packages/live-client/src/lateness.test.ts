import { describe, expect, test } from "vitest";
import { TransitDelay } from "./lateness.ts";

/** The seconds at which the result changes, for one message each 100 ms with the delay of `delayAt` its send time. */
function changes(seconds: number, delayAt: (sentMs: number) => number, { originMs = 0, rate = 1, stepMs = 100 } = {}) {
  const transit = new TransitDelay();
  const found: [boolean, number][] = [];
  let arrivalMs = 0;
  for (let sentMs = 0; sentMs < seconds * 1_000; sentMs += stepMs) {
    arrivalMs = Math.max(arrivalMs, sentMs + delayAt(sentMs));
    const wasLate = transit.isLate;
    if (sentMs % 1_000 === 0) transit.onClock(originMs + sentMs * rate, arrivalMs);
    transit.onMessage(arrivalMs);
    if (transit.isLate !== wasLate) found.push([transit.isLate, Math.round(arrivalMs / 1_000)]);
  }
  return found;
}

const between = (fromS: number, untilS: number, delayMs: number) => (sentMs: number) =>
  sentMs >= fromS * 1_000 && sentMs < untilS * 1_000 ? delayMs : 0;

describe.each([0, -5e8, 7e12])("with a server whose clock starts at %d", (originMs) => {
  test("FR1 FR2 a lasting delay is late, until the messages are young again", () => {
    expect(changes(60, between(10, 30, 5_000), { originMs })).toEqual([
      [true, 16],
      [false, 35],
    ]);
  });

  test("FR1 a growing queue is late soon after it holds three seconds", () => {
    expect(changes(60, (sentMs) => sentMs, { originMs })).toEqual([[true, 9]]);
  });
});

test.each([
  ["a steady delay below the limit", between(10, 60, 2_900)],
  ["a stall of the page, after which all messages arrive at once", between(10, 10.1, 20_000)],
  ["repeated stalls", (sentMs: number) => (sentMs % 6_000 === 1_000 ? 4_000 : 0)],
  ["a slow first heartbeat", between(0, 1, 6_000)],
])("FR2 %s is not late", (_name, delayAt) => {
  expect(changes(60, delayAt)).toEqual([]);
});

test("FR2 a delay that varies around the limit changes the result once", () => {
  const delayAt = (sentMs: number) => (sentMs < 1_000 ? 0 : 3_700 + 1_100 * Math.sin(sentMs / 3_000));
  expect(changes(120, delayAt).map(([isLate]) => isLate)).toEqual([true]);
});

test("FR1 one long message is late while its parts are arriving", () => {
  const transit = new TransitDelay();
  transit.onClock(0, 0);
  const results = [1, 2, 3, 4, 5, 6].map((second) => (transit.onMessage(second * 1_000), transit.isLate));
  expect(results).toEqual([false, false, false, false, false, true]);
});

test.each([0.9998, 1.0002])("FR3 a server clock with the rate %d is not late within a week", (rate) => {
  expect(changes(7 * 86_400, () => 0, { rate, stepMs: 6_000 })).toEqual([]);
});

test("FR3 the allowance for drift does not hide an hour of congestion", () => {
  expect(changes(3_600, between(10, 3_600, 5_000), { stepMs: 1_000 })).toEqual([[true, 16]]);
});
