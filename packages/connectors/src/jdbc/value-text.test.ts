import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isSameNumber, parseTimeUs, parseTimestamp, shortestFloat32, timestampText } from "./value-text.ts";

const microsecondsOf = (iso: string) => BigInt(Date.parse(iso)) * 1000n;

test("a timestamp is written and read as Date does", async () => {
  const dates = fc.date({ min: new Date("0001-01-01"), max: new Date("9999-12-31"), noInvalidDate: true });
  await fc.assert(
    fc.asyncProperty(dates, async (date) => {
      const microseconds = microsecondsOf(date.toISOString()) + 7n;
      const text = date.toISOString().replace("T", " ").replace("Z", "007");
      expect(timestampText(microseconds * 1000n)).toBe(text);
      expect(parseTimestamp(text)).toEqual({ microseconds, hasOffset: false });
    }),
  );
});

test.each([
  ["0001-12-31 00:00:00.000000 BC", microsecondsOf("0000-12-31")],
  ["0044-03-15 12:00:00.000000 BC", microsecondsOf("-000043-03-15T12:00Z")],
  // PostgreSQL's last timestamp, which it counts from the year 2000.
  ["294276-12-31 23:59:59.999999", microsecondsOf("2000-01-01") + 9_223_371_331_199_999_999n],
])("%s is written and read", (text, microseconds) => {
  expect(timestampText(microseconds * 1000n)).toBe(text);
  expect(parseTimestamp(text)).toEqual({ microseconds, hasOffset: false });
});

test.each(["10:00Z", "12:00:00+02", "15:45 +05:45", "06:30:00.0-0330"])("%s is ten o'clock in UTC", (time) => {
  const microseconds = microsecondsOf("2024-03-15T10:00Z");
  expect(parseTimestamp(`2024-03-15T${time}`)).toEqual({ microseconds, hasOffset: true });
});

test.each(["25:00", "10:60", "10:00+24", "10:00+01:60"])("a timestamp at %s is out of range", (time) => {
  expect(parseTimestamp(`2024-03-15 ${time}`)).toBeNull();
});

test.each(["infinity", "2023-02-29", "2024-13-01", "2024-03-15 1:00", "on 2024-03-15", "2024-03-15 AD"])(
  "%s is not a timestamp",
  (text) => expect(parseTimestamp(text)).toBeNull(),
);

test.each([
  ["01:02", 3_720_000_000n],
  ["00:00:01.5", 1_500_000n],
  ["00:00:00.000001000", 1n],
  ["00:00:00.0000001", null],
  ["100:00", null],
  ["23:59:59", 86_399_000_000n],
  ["24:00:00", 86_400_000_000n],
  ["24:00:00.000001", null],
  ["25:99", null],
  ["00:60", null],
  ["00:00:60", null],
])("the time %s has %s microseconds", (text, microseconds) => expect(parseTimeUs(text)).toBe(microseconds));

test("numbers are the same if they have the same sign, digits and exponent", () => {
  const texts = ["1.50", "15e-1", "-1.5", "15", "1.6", "Infinity"];
  expect(texts.filter((text) => isSameNumber("1.5", text))).toEqual(["1.50", "15e-1"]);
  expect(isSameNumber("Infinity", "1.5")).toBe(false);
});

test.each([0.1, -1.2345678, 3.4028235e38, 1e-45, -0, Infinity, NaN])("the float %d has its shortest form", (value) => {
  expect(shortestFloat32(Math.fround(value))).toBe(value);
});
