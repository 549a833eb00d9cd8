import { expect, test } from "vitest";
import { CsvSampler, detectDialect, sampleRows } from "./csv.ts";

function detect(chunks: readonly string[]) {
  const sampler = new CsvSampler({ separator: null, headerLine: 1 });
  for (const chunk of chunks) if (sampler.push(chunk)) break;
  return sampler.end();
}

test.each([
  ["a doubled quote in an unquoted cell is text", 'a"";b\n1;2\n', { separator: ";" }],
  ["a doubled quote in an unquoted cell of the second row is text", 'a;b\n1,5"";2\n', { separator: ";" }],
  ["a quote after a space is text", 'id;size, "in;x\n1;2;3\n', { separator: ";" }],
  ["a comma in quotes after a space counts", 'a; b,c\n1,5; "x,y"\n', { separator: ";" }],
  [
    "unquoted JSON with an empty string is not ambiguous",
    '1\t{"a":"","b":2}\n2\t{"a":"","b":3}\n',
    { separator: "\t" },
  ],
  ["unquoted JSON is not ambiguous", '1\t{"a":1,"b":2}\n2\t{"a":1,"b":3}\n', { separator: "\t" }],
  ["the second row chooses between two separators", "id;price,net\n1;2\n", { separator: ";" }],
  ["a row of empty quoted cells is skipped", '""\na;b\n1;2\n', { separator: ";" }],
  ["Excel's first line sets the separator", "sep=|\r\na,b|c\r\n", { separator: "|", index: 7, line: 2 }],
  ["a row that shares no separator with the next may be a title", "a,b;c\n1|2\n", { ambiguity: { kind: "title" } }],
  ["two fitting separators are ambiguous", "a, b;c\n1,2;3\n", { separator: ";", ambiguity: { kind: "separator" } }],
])("in a stream, %s", (_title, text, expected) => {
  expect(detect([text])).toMatchObject({ ambiguity: null, ...expected });
  expect(detect(text.split(""))).toEqual(detect([text]));
});

test.each([
  ["a separator in a quoted name does not hide the spacing", '"a,b", c\n1, 2\n', { isSpaced: true }],
  ["a space in a quoted name is not spacing", '"a, b"\n 1\n', { isSpaced: false }],
  ["an empty row above the header does not hide the spacing", ";\na; b\n1; 2\n", { separator: ";", isSpaced: true }],
  ["a quote opens a cell after a spaced separator", 'a; "b,c"\n1; "2,3"\n', { separator: ";", isSpaced: true }],
  ["a doubled quote in an unquoted cell is text", 'a"";b\n1;2\n', { separator: ";" }],
  ["a quote that is never closed is text", 'a; b\nx, "y; 2\n', { separator: ";" }],
  ["a row of empty quoted cells is sampled", 'a;b,c\n"";""\n1;2,5\n', { separator: ";" }],
])("in a complete text, %s", (_title, text, expected) => {
  expect(detectDialect(sampleRows(text, 1), null)).toMatchObject({ ambiguity: null, ...expected });
});

test("in a stream with a given separator, a quote after another separator does not delay the first record", () => {
  expect(new CsvSampler({ separator: ";", headerLine: 1 }).push('a,"b;c\n')).toBe(true);
});
