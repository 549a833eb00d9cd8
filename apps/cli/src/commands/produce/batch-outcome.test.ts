import { httpProblem, type Problem } from "@vitrine/api";
import { expect, test } from "vitest";
import { BatchOutcome } from "./batch-outcome.ts";

const none = httpProblem("memory-busy", "busy");
const possible: Problem = { ...none, side_effects: "possible" };
const partly = (records: number, ...receipts: object[]): Problem => ({ ...possible, records, receipts });
const stored = { n: 0, partition: 0, offset: 7 };

test.each([
  ["rrrrr", [none]],
  ["uuuuu", [possible, none]],
  ["wruwr", [partly(4, stored, { n: 1, error: none }, { n: 2, error: possible })]],
  [
    "wrwrr",
    [
      partly(5, stored, {
        n: 1,
        last_n: 4,
        error: none,
        ranges: [
          [1, 1],
          [3, 4],
        ],
      }),
    ],
  ],
  ["wwwrr", [partly(3, stored, { n: 1, last_n: 2, error: possible }), partly(3, { n: 0, error: none }), none]],
  ["wuuuu", [possible, partly(2, stored, { n: 1, error: none })]],
])("a record's state is the most that any attempt has done to it: %s", (states, attempts) => {
  const outcome = new BatchOutcome(5);
  for (const problem of attempts) outcome.noteFailure(problem);
  expect(Array.from(outcome.runs(), ({ state, first, last }) => state[0]!.repeat(last - first + 1)).join("")).toBe(
    states,
  );
});
