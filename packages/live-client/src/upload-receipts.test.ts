import { expect, test } from "vitest";
import { problem } from "../test/scripted-network.ts";
import { ProblemError } from "./problem-error.ts";
import { receiptsOfFailure } from "./upload-receipts.ts";

test("a failed upload has a receipt for each record, except those in a summary with holes", () => {
  const error = problem(503, "timeout", { side_effects: "possible" });
  const scattered = { n: 4, last_n: 6, records: 2, partition: 0, offset: 0 };
  const receipts = [
    { n: 0, last_n: 1, records: 2, partition: 1, offset: 7 },
    { n: 2, last_n: 3, records: 2, error },
    scattered,
  ];
  const lines = receiptsOfFailure(new ProblemError({ ...error, receipts, records: 7, error }), 9)
    .trimEnd()
    .split("\n");
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    { n: 0, partition: 1, offset: 7 },
    { n: 1, partition: 1, offset: 8 },
    { n: 2, error },
    { n: 3, error },
    scattered,
    ...[7, 8].map((n) => ({ n, error: { ...error, side_effects: "none" } })),
  ]);
});

test("the offsets of a summary's records count from its offset, wherever it starts in the upload", () => {
  const error = problem(503, "timeout");
  const receipts = [
    { n: 0, last_n: 0, records: 1, partition: 2, offset: 40 },
    { n: 1, last_n: 3, records: 3, partition: 0, offset: 17 },
    { n: 4, last_n: 5, records: 2, partition: 1, offset: 0 },
  ];
  const lines = receiptsOfFailure(new ProblemError({ ...error, receipts, records: 6, error }), 6)
    .trimEnd()
    .split("\n");
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    { n: 0, partition: 2, offset: 40 },
    { n: 1, partition: 0, offset: 17 },
    { n: 2, partition: 0, offset: 18 },
    { n: 3, partition: 0, offset: 19 },
    { n: 4, partition: 1, offset: 0 },
    { n: 5, partition: 1, offset: 1 },
  ]);
});

test.each([new Error("bug"), new ProblemError(problem(403))])("%s has no receipts and is thrown again", (error) => {
  expect(() => receiptsOfFailure(error, 1)).toThrow(error);
});
