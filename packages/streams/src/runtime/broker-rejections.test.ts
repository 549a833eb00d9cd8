import { expect, test } from "vitest";
import { BrokerRejections } from "./broker-rejections.ts";

const NOW_MS = 5_000;
const recordOf = (timestampMs: number, value = "") => ({ key: "k", value, timestampMs, headers: [] });

test.each([
  [9_000, "The timestamp should be within [-9223372036854770807, 6000]", 6_000, 6_001],
  [1_000, "The timestamp should be within [4000, -9223372036854770809]", 4_000, 3_999],
  [9_000, "timestamp 9000 is later than 6000, the latest", 6_000, 6_001],
  [1_000, "timestamp 1000 is earlier than 4000, the earliest", 4_000, 3_999],
  [9_000, "invalid timestamp", 8_000, 9_000],
  [1_000, "invalid timestamp", 1_001, 1_000],
])("SU19: the limit for timestamps follows from %i and '%s'", (timestampMs, message, acceptedMs, rejectedMs) => {
  const rejections = new BrokerRejections();
  rejections.add(recordOf(timestampMs), 1, { error: "INVALID_TIMESTAMP", message }, NOW_MS);
  expect(rejections.reasonFor(recordOf(acceptedMs), 1, NOW_MS)).toBeNull();
  expect(rejections.reasonFor(recordOf(rejectedMs), 1, NOW_MS)).toContain("message.timestamp.");
});

test("SU19: a missing key sets no time limit, even if another record of its batch has an invalid timestamp", () => {
  const rejections = new BrokerRejections();
  const message = "Compacted topic cannot accept message without key";
  rejections.add({ ...recordOf(1), key: null }, 1, { error: "INVALID_TIMESTAMP", message }, NOW_MS);
  expect(rejections.reasonFor(recordOf(0), 1, NOW_MS)).toBeNull();
  expect(rejections.reasonFor({ ...recordOf(NOW_MS), key: null }, 1, NOW_MS)).toContain("need a key");
});

test("SU19: other rejections apply to equal records, and end the retries if none is equal", () => {
  const rejections = new BrokerRejections();
  const reject = (value: string) =>
    rejections.add(recordOf(0, value), 1, { error: "INVALID_RECORD", message: "no schema" }, NOW_MS);
  expect(reject("a")).toBe(true);
  const reasons = ["a", "b"].map((value) => rejections.reasonFor(recordOf(0, value), 1, NOW_MS));
  expect(reasons).toEqual(["INVALID_RECORD: no schema", null]);
  expect(Array.from({ length: 30 }, (_, index) => reject(`${index}`))).toContain(false);
});
