import { expect, test } from "vitest";
import { dialectOf } from "./csv-dialect.ts";

test.each([
  ['a"";b', {}, { separator: ";" }],
  ['size 5";name', {}, { separator: ";" }],
  ['size 5";"a,b"', {}, { separator: ";" }],
  ['\ufeff"a,b";c', {}, { separator: ";" }],
  ['"a,b"; "c,d"', {}, { separator: ";", isSpaced: true }],
  ["it's;'a,b'", { quote: "'" }, { separator: ";" }],
  ["^a,b^|c", { quote: "^" }, { separator: "|" }],
  ['a: "b:c"', { separator: ":" }, { separator: ":", isSpaced: true }],
])("IO17 a quote opens a cell only at its start: %j with %j", (header, settings, expected) => {
  const dialect = dialectOf(header, { separator: null, quote: '"', ...settings });
  expect(dialect).toMatchObject({ isSpaced: false, ...expected });
});
