import { expect, test } from "vitest";
import { commonSetting, settingError, settingValue } from "./setting-labels.ts";

const topic = { rf: 3, cleanup: "delete" };

test.each([
  ["retention.ms", "604800000", "Records are deleted 7 d after their timestamp."],
  ["retention.ms", "-1", "Records are retained without a time limit."],
  ["retention.bytes", "1000000000", "Each partition retains its newest 1.0 GB; older records are deleted."],
  ["min.insync.replicas", "2", "Writes with acks=all are rejected unless at least 2 of 3 replicas are in sync."],
  [
    "min.insync.replicas",
    "4",
    "The broker caps this at the replication factor of 3. Writes with acks=all are rejected unless at least 3 of 3 replicas are in sync.",
  ],
  ["compression.type", "zstd", "Records are stored with zstd, regardless of the producer's codec."],
])("%s %s: %s", (name, value, description) => expect(commonSetting(name)!.describe(value, topic)).toBe(description));

test("retention is described as inapplicable to a compact-only topic", () =>
  expect(commonSetting("retention.ms")!.describe("1", { rf: 1, cleanup: "compact" })).toContain("Applies only"));

test("durations and sizes are converted from their units, and other values are unchanged", () => {
  expect(settingValue("retention.ms", " 7d ")).toBe("604800000");
  expect(settingValue("max.message.bytes", "2MB")).toBe("2000000");
  expect(settingValue("retention.ms", "60000")).toBe("60000");
  expect(settingValue("cleanup.policy", "compact")).toBe("compact");
  expect(settingError("retention.ms", "7 moons")).toContain("duration");
  expect(settingError("compression.type", "lz4")).toBeNull();
});
