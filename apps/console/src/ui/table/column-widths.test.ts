import { expect, test } from "vitest";
import { columnWidths } from "./column-widths.ts";

const beside = 24 + 12; // padding, and one gap

test("spare width is shared by grow, or equally if no column grows", () => {
  const columns = [
    { id: "name", min: 100, grow: 1 },
    { id: "verdict", min: 100, grow: 3 },
  ];
  expect(columnWidths(columns, 600 + beside, new Map())).toEqual([200, 400]);
  const fixed = columns.map(({ id, min }) => ({ id, min }));
  expect(columnWidths(fixed, 600 + beside, new Map())).toEqual([300, 300]);
});

test("truncated columns widen before others grow", () => {
  const columns = [
    { id: "name", min: 100 },
    { id: "verdict", min: 100, grow: 1 },
  ];
  expect(columnWidths(columns, 600 + beside, new Map([["name", 180.4]]))).toEqual([181, 419]);
});

test("in a narrow table, the longest text is truncated first", () => {
  const columns = [
    { id: "name", min: 100 },
    { id: "value", min: 100, grow: 1 },
  ];
  const textPx = new Map([
    ["value", 5_000],
    ["name", 150],
  ]);
  expect(columnWidths(columns, 400 + beside, textPx)).toEqual([150, 250]);
  expect(columnWidths(columns, 150 + beside, textPx)).toEqual([50, 100]);
});

test("a preferred width takes precedence over the shortfall of other columns", () => {
  const columns = [
    { id: "what", min: 100, preferred: 300, grow: 1 },
    { id: "topic", min: 100 },
  ];
  const textPx = new Map([
    ["what", 900],
    ["topic", 180],
  ]);
  expect(columnWidths(columns, 420 + beside, textPx)).toEqual([300, 120]);
  expect(columnWidths(columns, 420 + beside, new Map([["topic", 180]]))).toEqual([240, 180]);
});
