import { maskOf, newClusterView, partitionColumns } from "@vitrine/api";
import type { LeaderEpochs, LeaderEvent, LiveEvent, PartitionFields, Row, ViewEvent } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { laneX } from "../../lanes/lane-window.ts";
import { LaneGlide } from "./lane-glide.ts";
import { laneOf } from "./lane-positions.ts";
import { describeDeparture, lastDeparture } from "./leader-moves.ts";
import { lostRecords, startOfEpoch } from "./lost-records.ts";
import { laneHeight, lanesInSight, mapColumns } from "./map-columns.ts";
import { ReadableEnds } from "./readable-ends.ts";
import { emptyWindow, topicWindows } from "./topic-windows.ts";

function partitionRow(fields: Partial<PartitionFields>): Row {
  const replicas = fields.replicas ?? [2, 3, 1];
  return partitionColumns.row({
    p: 0,
    leader: 2,
    epoch: 4,
    log_start: 0,
    hw: 90,
    lso: 90,
    isr: maskOf([2, 3], replicas),
    leo: [100, 90, 40],
    durable: [95, 90, 40],
    size: 0,
    in_msgs: 0,
    in_bytes: 0,
    replicas,
    elr: 0,
    partition_epoch: 0,
    min_isr: 2,
    positions_epoch: fields.epoch ?? 4,
    topic: "orders",
    ...fields,
  });
}

const nobody: ReadonlySet<number> = new Set();

describe("the layout", () => {
  test("columns fill any width, and group columns appear if they fit", () => {
    for (const width of [320, 390, 600, 1050, 1500]) {
      for (const brokers of [1, 3, 5]) {
        const columns = mapColumns({ width, brokers, groups: 9, hasTopics: true });
        const spans = [columns.name, columns.producers, ...columns.brokers, ...columns.groups].filter(
          (span) => span !== null,
        );
        expect(columns.width).toBeLessThanOrEqual(width);
        expect(columns.width).toBeGreaterThan(width - brokers);
        spans.reduce((x, span) => (expect(span.x).toBe(x), x + span.width), 0);
      }
    }
    expect(mapColumns({ width: 390, brokers: 3, groups: 2, hasTopics: true })).toMatchObject({
      producers: null,
      groups: [],
    });
    expect(mapColumns({ width: 1050, brokers: 3, groups: 2, hasTopics: false }).groups).toHaveLength(2);
  });

  test("rows shrink to fit, down to a minimum height", () => {
    expect([10, 30, 45, 5_000].map((lanes) => laneHeight(lanes, 600))).toEqual([26, 18, 13, 13]);
  });

  test("only fully or partly visible rows are drawn", () => {
    const sight = { height: 600, laneHeight: 13, lanes: 5_000 };
    expect(lanesInSight({ ...sight, scrollTop: 0 })).toEqual({ first: 0, end: 47 });
    expect(lanesInSight({ ...sight, scrollTop: 1_305 })).toEqual({ first: 100, end: 147 });
    expect(lanesInSight({ ...sight, scrollTop: 64_400 })).toEqual({ first: 4_953, end: 5_000 });
    expect(lanesInSight({ ...sight, scrollTop: 1_305, lanes: 3 })).toEqual({ first: 3, end: 3 });
  });

  test("of two partitions of a topic, the longer log has the longer bar", () => {
    const ends = [0, 1, 39, 40, 999, 1_675, 2_267, 1_000_000, 1_000_030];
    const rowAt = (end: number) => ({ row: partitionRow({ hw: end, leo: [end, end, -1] }) });
    for (const short of ends) {
      for (const long of ends.filter((end) => end > short)) {
        const rows = new Map([
          ["a/0", rowAt(short)],
          ["a/1", rowAt(long)],
          ["b/0", rowAt(7)],
        ]);
        const windows = topicWindows(rows, (key) => key.slice(0, 1));
        const window = windows.get("a")!;
        expect(laneX(long, window)).toBeGreaterThan(laneX(short, window));
        expect([window.from <= short, long < window.to]).toEqual([true, true]);
        expect(windows.get("b")).toEqual(emptyWindow);
      }
    }
  });

  test("a replica is drawn in its broker's column, regardless of replica order", () => {
    const { positions, states } = laneOf(partitionRow({}), [1, 2, 3, 4], new Set([3]), emptyWindow);
    expect(positions).toMatchObject({ ends: [40, 100, 90, -1], durable: [40, 95, 90, -1], crown: 1 });
    expect(states).toEqual(["catching-up", "leader", "offline", null]);
    expect(
      laneOf(partitionRow({ leader: -1, leo: [-1, -1, -1] }), [1, 2, 3], nobody, emptyWindow).positions,
    ).toMatchObject({
      crown: -1,
      ends: [-1, -1, -1],
    });
  });
});

