import { kafkaProblem } from "@vitrine/api";
import { expect, test } from "vitest";
import { ReceiptSummary } from "./receipt-summary.ts";

interface Line {
  readonly n: number;
  readonly partition?: number;
  readonly offset?: number;
  readonly last_n?: number;
  readonly last_offset?: number;
  readonly records?: number;
  readonly error?: { readonly detail: string };
}

const linesOf = (sums: ReceiptSummary) =>
  sums
    .lines()
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);
const problem = (detail: string) => kafkaProblem("INVALID_RECORD", detail);

test("adjacent records in a partition are summarized in one line, and a single record has a plain receipt", () => {
  const sums = new ReceiptSummary();
  for (let n = 5; n < 100; n++) sums.written(n, { partition: 2, offset: n + 10, timestamp: null });
  sums.rejected(100, problem("no key"));
  sums.rejected(101, problem("no key"));
  sums.rejected(102, problem("too old"));
  sums.written(103, { partition: 0, offset: 7, timestamp: null });
  // Another producer wrote in between.
  sums.written(104, { partition: 0, offset: 9, timestamp: null });
  expect(linesOf(sums)).toEqual([
    { n: 5, partition: 2, offset: 15, last_n: 99, last_offset: 109, records: 95 },
    { n: 100, error: problem("no key"), last_n: 101, records: 2 },
    { n: 102, error: problem("too old") },
    { n: 103, partition: 0, offset: 7 },
    { n: 104, partition: 0, offset: 9 },
  ]);
});

test("the summary stays bounded and counts every record, despite alternating partitions and errors", () => {
  const sums = new ReceiptSummary();
  const count = 300_000;
  const rejected = (n: number) => n % 10 === 9;
  for (let n = 0; n < count; n++)
    if (rejected(n)) sums.rejected(n, problem(`line ${n}`));
    else sums.written(n, { partition: n % 3, offset: n, timestamp: null });
  const lines = linesOf(sums);
  expect(lines.length).toBe(10_000 + 3 + 1_000 + 1);
  expect(lines.map(({ n }) => n)).toEqual(lines.map(({ n }) => n).toSorted((a, b) => a - b));
  const sum = (some: readonly Line[]) => some.reduce((total, { records = 1 }) => total + records, 0);
  expect(sum(lines.filter(({ error }) => error !== undefined))).toBe(count / 10);
  expect(sum(lines.filter(({ error }) => error === undefined))).toBe((count / 10) * 9);
  expect(
    lines
      .filter(({ error }) => error !== undefined)
      .slice(0, 1_000)
      .every(({ n }) => rejected(n)),
  ).toBe(true);
});

test("a line never spans a record with another outcome", () => {
  const sums = new ReceiptSummary();
  const write = (n: number, offset: number) => sums.written(n, { partition: 0, offset, timestamp: null });
  sums.rejected(0, problem("no key"));
  write(1, 0);
  sums.rejected(2, problem("no key"));
  write(3, 1);
  write(4, 2);
  expect(linesOf(sums)).toMatchObject([{ n: 0 }, { n: 1 }, { n: 2 }, { n: 3, records: 2 }]);
});

test("the line for all further errors reports an unknown outcome if one of them has it", () => {
  const sums = new ReceiptSummary();
  const unknown = { ...problem("lost"), side_effects: "possible" } as const;
  for (let n = 0; n < 1_003; n++) sums.rejected(n, n === 1_001 ? unknown : problem(`line ${n}`));
  expect(sums.receipts().at(-1)).toStrictEqual({
    n: 1_000,
    error: unknown,
    last_n: 1_002,
    records: 3,
    ranges: [[1_000, 1_002]],
  });
});
