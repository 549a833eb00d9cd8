import { expect, test } from "vitest";
import type { TraceStage } from "../../rest/trace-record.ts";
import { barShare, inOrder, describeStage } from "./trace-stages.ts";

test("stages are sorted by time, and a delivery names its group if that is unambiguous", () => {
  const stages: TraceStage[] = [
    { stage: "received", ms: 0 },
    { stage: "readable", ms: 2 },
    { stage: "answered", ms: 2 },
    { stage: "stored", ms: 1, broker: 2 },
    { stage: "delivered", ms: 3, client_id: "a", remote: "h:1" },
    { stage: "delivered", ms: 4, client_id: "b", remote: "h:2" },
    { stage: "committed", ms: 9, client_id: "a", group: "billing" },
    { stage: "committed", ms: 10, client_id: "b", group: "x" },
    { stage: "committed", ms: 11, client_id: "b", group: "y" },
  ];
  const labels = inOrder(stages.toReversed()).map((stage) => describeStage(stage, stages, 1));
  expect(labels.slice(1, 4)).toEqual([
    "Written to disk on broker 2",
    "High watermark advanced",
    "Acknowledged to the producer",
  ]);
  expect(labels.slice(4, 7)).toEqual([
    "Delivered to a in group billing",
    "Delivered to b (h:2)",
    "Committed by group billing",
  ]);
});

test("stages of milliseconds and of seconds have visibly different bars", () => {
  expect([0, 2, 29, 624, 3_640].map((ms) => Math.round(barShare(ms, 3_640) * 100))).toEqual([0, 13, 41, 79, 100]);
  expect(barShare(0, 0)).toBe(0);
});

test("the gateway's fetch is not presented as one client's", () => {
  const stage = { stage: "delivered", ms: 3, client_id: "vitrine-http", remote: "h:1" } as const;
  expect(describeStage(stage, [stage], 1)).toBe("Fetched for HTTP readers or the console");
});
