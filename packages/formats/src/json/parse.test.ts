import { expect, test } from "vitest";
import { exactNumber, hasRoundedNumber, parseExact } from "./parse.ts";

test("integers of any length round-trip exactly", () => {
  const text = '{"id":9007199254740993,"near":9007199254740991,"text":"9007199254740993","part":0.12345678901234568}';
  const value = parseExact(text) as Record<string, unknown>;
  expect(value).toEqual({
    id: 9007199254740993n,
    near: 9007199254740991,
    text: "9007199254740993",
    part: 0.12345678901234568,
  });
  expect(JSON.stringify({ ...value, id: exactNumber(9007199254740993n) })).toBe(text);
  expect(parseExact("[7]")).toEqual([7]);
  expect(() => parseExact("{1234567890123456")).toThrow(SyntaxError);
});

test.each([
  ["9007199254740992", true],
  ["-12345678901234567890", true],
  ["1.0000000000000000001", true],
  ["0.300000000000000044", true],
  ["1e-400", true],
  ["-1.5E+400", true],
  ["9007199254740991", false],
  ["0.30000000000000004", false],
  ["1.5e10", false],
  ['"123e4567-e89b-12d3-a456-426614174000"', false],
])("wherever %s stands, it may be rounded: %s", (value, isRounded) => {
  const texts = [value, ` ${value}\n`, `[${value}]`, `[0.30000000000000004,\r\n\t${value}]`, `{"a":1,"b": ${value}}`];
  expect(texts.map(hasRoundedNumber)).toEqual(texts.map(() => isRounded));
});
