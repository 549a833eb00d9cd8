/** The model of a scheduler: only the latest request runs, once, at its deadline or just after it. */
import * as fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";
import { realScheduler } from "./real-time.ts";
import { compileTopicRegex } from "./topic-regex.ts";

test("a scheduler wakes only for its latest deadline, and not at all once it is halted", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  // Steps of 50 ms leave room for a long wait to end slightly late.
  const step = fc.record({ inSteps: fc.option(fc.nat(6)), passSteps: fc.nat(4) });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 20 }), (steps) => {
      const scheduler = realScheduler();
      const [woken, expected]: [number[], number[]] = [[], []];
      for (const [at, { inSteps, passSteps }] of steps.entries()) {
        const deadlineMs = inSteps === null ? null : performance.now() + 50 * inSteps + 25;
        scheduler.wakeAt(deadlineMs, () => woken.push(performance.now() >= deadlineMs! ? at : -1));
        vi.advanceTimersByTime(50 * passSteps);
        if (inSteps !== null && inSteps < passSteps) expected.push(at);
        expect(woken).toEqual(expected);
      }
      scheduler.halt();
      vi.runAllTimers();
      expect(woken).toEqual(expected);
    }),
    { numRuns: 30 },
  );
});

test("a subscription's pattern must match the whole topic name, in RE2 syntax", () => {
  const compiled = compileTopicRegex("orders-\\d+|audit");
  const names = ["orders-12", "audit", "old-orders-1", "orders-1x", "audits"];
  expect(names.filter((name) => compiled.ok && compiled.matches(name))).toEqual(["orders-12", "audit"]);
  expect(compileTopicRegex("(?=a)b").ok).toBe(false);
});
