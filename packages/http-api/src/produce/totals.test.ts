import { kafkaProblem } from "@vitrine/api";
import { expect, test } from "vitest";
import { range } from "../../test/write-fixtures.ts";
import { Totals } from "./totals.ts";

const at = (partition: number, offset: number) => ({ partition, offset, timestamp: offset });
const span = (partition: number, first: number, last = first) => ({
  partition,
  first_offset: first,
  last_offset: last,
  timestamp: last,
});

test("adjacent offsets form one range, and a tombstone's copies count as one record", () => {
  const totals = new Totals();
  totals.written(0, at(2, 5));
  totals.written(1, { ...at(2, 6), copies: [at(1, 3)], warning: "first" });
  totals.written(2, { ...at(2, 8), warning: "second" });
  expect(totals.ranges()).toEqual([span(1, 3), span(2, 5, 6), span(2, 8)]);
  expect(totals).toMatchObject({ taken: 3, failed: 0, failures: [], warning: "first" });
});

test("1,000 ranges and 20 failures are listed, and all records are counted", () => {
  const [totals, problem] = [new Totals(), kafkaProblem("INVALID_RECORD", "no key")];
  for (const n of range(21)) totals.rejected(n, problem);
  for (const n of range(1_001)) totals.written(21 + n, at(0, 2 * n));
  expect(totals.ranges().slice(998)).toEqual([span(0, 1_996), span(0, 1_998, 2_000)]);
  expect(totals).toMatchObject({ taken: 1_001, failed: 21, failures: range(20).map((n) => ({ n, problem })) });
});
