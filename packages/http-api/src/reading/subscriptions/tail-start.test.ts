import { expect, test } from "vitest";
import { positionsAt } from "../../../test/log-records.ts";
import { rejectionOf } from "../../../test/rejection.ts";
import { startsOf } from "./tail-start.ts";

test.each([
  [undefined, { from: "latest" }],
  [{ other: "earliest" }, { from: "latest" }],
  [{ t: "earliest" }, { from: "earliest" }],
  ["-25", { from: "last", count: 25 }],
  ["0:5,1:6", { from: "cursor", positions: positionsAt(5, 6), otherwise: "earliest" }],
  ["1700000000000", { from: "timestamp", timestampMs: 1_700_000_000_000 }],
  ["2026-11-20T09:30:00Z", { from: "timestamp", timestampMs: Date.UTC(2026, 10, 20, 9, 30) }],
])("%j is a start", (from, start) => {
  expect(startsOf(["t"], from)).toEqual(new Map([["t", start]]));
});

test.each(["x-5", "-5x", "-1234567890", "1".repeat(16), "1e3", "May 5, 2026", " 2026-11-20", "x".repeat(999)])(
  "an invalid position is rejected with a short message (%#)",
  async (from) => {
    const problem = await rejectionOf(() => startsOf(["t"], from));
    expect(problem).toMatchObject({ status: 422, detail: expect.stringContaining(`"${from.slice(0, 100)}"`) });
  },
);
