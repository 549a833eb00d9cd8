import { expect, test } from "vitest";
import { tableLayout } from "./table-layout.ts";

const columns = [
  { id: "name", min: 100 },
  { id: "verdict", min: 100 },
];
const cut = new Map([
  ["name", 400],
  ["verdict", 150],
]);

test("a narrow table wraps long text and sizes its columns for two lines", () => {
  expect(tableLayout(columns, 336, cut)).toEqual({ widths: [200, 100], lines: 2 });
});

test("a table uses one line if nothing is truncated or if it is wide", () => {
  expect(tableLayout(columns, 336, new Map([["name", 180]])).lines).toBe(1);
  expect(tableLayout(columns, 561, new Map([["name", 2_000]])).lines).toBe(1);
});

test("a wide table gets a second line only for a column that wraps", () => {
  const textPx = new Map([["what", 1_500]]);
  const linesOf = (wraps: boolean) => tableLayout([{ id: "what", min: 100, wraps }], 1_200, textPx).lines;
  expect([linesOf(false), linesOf(true)]).toEqual([1, 2]);
});
