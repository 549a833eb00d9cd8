import type { QueueSettings } from "@vitrine/api";
import { expect, test } from "vitest";
import { partText, storedBytes } from "../../format/stored-part.ts";
import { parseDuration } from "../../format/quantities.ts";
import { parseDeadJobs } from "./parse-dead-jobs.ts";
import { type QueueSample, withSample } from "./queue-samples.ts";
import { readDraft, settingText } from "./settings-form.ts";

const current: QueueSettings = {
  lock_ms: 30_000,
  max_deliveries: 5,
  max_in_flight: 2_000,
  backoff_ms: 0,
  backoff_max_ms: 900_000,
  dead_letter_topic: "mail.dead",
  paused: false,
};

test("a duration is shown exactly", () => {
  for (const ms of [0, 1, 1_500, 90_000, 900_000, 3_600_001, 604_800_000])
    expect(parseDuration(settingText("backoff_ms", ms))).toBe(ms);
});

test("the form sends only changed settings, and an empty field is the default only for a new queue", () => {
  const draft = { lock_ms: "0.5 min", max_deliveries: " 3 ", backoff_ms: "", dead_letter_topic: "" };
  expect(readDraft(draft, null)).toEqual({ changes: { lock_ms: 30_000, max_deliveries: 3 }, errors: {} });
  expect(readDraft(draft, current)).toEqual({
    changes: { max_deliveries: 3, dead_letter_topic: null },
    errors: { backoff_ms: expect.any(String) },
  });
  const invalid = { lock_ms: "30", max_deliveries: "1e3", backoff_ms: "forever", max_in_flight: "-1" };
  expect(Object.keys(readDraft(invalid, current).errors)).toEqual(Object.keys(invalid));
});

const sampleAt = (ts: number): QueueSample => ({
  ts,
  waiting: 1,
  in_flight: 0,
  delayed: 0,
  dead: 0,
  lag: 1,
  oldest_seconds: 1,
});

test("the chart has a gap where nothing was measured, and drops old samples", () => {
  const samples = [0, 2_000, 2_000, 60_000].map(sampleAt).reduce(withSample, []);
  expect(samples.map(({ waiting }) => waiting)).toEqual([1, 1, null, 1]);
  expect(withSample(samples, sampleAt(3_600_000))).toEqual([sampleAt(3_600_000)]);
});

test("dead jobs keep their digits, and a JSON null differs from a missing value", () => {
  const jobs = [
    { key_b64: "f/////////8=", value: btoa('{"n":\r\n1.10}') },
    { key: "", value: btoa('a "b"') },
    { key_b64: "/w==", value: btoa("null") },
    { key: null, value: null, tombstone: true },
  ];
  const shown = parseDeadJobs(JSON.stringify({ jobs })).map(({ key, value }) => [
    key && partText(key, "long").text,
    value && partText(storedBytes(value, true), "auto").text,
  ]);
  expect(shown).toEqual([
    ["9223372036854775807", '{"n":\r\n1.10}'],
    ["", 'a "b"'],
    ["/w==", "null"],
    [null, null],
  ]);
});
