import { expect, test } from "vitest";
import { jsonOf, parseJson } from "./json-value.ts";

test.each([
  "0.10000000000000000001",
  "-1234567890.1234567891",
  "123456789012345678901e-10",
  "123456789012345678901E5",
  "1.5e999",
  "1E-999",
  "1.2345e-323",
  "9007199254740993",
  "7.44",
])("CN51 the number %s keeps its digits next to text that looks like numbers", (number) => {
  const text = `{"id":"3e-1.2","at":"2026-01-02T03:04:05.123456Z","n":[${number}]}`;
  expect(jsonOf(parseJson(text))).toBe(text);
  expect(jsonOf(parseJson(`[${number}]`))).toBe(`[${number}]`);
});
