import { expect, test } from "vitest";
import { parseDateMs } from "./parse-date.ts";

test.each([
  ["2024-02-29", Date.UTC(2024, 1, 29)],
  ["2024-03-01T00:30:00+01:00", Date.UTC(2024, 1, 29, 23, 30)],
  ["Thu, 29 Feb 2024 12:00:00 GMT", Date.UTC(2024, 1, 29, 12)],
  ["2023-02-29", Number.NaN],
  ["2024-02-30T10:00:00Z", Number.NaN],
  ["2024-04-31 10:00", Number.NaN],
  ["2024-13-01", Number.NaN],
])("%s is %d", (text, ms) => expect(parseDateMs(text)).toBe(ms));
