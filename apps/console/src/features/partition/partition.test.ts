import { maskOf, partitionColumns } from "@vitrine/api";
import { expect, test } from "vitest";
import type { TraceStage } from "../../rest/trace-record.ts";
import { offsetGrid } from "./offset-cells.ts";
import { barShare, inOrder, describeStage } from "./trace-stages.ts";

function partition({
  leo,
  durable,
  hw,
  logStart = 0,
}: {
  leo: number[];
  durable: number[];
  hw: number;
  logStart?: number;
}) {
  const replicas = [1, 2, 3];
  const rest = {
    p: 0,
    leader: 1,
    epoch: 0,
    size: 0,
    in_msgs: 0,
    in_offsets: 0,
    in_bytes: 0,
    elr: 0,
    partition_epoch: 0,
    min_isr: 2,
  };
  return partitionColumns.row({
    ...rest,
    leo,
    durable,
    hw,
    replicas,
    lso: hw,
    log_start: logStart,
    isr: maskOf(replicas, replicas),
    adding: 0,
    positions_epoch: 0,
    topic: "t",
  });
}

test("each offset is on disk, in the log, absent or deleted", () => {
  const { from, highWatermark, replicas } = offsetGrid(
    partition({ leo: [6, 5, -1], durable: [4, 5, -1], hw: 4, logStart: 2 }),
  );
  expect([from, highWatermark]).toEqual([0, 0.1]);
  const shown = replicas.map(({ cells }) =>
    cells
      .slice(0, 7)
      .map((cell) => cell[0])
      .join(""),
  );
  expect(shown).toEqual(["ddddlln", "dddddnn", "nnnnnnn"]);
  expect(replicas[0]!.cells.slice(0, 3)).toEqual(["deleted", "deleted", "disk"]);
});

test("the window advances in steps of ten and always includes the next offset", () => {
  const at = (end: number) => offsetGrid(partition({ leo: [end, end, 3], durable: [end, end, 3], hw: end }));
  expect([39, 40, 49, 50].map((end) => at(end).from)).toEqual([0, 10, 10, 20]);
  expect(at(1_000).replicas[0]!.cells).toContain("none");
  expect(at(1_000).replicas[2]!.cells.every((cell) => cell === "none")).toBe(true);
});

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
