import { expect, test } from "vitest";
import { bounded, rethrowIfOutOfSteps, spend, withinSteps } from "./bounded.ts";
import { truncated } from "./error-size.ts";
import { BUSY, interruptAfter, OVER_BUDGET, withinBudget } from "./time-limit.ts";

test("SR64 work is abandoned at the step that exceeds the limit, even inside a handler", () => {
  const done: number[] = [];
  const work = () => {
    for (const steps of [3, 4, 5])
      try {
        spend(steps);
        done.push(steps);
      } catch (error) {
        rethrowIfOutOfSteps(error);
      }
  };
  expect([withinSteps(11, work), done.splice(0)]).toEqual([false, [3, 4]]);
  expect([withinSteps(12, work), done.splice(0)]).toEqual([true, [3, 4, 5]]);
  work();
  expect(done).toEqual([3, 4, 5]);
  expect(() => withinSteps(12, () => JSON.parse("{"))).toThrow(SyntaxError);
});

test("SR64 work with many steps gets its result from a second run under a timer", () => {
  const work = () => (spend(1e9), "result");
  expect(bounded(work, ({ message }) => new Error(message))).toBe("result");
});

test("a regular expression that backtracks is interrupted, and an error passes through", () => {
  expect(interruptAfter(5, () => /^(?:a+)+$/.test(`${"a".repeat(60)}!`))).toBeGreaterThanOrEqual(0);
  expect(interruptAfter(60_000, () => {})).toBeNull();
  expect(() => interruptAfter(60_000, () => JSON.parse("{"))).toThrow(SyntaxError);
});

test.each([
  [2_900, 1, null],
  [2_900, 0.4, null],
  [3_900, 1, OVER_BUDGET],
  [9_000, 0.4, OVER_BUDGET],
  [2_900, 0.1, BUSY],
])("work of %i ms with a share of %f of the processor", (neededMs, share, expected) => {
  expect(withinBudget((limitMs) => (limitMs * share >= neededMs ? null : limitMs * share))).toBe(expected);
});

test("SR62 a long message keeps its first and last 500 characters", () => {
  const [path, reason] = ["p".repeat(500), "r".repeat(500)];
  expect([truncated(path + reason), truncated(`${path}value${reason}`)]).toEqual([
    path + reason,
    `${path} ... ${reason}`,
  ]);
});