describe("between two frames", () => {
  const before = laneOf(partitionRow({ leo: [100, 90, 40] }), [1, 2, 3], nobody, emptyWindow).positions;
  const after = laneOf(partitionRow({ leo: [120, 90, 80], leader: 3 }), [1, 2, 3], nobody, emptyWindow).positions;

  test("positions are interpolated from the displayed values to the new ones", () => {
    const glide = new LaneGlide(before);
    glide.moveTo(after, 1_000);
    expect(glide.at(1_000)).toEqual(before);
    expect(glide.at(1_125).ends).toEqual([60, 110, 90]);
    const crown = glide.at(1_125).crown;
    expect(crown).toBeGreaterThan(1);
    expect(crown).toBeLessThan(2);
    expect(glide.at(1_400)).toEqual(after);
    expect([glide.isMoving(1_250), glide.isMoving(1_400)]).toEqual([true, false]);
    glide.moveTo(before, 1_500);
    glide.moveTo(after, 1_625);
    expect(glide.at(1_625).ends).toEqual([60, 110, 90]);
  });

  test("previously unknown positions and jumps are not animated", () => {
    const glide = new LaneGlide({ ...before, ends: [-1, 100, 90], crown: -1 });
    glide.moveTo(after, 0);
    expect(glide.at(1)).toMatchObject({ ends: [80, expect.closeTo(100, 0), 90], crown: 2 });
    glide.jumpTo(before);
    expect(glide.at(2)).toEqual(before);
  });
});

const told = (ts: number, e: LiveEvent): ViewEvent => ({ seq: 0, ts, next: "", e });
const went = (ts: number, state: "down" | "online" | "stopping" | "stopped", since = ts) =>
  told(ts, { type: "process", node: 2, state, since, from: null, pid: null, reason: null });
const move = (p: number, leader = 3, from = 2): LeaderEvent => ({
  type: "leader",
  topic: "orders",
  p,
  leader,
  from,
  epoch: 5,
  partition_epoch: 9,
  isr: [3],
  replicas: [2, 3],
});

describe("when a broker goes offline", () => {
  test("the summary counts the moved leaders and the time until the last move", () => {
    const events = [
      told(500, move(7)),
      went(4_000, "down", 3_990),
      told(4_060, move(0)),
      told(4_130, move(1)),
      told(4_130, move(2, 1, 3)),
    ];
    const departure = lastDeparture(events)!;
    expect(describeDeparture(departure, null)).toBe("Broker 2 went down: 2 leaders moved in 140 ms");
    expect(describeDeparture(departure, 0)).toBe(
      "Broker 2 went down: 2 leaders moved in 140 ms, high watermarks held; acks=1 writes above them may be lost",
    );
    expect(describeDeparture(departure, 3)).toContain("at least 3 records lost");
    expect(lastDeparture([])).toBeNull();
  });

  test("a shutdown is timed from its start, and earlier failures are ignored", () => {
    const earlier = [went(1_000, "down"), told(1_010, move(5)), went(3_000, "online")];
    const events = [...earlier, went(9_000, "stopping"), told(9_040, move(0)), went(9_400, "stopped")];
    expect(describeDeparture(lastDeparture(events)!, null)).toBe("Broker 2 stopped: 1 leader moved in 40 ms");
  });

  test("the summary includes moves before the failure was reported, and leaderless partitions", () => {
    const events = [told(3_995, move(0)), told(3_995, move(1, -1)), went(4_000, "down")];
    expect(describeDeparture(lastDeparture(events)!, null)).toBe(
      "Broker 2 went down: 1 leader moved immediately, 1 partition without a leader",
    );
    expect(describeDeparture(lastDeparture([went(4_000, "down")])!, null)).toBe("Broker 2 went down: no leaders moved");
  });

  test("records between the new epoch's start offset and the old high watermark count as lost", () => {
    const epochs = (...starts: [epoch: number, start: number | null, end: number][]): LeaderEpochs => ({
      partition: 0,
      leader: 3,
      leader_epoch: 5,
      epochs: starts.map(([epoch, start_offset, end_offset]) => ({ epoch, start_offset, end_offset })),
    });
    expect(startOfEpoch(epochs([5, 100, 130], [4, 20, 100]), 5)).toBe(100);
    expect(startOfEpoch(epochs([4, 20, 100]), 5), "nothing was written since").toBe(100);
    expect(startOfEpoch(epochs([7, 140, 150]), 5), "too far back").toBeNull();
    const count = (readable: number | null, row: LeaderEpochs | undefined) =>
      lostRecords([move(0)], { readableBefore: () => readable, epochsOf: () => row });
    expect(count(100, epochs([5, 100, 130], [4, 20, 100]))).toBe(0);
    expect(count(112, epochs([5, 100, 130], [4, 20, 100]))).toBe(12);
    expect(count(0, undefined), "there was nothing to lose").toBe(0);
    expect(count(null, epochs([5, 100, 130]))).toBeNull();
    expect(count(5, { ...epochs(), epochs: null })).toBeNull();
  });

  test("high watermarks are tracked across leader epochs", () => {
    const view = newClusterView("topic:*")!;
    const ends = new ReadableEnds();
    const tell = (fields: Partial<PartitionFields>) => {
      view.version += 1;
      view.rows.set("orders/0", { row: partitionRow(fields), version: view.version });
      ends.note(view);
    };
    tell({ hw: 90 });
    tell({ hw: 96 });
    expect([ends.before("orders/0", 5), ends.before("orders/0", 4), ends.before("orders/1", 5)]).toEqual([
      96,
      null,
      null,
    ]);
    tell({ hw: 80, epoch: 5 });
    expect([ends.before("orders/0", 5), ends.before("orders/0", 6)]).toEqual([96, 96]);
  });
});
