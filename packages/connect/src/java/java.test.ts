import { expect, test } from "vitest";
import { javaDateFormat, javaDateFormatError } from "./date-format.ts";
import { javaPattern, javaPatternError } from "./pattern.ts";

test.each([
  [String.raw`orders\-.*`, "orders-eu", "orders_eu"],
  [String.raw`orders\_.*`, "orders_eu", "my-orders_eu"],
  ["(?i)orders.*", "ORDERS", "order"],
  [String.raw`\Qa.b\E\p{Alpha}[\p{Digit}[x-z]]`, "a.bcy", "axbcy"],
  [String.raw`(?i)(?!internal\-).*`, "orders", "INTERNAL-a"],
  [".*(?<!-dlq)", "orders", "orders-dlq"],
  [String.raw`(\w+)\.\1`, "a.a", "a.b"],
  ["a|ab", "ab", "abc"],
  ["(a+)+b", "aab", "a".repeat(200)],
])("the pattern %s matches %s", (pattern, matching, other) => {
  const { matches } = javaPattern(pattern);
  expect([matches(matching), matches(other)]).toEqual([true, false]);
});

test.each([
  ["a)(b", "Invalid regular expression a)(b"],
  ["a*+", "possessive"],
  ["[a-z&&[^b]]", "intersections"],
])("the pattern %s is rejected", (pattern, reason) => {
  expect(javaPatternError(pattern)).toContain(reason);
});

test("a pattern that needs backtracking has a time limit", () => {
  expect(() => javaPattern("(?!x)(a+)+b").matches("a".repeat(200))).toThrow("took more than");
});

test.each(["", "(?!x)"])("replacements use Java's syntax (prefix %j)", (prefix) => {
  const { replaceFirst } = javaPattern(String.raw`${prefix}(?<db>\w+)\.(x)?(\w+)`);
  expect(replaceFirst("shop.orders", "$3_${db}$2-$10\\$-$0")).toBe("orders_shop-shop0$-shop.orders");
  expect(() => replaceFirst("a.b", "$4")).toThrow("no group 4");
  expect(() => replaceFirst("a.b", "${table}")).toThrow("no group named table");
});

test.each([
  ["yyyyMMdd", "20240315", "2024-03-15T00:00:00Z"],
  ["yyyyMMddHHmmssSSS", "20240315103000007", "2024-03-15T10:30:00.007Z"],
  ["yyyy-MM-dd hh:mm a", "2024-03-15 10:30 PM", "2024-03-15T22:30:00Z"],
  ["EEEE, d MMMM yyyy 'o''clock' Z", "Friday, 15 March 2024 o'clock +0000", "2024-03-15T00:00:00Z"],
  ["yyyy-DDD", "0099-032", "0099-02-01T00:00:00Z"],
  ["HH:mm", "10:30", "1970-01-01T10:30:00Z"],
])("the date pattern %s reads and writes %s", (pattern, text, instant) => {
  const { format, parse } = javaDateFormat(pattern);
  expect([parse(text), format(Date.parse(instant))]).toEqual([Date.parse(instant), text]);
});

test.each(["2024-02-30", "2024-13-01", "2024-03-15 and more", ""])("%j is not a date", (text) => {
  expect(() => javaDateFormat("yyyy-MM-dd").parse(text)).toThrow("is not a valid date");
});

test("time zones follow daylight saving time, and Joda's Y is the calendar year", () => {
  const options = { timeZone: "America/New_York", dialect: "joda" } as const;
  const { format } = javaDateFormat("'year'=YYYY/MM/dd/HH ZZ", options);
  expect(format(Date.parse("2025-01-01T03:00Z"))).toBe("year=2024/12/31/22 -05:00");
  expect(format(Date.parse("2024-07-01T03:00Z"))).toBe("year=2024/06/30/23 -04:00");
  const { parse } = javaDateFormat("yyyy-MM-dd HH:mm", options);
  expect(parse("2024-11-03 01:30")).toBe(Date.parse("2024-11-03T06:30Z"));
  expect(parse("2024-03-10 02:30")).toBe(Date.parse("2024-03-10T07:30Z"));
  expect(javaDateFormatError("yyyy", { timeZone: "Mars/Olympus" })).toContain("unknown time zone");
});

test("a format that is reused writes what a new one writes", () => {
  const create = () => javaDateFormat("yyyy-MM-dd EEE hh:mm:ss.SSS a XXX", { timeZone: "Australia/Lord_Howe" });
  const { format } = create();
  let timeMs = Date.parse("2024-04-06T14:59:59.998Z");
  for (const stepMs of [1, 1, 1_000, 60_000, 1_800_000, 43_200_000, -86_400_000]) {
    timeMs += stepMs;
    expect(format(timeMs)).toBe(create().format(timeMs));
  }
});
