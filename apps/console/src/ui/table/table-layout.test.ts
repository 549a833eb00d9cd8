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

test("a narrow table breaks texts that would be cut, and shares its room by what they need then", () => {
  expect(tableLayout(columns, 336, cut)).toEqual({ widths: [200, 100], lines: 2 });
});

test("one line is enough where nothing is cut, and where the rest can be pointed at", () => {
  expect(tableLayout(columns, 336, new Map([["name", 180]])).lines).toBe(1);
  expect(tableLayout(columns, 561, new Map([["name", 2_000]])).lines).toBe(1);
});
