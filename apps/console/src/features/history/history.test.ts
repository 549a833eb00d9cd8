import type { HistoryStep } from "@vitrine/api";
import { expect, test } from "vitest";
import { isPointInTime } from "../../live/point-in-time.ts";
import { atParameterOf, stopIndex, describeStep, stopsOf } from "./stops.ts";

const text = "Topic a was created: 1 partition, replication factor 1";
const created = {
  text,
  e: { type: "admin", action: "topic-created", topic: "a", topic_id: "x", partitions: 1, rf: 1 },
} as const;
const data: readonly HistoryStep[] = [10, 14, 20].map((at) => ({
  at,
  ts: at * 60_000,
  changes: 3,
  events: [created],
}));
const steps = stopsOf({ data, quorum_losses: [] }, 0);
const pointAt = (offset: number) => ({ at: String(offset), offset, ts: offset * 60_000, error: null });

test("every point in time maps to a stop, and the live view follows the last stop", () => {
  expect([9, 10, 13, 14, 25].map((offset) => stopIndex(steps, pointAt(offset)))).toEqual([-1, 0, 0, 1, 2]);
  expect(stopIndex(steps, null)).toBe(3);
  expect([-1, 0, 1, 2, 3].map((index) => atParameterOf(steps, index))).toEqual(["10", "10", "14", "20", "now"]);
  expect(describeStep(data[0]!)).toBe(`${text}, and 2 more changes`);
});

test("a loss of the quorum is a stop between two changes; an ordinary election is not", () => {
  const losses = [
    { at: 10, from: 610_000, to: 610_200 },
    { at: 14, from: 900_000, to: 930_000 },
    { at: 20, from: 1_300_000, to: null },
  ];
  const stops = stopsOf({ data, quorum_losses: losses }, 1_400_000);
  expect(stops.map(({ parameter }) => parameter)).toEqual([
    "10",
    "14",
    "1970-01-01T00:15:01.000Z",
    "20",
    "1970-01-01T00:21:41.000Z",
  ]);
  expect(stops[2]!.text).toBe("The controller quorum was lost for 30 s");
  expect([stopIndex(stops, pointAt(14)), stopIndex(stops, { ...pointAt(14), ts: 901_000 })]).toEqual([1, 2]);
});

test.each([
  ["1042", true],
  ["2026-11-20T09:30:00.000Z", true],
  ["-10m", true],
  ["e:12@3~ab.4|1763631000000|broker|2", false],
  ["now", false],
  [undefined, false],
])("?at=%s is a point in time: %s", (at, is) => expect(isPointInTime(at)).toBe(is));
