import type { HistoryStep } from "@vitrine/api";
import { expect, test } from "vitest";
import { marksOf, withGaps } from "./history-samples.ts";

const text = "Topic a was created: 1 partition, replication factor 1";
const created = {
  text,
  e: { type: "admin", action: "topic-created", topic: "a", topic_id: "x", partitions: 1, rf: 1 },
} as const;
const steps: readonly HistoryStep[] = [10, 14, 20].map((at) => ({
  at,
  ts: at * 60_000,
  changes: 3,
  events: [created],
}));

test("a missing minute is a gap, and the line ends at the last sample if that is recent", () => {
  const minute = 60_000;
  const history = { step_ms: minute, data: [1, 2, 5].map((at) => ({ ts: at * minute, in_msgs: at })) };
  const values = (nowMs: number) =>
    withGaps(history, ["in_msgs"], { fromMs: 0, nowMs }).map((sample) => sample.in_msgs);
  expect(values(6.5 * minute)).toEqual([null, 1, 2, null, null, 5]);
  expect(values(9 * minute)).toEqual([null, 1, 2, null, null, 5, null, null, null, null]);
});

test("a chart marks the events in its time range, filtered by topic", () => {
  expect(marksOf(steps, 12 * 60_000, null).map(({ at }) => at)).toEqual([14, 20]);
  expect(marksOf(steps, 0, "a").length).toBe(3);
  expect(marksOf(steps, 0, "b")).toEqual([]);
});
