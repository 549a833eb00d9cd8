import { groupPartitionColumns, maskOf, partitionColumns } from "@vitrine/api";
import type { Failover, PartitionFields, Row } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { offsetFraction } from "../../replicas/offset-window.ts";
import { groupMark } from "./group-marks.ts";
import { RowTween } from "./row-tween.ts";
import { mapRowOf } from "./row-positions.ts";
import { describeFailover } from "./failover-text.ts";
import { visibleRows, mapColumns } from "./map-columns.ts";
import { linesOf, placeHeadings } from "./map-lines.ts";
import { countReplicas, describeReplicas } from "./replica-counts.ts";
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
    in_offsets: 0,
    in_bytes: 0,
    replicas,
    elr: 0,
    partition_epoch: 0,
    min_isr: 2,
    adding: 0,
    positions_epoch: fields.epoch ?? 4,
    topic: "orders",
    ...fields,
  });
}

const noneOffline: ReadonlySet<number> = new Set();

test("an offline broker has no crown, although the metadata still names it as the leader", () => {
  const crownOf = (offline: number) =>
    mapRowOf(partitionRow({}), [1, 2, 3], new Set([offline]), emptyWindow).positions.leader;
  expect([crownOf(3), crownOf(2)]).toEqual([1, -1]);
});

test("only a replica that is offline or out of sync is said to be behind", () => {
  const lagsOf = (...offline: number[]) => mapRowOf(partitionRow({}), [1, 2, 3], new Set(offline), emptyWindow).lags;
  expect([lagsOf(), lagsOf(3)]).toEqual([
    [60, 0, 0],
    [60, 0, 10],
  ]);
});

test("the headline counts the replicas that are not in sync, and the partitions without a leader", () => {
  const [whole, lagging] = [partitionRow({ isr: 0b111, leader: 3 }), partitionRow({})];
  const headline = (rows: Row[], ...offline: number[]) =>
    Object.values(describeReplicas(countReplicas(rows, new Set(offline)))).join(": ");
  expect(headline([whole, whole])).toBe("good: All 6 replicas are in sync");
  expect(headline([whole, lagging])).toBe("warn: 1 of 6 replicas is out of sync");
  expect(headline([whole, lagging], 1)).toBe("warn: 2 of 6 replicas are offline");
  expect(headline([whole, lagging], 2)).toBe(
    "bad: 1 partition has no leader, 2 of 6 replicas are offline, 1 out of sync",
  );
});

test("a lag bar is empty without lag, and full at the group's largest lag", () => {
  const view = { version: 0, rows: new Map<string, { row: Row }>() };
  const sharesOf = (...lags: (number | null)[]) => {
    view.version++;
    lags.forEach((lag, p) =>
      view.rows.set(`t/${p}`, { row: groupPartitionColumns.patch([], { lag, verdict: "behind" }) }),
    );
    return lags.map((_lag, p) => groupMark(view, `t/${p}`)?.share);
  };
  expect(sharesOf(0, 50, 200, null)).toEqual([0, 0.25, 1, 0]);
  expect(sharesOf(0, 0, 0, 0)).toEqual([0, 0, 0, 0]);
  expect(groupMark(view, "other/0")).toBeNull();
});

