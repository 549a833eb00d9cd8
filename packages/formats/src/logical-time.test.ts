import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LOGICAL_TIMES } from "./logical-time.ts";

test.each<[string, bigint, string]>([
  ["Date", 19_797n, "2024-03-15"],
  ["Date", -719_163n, "0000-12-31"],
  ["Date", -735_160n, "-0043-03-15"],
  ["Date", 2_145_042_905n, "+5874897-12-31"],
  ["Date", 2n ** 31n - 1n, "infinity"],
  ["Time", 500n, "00:00:00.5"],
  ["MicroTime", 86_400_000_000n, "24:00:00"],
  ["MicroTime", -3_020_399_000_001n, "-838:59:59.000001"],
  ["NanoTime", 1n, "00:00:00.000000001"],
  ["Timestamp", -9_223_372_036_832_400n, "-infinity"],
  ["MicroTimestamp", -1n, "1969-12-31T23:59:59.999999"],
  ["MicroTimestamp", 253_402_300_800_000_001n, "+10000-01-01T00:00:00.000001"],
  ["MicroTimestamp", 9_223_372_036_825_200n, "2262-04-11T23:47:16.8252"],
  ["MicroTimestamp", 9_223_372_036_825_200_000n, "infinity"],
  ["NanoTimestamp", 1_709_287_200_000_000_000n, "2024-03-01T10:00:00"],
])("the %s %d is %s", (name, count, text) => {
  const { textOf, countOf } = LOGICAL_TIMES.get(name)!;
  expect([textOf(count), countOf(text)]).toEqual([text, count]);
});

test.each([
  ["Date", "2023-02-29"],
  ["Date", "19797"],
  ["Time", "10:00:00.0001"],
  ["Timestamp", "2024-03-01T24:00:00"],
  ["Timestamp", "2024-03-01T10:00:00+02:00"],
  ["MicroTimestamp", "2024-03-01"],
])("the %s %s has no count", (name, text) => {
  expect(LOGICAL_TIMES.get(name)!.countOf(text)).toBeNull();
});

test.each([...LOGICAL_TIMES.keys()])("the text of a %s gives its count again", async (name) => {
  const { textOf, countOf } = LOGICAL_TIMES.get(name)!;
  const limit = name === "Date" || name === "Time" ? 2n ** 29n : 2n ** 62n;
  const counts = fc.oneof(fc.bigInt(-limit, limit), fc.bigInt(-limit / 4_096n, limit / 4_096n));
  const property = fc.property(counts, (count) => {
    expect(countOf(textOf(count))).toBe(count);
    if (Number.isSafeInteger(Number(count))) expect(textOf(Number(count))).toBe(textOf(count));
  });
  await fc.assert(property, { seed: 133, numRuns: 1_000 });
});
