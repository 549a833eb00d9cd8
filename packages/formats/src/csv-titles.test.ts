import { expect, test } from "vitest";
import { headerBelowTitles } from "./csv-titles.ts";

const splitter = () => ({ separator: ",", isSpaced: false, split: (row: string) => row.split(",") });

/** Each slash ends a row. */
test.each([
  ["Sales/name,total/ann,5", 1],
  ["Sales//name,city/ann,Oslo", 2],
  ["sep=,/Sales/Printed:,today/,,/name,city,total/ann,Oslo,5", 4],
  ["Sales, all regions/name,city,total/ann,Oslo,5", 1],
  ["# exported/name,city/ann,Oslo", 1],
  ["Sales,/name,city/ann,Oslo", 1],
  ["name,total/ann,5/bob,6", null],
  ["name/Lee, Ann/Day, Bob", null],
  ["Sales/name,total/ann,5/bob", null],
  ["Sales/2024,total/ann,5", null],
  ["Sales/total,total/4,5", null],
  ["Sales/name,2024/ann,5", null],
  ["Sales/a,b/name,city,total/ann,Oslo,5", 1],
  ["a,b/Sales/name,city,total/ann,Oslo,5", null],
  ["Sales/name,total", null],
])("the header of %s is row %s", (text, expected) => {
  expect(headerBelowTitles(text.split("/"), splitter)).toBe(expected);
});
