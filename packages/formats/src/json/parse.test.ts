import { expect, test } from "vitest";
import { exactNumber, parseExact } from "./parse.ts";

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
