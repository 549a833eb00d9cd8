import { expect, test } from "vitest";
import { epochNanosOf } from "./time-text.ts";

test.each([
  ["1970-01-02", 86_400_000_000_000n],
  ["1970-01-01 01:00:00.000000001+01", 1n],
  ["1969-12-31T23:59:59,5Z", -500_000_000n],
  ["Thu, 1 Jan 1970 00:00:01 GMT", 1_000_000_000n],
  ["0044-03-15T00:00Z", BigInt(Date.parse("0044-03-15T00:00Z")) * 1_000_000n],
  ["+10000-01-01T00:00:00Z", 253_402_300_800_000_000_000n],
  ["2026-02-30", null],
  ["2026-13-01", null],
  ["2026-01-01T24:00", null],
  ["+999999-01-01", null],
  ["1 Foo 2026 00:00 GMT", null],
])("the time %s", (text, nanos) => {
  expect(epochNanosOf(text)).toBe(nanos);
});
