import { expect, test } from "vitest";
import { range } from "../../../test/write-fixtures.ts";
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
  totals.written(1, { ...at(2, 6), copies: [at(1, 3)] });
  totals.written(2, at(2, 8));
  expect(totals.ranges()).toEqual([span(1, 3), span(2, 5, 6), span(2, 8)]);
});

test("1,000 ranges are listed", () => {
  const totals = new Totals();
  for (const n of range(1_001)) totals.written(n, at(0, 2 * n));
  expect(totals.ranges().slice(998)).toEqual([span(0, 1_996), span(0, 1_998, 2_000)]);
});
