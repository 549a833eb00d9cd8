/** PB20, PB31: failure counters across restarts of the gateway. The model is a gateway that never restarts. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { FailureCounters } from "./rules/failure-counters.ts";
import { type SavedState, Unclaimed, withoutFutureTimes } from "./rules/saved-state.ts";
import { StateFile } from "./state-file.ts";

const directory = mkdtempSync(join(tmpdir(), "vitrine-problem-state-"));
afterAll(() => rmSync(directory, { recursive: true }));
const fileAt = (name: string, errors: unknown[] = []) =>
  new StateFile({ path: join(directory, name), onError: (error) => errors.push(error) });
const stateOf = (counters: SavedState["counters"]): SavedState => ({
  formatVersion: 1,
  clusterId: "own",
  groups: [],
  counters,
});

test("an episode sums the failures and successes since it began, whether or not the gateway restarts", async () => {
  const step = fc.record({ failed: fc.nat(3), succeeded: fc.nat(3), restarts: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 3, maxLength: 6 }), (steps) => {
      let counters = new FailureCounters();
      const totals = { failed: 5, succeeded: 0 };
      counters.read("other", { failed: 9, succeeded: 9 }, 0);
      counters.read("jobs", { ...totals, settled: 3 }, 1_000);
      let lastFailureMs = 1_000;
      for (const [at, { failed, succeeded, restarts }] of steps.entries()) {
        if (restarts) counters = new FailureCounters(structuredClone(counters.saved()));
        const nowMs = 2_000 + 1_000 * at;
        [totals.failed, totals.succeeded] = [totals.failed + failed, totals.succeeded + succeeded];
        if (failed > 0) lastFailureMs = nowMs;
        expect(counters.read("jobs", { ...totals }, nowMs)).toMatchObject({
          sinceMs: 1_000,
          lastFailureMs,
          failed: totals.failed - 3,
          succeeded: totals.succeeded,
          isTotal: totals.succeeded === 0,
        });
      }
    }),
    { numRuns: 40 },
  );
});

test("an episode ends 10 s after its last failure if a success followed, and otherwise after an hour", () => {
  const lastsFor = (succeeded: number, ms: number) => {
    const counters = new FailureCounters();
    counters.read("jobs", { failed: 1, succeeded: 0 }, 0);
    counters.read("jobs", { failed: 2, succeeded: 0 }, 5_000);
    return counters.read("jobs", { failed: 2, succeeded }, 5_000 + ms) !== null;
  };
  expect([lastsFor(1, 9_999), lastsFor(1, 10_000), lastsFor(0, 3_599_999), lastsFor(0, 3_600_000)]).toEqual([
    true,
    false,
    true,
    false,
  ]);
});

test("no file is created for nothing, another cluster's state is ignored, and a lasting error is reported once", () => {
  const [errors, state] = [[] as unknown[], stateOf([["Queue mail", []]])];
  fileAt("state.json", errors).write(stateOf([]));
  expect([existsSync(join(directory, "state.json")), fileAt("state.json", errors).read("own")]).toEqual([false, null]);
  fileAt("state.json", errors).write(state);
  expect(["own", "other"].map((id) => fileAt("state.json", errors).read(id))).toEqual([state, null]);
  expect(errors).toEqual([]);
  const unwritable = fileAt("state.json/below", errors);
  for (const name of ["a", "b"]) unwritable.write(stateOf([[name, []]]));
  writeFileSync(join(directory, "state.json"), '{"formatVersion":2}');
  expect([fileAt("state.json", errors).read("own"), errors.length]).toEqual([null, 2]);
});

test("saved times are limited to the present, and unclaimed entries are kept for an hour", () => {
  const withLoss = (seenMs: number): SavedState => ({
    ...stateOf([]),
    groups: [["g", { losses: [{ topicId: "id", topic: "orders", count: 900, sinceMs: 100, seenMs }] }]],
  });
  expect(withoutFutureTimes(withLoss(800), 500)).toEqual(withLoss(500));
  const unclaimed = new Unclaimed(Object.entries({ a: 1, b: 2 }));
  expect([unclaimed.claim("b"), unclaimed.claim("b")]).toEqual([2, undefined]);
  expect([7, 3_600_007, 3_600_008].map((nowMs) => unclaimed.remaining(nowMs))).toEqual([[["a", 1]], [["a", 1]], []]);
});
