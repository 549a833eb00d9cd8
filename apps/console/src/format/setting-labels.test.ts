import { expect, test } from "vitest";
import { leadingSetting, settingFault, settingValue } from "./setting-labels.ts";

const topic = { rf: 3, cleanup: "delete" };

test.each([
  ["retention.ms", "604800000", "Records are deleted 7 d after they were written."],
  ["retention.ms", "-1", "Records are never deleted for their age."],
  ["retention.bytes", "1000000000", "Each partition keeps its newest 1.0 GB; older records are deleted."],
  [
    "min.insync.replicas",
    "2",
    "acks=all is answered when 2 of 3 replicas have the record, and refused while fewer are in sync.",
  ],
  ["min.insync.replicas", "4", "More than the 3 replicas there are: acks=all is always refused."],
  ["compression.type", "zstd", "Records are kept as zstd, whatever producers send."],
])("%s %s: %s", (name, value, words) => expect(leadingSetting(name)!.words(value, topic)).toBe(words));

test("retention says that it does not count where a topic is only compacted", () =>
  expect(leadingSetting("retention.ms")!.words("1", { rf: 1, cleanup: "compact" })).toContain("Counts only"));

test("durations and sizes are taken with their unit, numbers and words as they are", () => {
  expect(settingValue("retention.ms", " 7d ")).toBe("604800000");
  expect(settingValue("max.message.bytes", "2MB")).toBe("2000000");
  expect(settingValue("retention.ms", "60000")).toBe("60000");
  expect(settingValue("cleanup.policy", "compact")).toBe("compact");
  expect(settingFault("retention.ms", "7 moons")).toContain("duration");
  expect(settingFault("compression.type", "lz4")).toBeNull();
});