describe("the layout", () => {
  test("columns fill any width, and group columns appear if they fit", () => {
    for (const width of [320, 390, 600, 1050, 1500]) {
      for (const brokers of [1, 3, 5]) {
        const columns = mapColumns({ width, brokers, groups: 9 });
        const spans = [columns.name, columns.producers, ...columns.brokers, ...columns.groups].filter(
          (span) => span !== null,
        );
        expect(columns.width).toBeLessThanOrEqual(width);
        expect(columns.width).toBeGreaterThan(width - brokers);
        spans.reduce((x, span) => (expect(span.x).toBe(x), x + span.width), 0);
      }
    }
    expect(mapColumns({ width: 390, brokers: 3, groups: 2 })).toMatchObject({
      producers: null,
      groups: [],
    });
    expect(mapColumns({ width: 1050, brokers: 3, groups: 2 }).groups).toHaveLength(2);
  });

  test("only fully or partly visible rows are drawn", () => {
    const viewport = { height: 600, rows: 5_000 };
    expect(visibleRows({ ...viewport, scrollTop: 0 })).toEqual({ first: 0, end: 25 });
    expect(visibleRows({ ...viewport, scrollTop: 2_405 })).toEqual({ first: 100, end: 126 });
    expect(visibleRows({ ...viewport, scrollTop: 119_410 })).toEqual({ first: 4_975, end: 5_000 });
    expect(visibleRows({ ...viewport, scrollTop: 2_405, rows: 3 })).toEqual({ first: 3, end: 3 });
  });

  test("a topic's heading stays at the top while its partitions scroll, until the next one pushes it out", () => {
    const lines = linesOf(["b/0", "b/1", "a/0"]);
    expect(lines.map(({ topic, key }) => key ?? topic)).toEqual(["b", "b/0", "b/1", "a", "a/0"]);
    const placed = (first: number, top: number) => placeHeadings(lines.slice(first), top).flatMap(Object.values);
    expect(placed(0, 0)).toEqual(["b", 0, "a", 72]);
    expect(placed(1, -5)).toEqual(["b", 0, "a", 43]);
    expect(placed(2, -5)).toEqual(["b", -5, "a", 19]);
    expect(placed(3, -5)).toEqual(["a", 0]);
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
        expect(offsetFraction(long, window)).toBeGreaterThan(offsetFraction(short, window));
        expect([window.from <= short, long < window.to]).toEqual([true, true]);
        expect(windows.get("b")).toEqual(emptyWindow);
      }
    }
  });

  test("a replica is drawn in its broker's column, regardless of replica order", () => {
    const { positions, states } = mapRowOf(partitionRow({}), [1, 2, 3, 4], new Set([3]), emptyWindow);
    expect(positions).toMatchObject({ ends: [40, 100, 90, -1], durable: [40, 95, 90, -1], leader: 1 });
    expect(states).toEqual(["catching-up", "leader", "offline", null]);
    expect(
      mapRowOf(partitionRow({ leader: -1, leo: [-1, -1, -1] }), [1, 2, 3], noneOffline, emptyWindow).positions,
    ).toMatchObject({
      leader: -1,
      ends: [-1, -1, -1],
    });
  });
});

describe("between two frames", () => {
  const before = mapRowOf(partitionRow({ leo: [100, 90, 40] }), [1, 2, 3], noneOffline, emptyWindow).positions;
  const after = mapRowOf(
    partitionRow({ leo: [120, 90, 80], leader: 3 }),
    [1, 2, 3],
    noneOffline,
    emptyWindow,
  ).positions;

  test("positions are interpolated from the displayed values to the new ones", () => {
    const tween = new RowTween(before);
    tween.moveTo(after, 1_000);
    expect(tween.at(1_000)).toEqual(before);
    expect(tween.at(1_125).ends).toEqual([60, 110, 90]);
    const leader = tween.at(1_125).leader;
    expect(leader).toBeGreaterThan(1);
    expect(leader).toBeLessThan(2);
    expect(tween.at(1_400)).toEqual(after);
    expect([tween.isMoving(1_250), tween.isMoving(1_400)]).toEqual([true, false]);
    tween.moveTo(before, 1_500);
    tween.moveTo(after, 1_625);
    expect(tween.at(1_625).ends).toEqual([60, 110, 90]);
  });

  test("previously unknown positions and jumps are not animated", () => {
    const tween = new RowTween({ ...before, ends: [-1, 100, 90], leader: -1 });
    tween.moveTo(after, 0);
    expect(tween.at(1)).toMatchObject({ ends: [80, expect.closeTo(100, 0), 90], leader: 2 });
    tween.jumpTo(before);
    expect(tween.at(2)).toEqual(before);
  });
});

test("a failover's summary states only what the server measured", () => {
  const leaders = (moved: number, notMoved = 0, tookMs: number | null = null) => ({
    moved,
    not_moved: notMoved,
    took_ms: tookMs,
  });
  const text = (change: Partial<Failover>, scope: "user" | "all" = "user") =>
    describeFailover(
      {
        broker: 2,
        state: "down",
        since: 0,
        ended: false,
        loss_topics: 0,
        user: leaders(0),
        all: leaders(0),
        ...change,
      },
      scope,
    );
  expect(text({ user: leaders(2, 0, 140) })).toBe("Broker 2 went down: 2 leaders moved in about 140 ms");
  expect(text({ all: leaders(19, 0, 1_120) }, "all")).toBe("Broker 2 went down: 19 leaders moved in about 1.1 s");
  expect(text({ user: leaders(1, 1) })).toBe("Broker 2 went down: 1 leader moved, 1 partition without a new leader");
  expect(text({ user: leaders(0, 2), ended: true })).toBe("Broker 2 went down: 2 partitions waited for its return");
  expect(text({ all: leaders(17) })).toBe("Broker 2 went down: it led only internal partitions");
  expect(text({ state: "stopped" })).toBe("Broker 2 stopped: it led no partitions");
});
