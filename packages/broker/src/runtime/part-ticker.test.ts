import { expect, test } from "vitest";
import { PartTicker } from "./part-ticker.ts";

function tickerWithDeadline(deadlineMs: number) {
  const calls = { control: 0, data: 0 };
  const control = {
    tick: () => {
      calls.control++;
    },
    nextDeadlineMs: () => deadlineMs,
  };
  const data = {
    tick: () => {
      calls.data++;
    },
  };
  const quorum = { revision: 0 };
  const ticker = new PartTicker([control, data], [data], quorum);
  const turn = (nowMs: number, isDataOnly: boolean) => {
    ticker.tick(nowMs, isDataOnly);
    return ticker.nextDeadlineMs();
  };
  turn(0, false);
  return { calls, quorum, turn };
}

test("T15 data-only turns skip the control plane until its deadline", () => {
  const { calls, turn } = tickerWithDeadline(100);
  for (let nowMs = 1; nowMs < 100; nowMs++) expect(turn(nowMs, true)).toBe(100);
  expect(calls).toEqual({ control: 1, data: 100 });
  turn(100, true);
  expect(calls.control).toBe(2);
});

test("T15 any other input, or a step of the quorum, ticks the control plane once", () => {
  const { calls, quorum, turn } = tickerWithDeadline(100);
  turn(1, false);
  expect(calls.control).toBe(2);
  quorum.revision += 1;
  turn(2, true);
  turn(3, true);
  expect(calls.control).toBe(3);
});
