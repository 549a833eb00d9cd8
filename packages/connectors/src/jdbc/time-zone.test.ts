import { expect, test } from "vitest";
import { epochUsOf, timeZoneProblem, zoneOffsetUs } from "./time-zone.ts";

test.each([
  ["2024-01-01 12:00", "Europe/London", "2024-01-01T12:00Z"],
  ["2024-01-01 12:00", "America/St_Johns", "2024-01-01T15:30Z"],
  ["1900-01-01 12:00", "Europe/Paris", "1900-01-01T11:50:39Z"],
  ["2024-01-01 12:00+05", "Europe/Paris", "2024-01-01T07:00Z"],
  // Before, in and after the hour that is skipped, and the one that is repeated.
  ["2024-03-31 01:59", "Europe/Paris", "2024-03-31T00:59Z"],
  ["2024-03-31 02:30", "Europe/Paris", "2024-03-31T01:30Z"],
  ["2024-03-31 03:00", "Europe/Paris", "2024-03-31T01:00Z"],
  ["2024-10-27 01:59", "Europe/Paris", "2024-10-26T23:59Z"],
  ["2024-10-27 02:30", "Europe/Paris", "2024-10-27T00:30Z"],
  ["2024-10-27 03:00", "Europe/Paris", "2024-10-27T02:00Z"],
  [99_999_999_999n, "Europe/Paris", "5138-11-16T09:46:39Z"],
  [100_000_000_000n, "Europe/Paris", "1973-03-03T09:46:40Z"],
])("%s in %s is %s", (value, zone, instant) => {
  expect(epochUsOf(value, zone)).toBe(BigInt(Date.parse(instant)) * 1000n);
});

test.each(["infinity", 2_460_000.5, Buffer.from("2024-01-01")])("%o is rejected with its value", (value) => {
  expect(() => epochUsOf(value, "UTC")).toThrow(String(value));
});

test("a zone has an offset beyond the range of Date", () => {
  expect(zoneOffsetUs(9n * 10n ** 18n, "Asia/Tokyo")).toBe(9n * 3_600_000_000n);
});

test("only a known zone is valid", () => {
  expect(["Asia/Tokyo", "Asia/Kyoto"].map(timeZoneProblem)).toEqual([null, expect.any(String)]);
});
