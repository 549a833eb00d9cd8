import { expect, test } from "vitest";
import { javaDateFormat } from "./date-format.ts";

test.each([
  ["simple", "YYYY-ww-u", "2021-01-7", "2020-12-27T00:00Z"],
  ["simple", "YYYY-ww EEEE", "2021-01 Saturday", "2021-01-02T00:00Z"],
  ["joda", "xxxx-ww-e", "2020-53-7", "2021-01-03T00:00Z"],
  ["simple", "G yyyy MMMM d", "BC 0044 March 15", "-000043-03-15T00:00Z"],
  ["simple", "yyyy-DDD", "12024-366", "+012024-12-31T00:00Z"],
  ["simple", "hh:mm a", "12:30 AM", "1970-01-01T00:30Z"],
  ["simple", "K a", "0 PM", "1970-01-01T12:00Z"],
  ["simple", "kk", "24", "1970-01-01T00:00Z"],
] as const)("the %s pattern %s reads and writes %s", (dialect, pattern, text, instant) => {
  const { format, parse } = javaDateFormat(pattern, { dialect });
  expect([parse(text), format(Date.parse(instant))]).toEqual([Date.parse(instant), text]);
});

test.each([
  ["yyyy-DDD", "2023-366"],
  ["yyyy", "0000"],
  ["yyyy", "999999"],
  ["YYYY-ww", "2024-54"],
  ["MMM", "Sept"],
  ["hh a", "13 PM"],
  ["HH:mm", "24:01"],
  ["mm", "60"],
])("the pattern %s rejects %s", (pattern, text) => {
  expect(() => javaDateFormat(pattern).parse(text)).toThrow("is not a valid date");
});

test("a pattern with conflicting fields names them as they were written", () => {
  expect(() => javaDateFormat("YYYY-MM").parse("2024-03")).toThrow("`YYYY` and `MM`");
});

test("an offset of less than an hour west of UTC keeps its sign", () => {
  expect(javaDateFormat("HH:mm:ss Z", { timeZone: "Africa/Monrovia" }).format(0)).toBe("23:15:30 -0044");
});
