/** Lays out generated partitions, and compares the shapes with the logs that they were generated from. */
import type { PartitionLogs, ReplicaLog } from "@vitrine/api";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Anchor, LATEST } from "./anchor.ts";
import { anchorAfter, axisOf, COLUMN_PX, nextScale, positionOf } from "./axis.ts";
import { layOutPartition } from "./partition-layout.ts";
import { discardedText, storyOf } from "./partition-story.ts";

/** A replica's real log. Offsets for which `has` is false were removed by compaction. */
interface Log {
  readonly start: number;
  readonly end: number;
  readonly fork: number | null;
  readonly has: (offset: number) => boolean;
}

const offsetsOf = (from: number, to: number) => Array.from({ length: Math.max(0, to - from) }, (_, at) => from + at);

/** Describes a log as the server does: up to `limit` records at the anchor. */
function replicaOf(broker: number, log: Log, anchor: Anchor, limit: number): ReplicaLog {
  const clamp = (offset: number) => Math.max(log.start, Math.min(offset, log.end));
  let from = anchor.kind === "from" ? clamp(anchor.offset) : log.start;
  let to = anchor.kind === "until" ? clamp(anchor.offset) : log.end;
  const held = offsetsOf(from, to).filter(log.has);
  const listed = anchor.kind === "from" ? held.slice(0, limit) : held.slice(-limit);
  if (held.length > limit) [from, to] = anchor.kind === "from" ? [from, listed.at(-1)! + 1] : [listed[0]!, to];
  const batches = listed.map((offset) => ({
    ...({ compression: "none", producer_id: null, transaction: null, marker: null } as const),
    base_offset: offset,
    last_offset: offset,
    record_count: 1,
    size_bytes: 70,
    records: [{ offset, timestamp: 0, key: "k", key_bytes: 1, key_hash: 1, value_bytes: 1 }],
  }));
  const ends = { log_start: log.start, log_end: log.end, durable_end: log.end, diverges_at: log.fork };
  return { ...healthy(broker), ...ends, outline: { from, to, batches } };
}

function healthy(broker: number, rest: Partial<ReplicaLog> = {}): ReplicaLog {
  const ends = { log_start: 0, log_end: 10, durable_end: 10, diverges_at: null };
  const unread = { discarded: null, outline: null, writers: null };
  return { broker, in_sync: true, source: "replica", acts_as_leader: broker === 1, ...ends, ...unread, ...rest };
}

function partitionOf(replicas: ReplicaLog[], rest: Partial<PartitionLogs> = {}): PartitionLogs {
  const readers = { groups: [], groups_omitted: 0, readers: [], readers_omitted: 0 };
  const bounds = { log_start: 0, last_stable_offset: 10, high_watermark: 10 };
  return { partition: 0, leader: 1, leader_epoch: 0, replicas, ...readers, ...bounds, ...rest };
}

/** A leader, a follower that may be behind and compacted less, and a former leader that may have diverged. */
const partitions = fc
  .record({
    start: fc.constantFrom(0, 7, 9_000_000_000),
    length: fc.oneof(fc.nat(30), fc.nat(400)),
    behind: fc.oneof(fc.nat(3), fc.nat(400)),
    extra: fc.nat(60),
    kept: fc.constantFrom(1, 2, 9, 50),
    cleaned: fc.tuple(fc.nat(400), fc.nat(400)),
  })
  .map(({ start, length, behind, extra, kept, cleaned }) => {
    const [end, shared] = [start + length, start + Math.max(0, length - behind)];
    const compactedTo = (count: number) => (offset: number) => offset >= start + count || offset % kept === 0;
    const logs: Log[] = [
      { start, end, fork: null, has: compactedTo(cleaned[0]) },
      { start, end: shared, fork: null, has: compactedTo(cleaned[1]) },
      { start, end: shared + extra, fork: extra > 0 ? shared : null, has: () => true },
    ];
    return { logs, highWatermark: shared };
  });

const anchors = (start: number) =>
  fc.oneof(
    fc.constant(LATEST),
    fc.record({ kind: fc.constantFrom("from", "until"), offset: fc.nat(500).map((at) => Math.max(0, start + at - 9)) }),
  );

const pictures = partitions.chain(({ logs, highWatermark }) =>
  fc
    .tuple(anchors(logs[0]!.start), fc.integer({ min: 280, max: 1_600 }), fc.constantFrom(1, 1, 1, 20))
    .map(([anchor, widthPx, scale]) => {
      const replicas = logs.map((log, at) => replicaOf(at + 1, log, anchor, Math.floor(widthPx / COLUMN_PX)));
      const snapshot = partitionOf(replicas.toReversed(), { log_start: logs[0]!.start, high_watermark: highWatermark });
      const offsetsPerColumn = anchor.kind === "latest" ? scale : 1;
      return { logs, highWatermark, widthPx, ...layOutPartition(snapshot, { anchor, offsetsPerColumn, widthPx }) };
    }),
);

describe("generated partitions", () => {
  test("PV4: each offset is inside the track, and to the right of the one before it", async () => {
    await fc.assert(
      fc.property(pictures, ({ axis, widthPx }) => {
        const positions = offsetsOf(axis.log.from, axis.log.to + 1).map((offset) => positionOf(axis, offset));
        expect(positions.filter((x, at) => !(x >= 0 && x <= widthPx && x > (positions[at - 1] ?? -1)))).toEqual([]);
      }),
    );
  });

  test("PV9, PV10: a row covers exactly its own log, and marks what only that replica has", async () => {
    await fc.assert(
      fc.property(pictures, ({ logs, replicas, highWatermark }) => {
        for (const [at, { start, end, fork, has }] of logs.entries()) {
          const { cells, ranges } = replicas[at]!;
          const drawn = [...cells.map((cell) => ({ ...cell, isDiverged: cell.fate === "diverged" })), ...ranges]
            .toSorted((a, b) => a.from - b.from)
            .flatMap(({ from, to, isDiverged }) => offsetsOf(from, to).map((offset) => `${offset} ${isDiverged}`));
          expect(drawn.join()).toBe(
            offsetsOf(start, end)
              .map((offset) => `${offset} ${offset >= (fork ?? end)}`)
              .join(),
          );
          const wrong = cells.filter(
            ({ from, to, item, fate }) =>
              offsetsOf(from, to).some((offset) => has(offset) !== (item.kind === "record")) ||
              (fate === "committed") !== from < highWatermark,
          );
          expect(wrong).toEqual([]);
        }
      }),
    );
  });

  test("PV6: each record has a full column, and a gap that all replicas share at most three", async () => {
    await fc.assert(
      fc.property(pictures, ({ replicas }) => {
        const records = replicas.flatMap(({ cells }) => cells).filter(({ item }) => item.kind === "record");
        expect(records.filter(({ width }) => width !== COLUMN_PX)).toEqual([]);
      }),
    );
    const sparse = { start: 0, end: 300, fork: null, has: (offset: number) => offset % 100 === 99 };
    const logs = partitionOf([1, 2].map((broker) => replicaOf(broker, sparse, LATEST, 20)));
    const { replicas } = layOutPartition(logs, { anchor: LATEST, offsetsPerColumn: 1, widthPx: 600 });
    expect(replicas[0]!.cells.map(({ width }) => width / COLUMN_PX)).toEqual([3, 1, 3, 1, 3, 1]);
  });
});

describe("the axis", () => {
  const axisAt = (anchor: Anchor, to: number, widthPx = 700) =>
    axisOf({ log: { from: 5, to }, logEnd: to, gaps: [], anchor, offsetsPerColumn: 1, widthPx });

  test("PV5: most new records move no earlier one", () => {
    const moves = offsetsOf(100, 160).filter(
      (end) => positionOf(axisAt(LATEST, end), end - 1) !== positionOf(axisAt(LATEST, end + 1), end - 1),
    );
    expect(moves).toEqual([102, 108, 114, 120, 126, 132, 138, 144, 150, 156]);
  });

  test("PV8: paging to the log start and back shows every offset", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 6, max: 300 }), fc.integer({ min: 280, max: 1_600 }), (end, widthPx) => {
        let axis = axisAt(LATEST, end, widthPx);
        for (const move of ["earlier", "later"] as const) {
          const seen = new Set(offsetsOf(axis.window.from, axis.window.to));
          for (let page = 0; page < end && seen.size < end - 5; page++) {
            axis = axisAt(anchorAfter(move, axis), end, widthPx);
            for (const offset of offsetsOf(axis.window.from, axis.window.to)) seen.add(offset);
          }
          expect(offsetsOf(5, end).filter((offset) => !seen.has(offset))).toEqual([]);
        }
      }),
    );
  });

  test("PV7: the scale follows the rate, but not its fluctuations", () => {
    let scale = 1;
    const rates = [0, 20, 21, 15, 9, 100_000, 160_000, 60_000, 140_000, 500, 0];
    expect(rates.map((rate) => (scale = nextScale(scale, rate)))).toEqual([
      1, 1, 10, 10, 1, 50_000, 50_000, 50_000, 50_000, 200, 1,
    ]);
  });
});

test("PV11: however many records were discarded, the end of the logs stays in the window", async () => {
  const sizes = [
    fc.integer({ min: 1, max: 400 }),
    fc.integer({ min: 1, max: 5_000 }),
    fc.integer({ min: 280, max: 1_600 }),
  ] as const;
  await fc.assert(
    fc.property(...sizes, (end, count, widthPx) => {
      const discarded = { from: end, to: end + count, age_ms: 0, acknowledged: count, exact: true };
      const logs = partitionOf([healthy(1, { log_end: end, discarded })], { high_watermark: end });
      const { axis, replicas } = layOutPartition(logs, { anchor: LATEST, offsetsPerColumn: 1, widthPx });
      expect(replicas[0]!.discarded!.width).toBeLessThanOrEqual(count * COLUMN_PX + 1e-9);
      expect(positionOf(axis, end) - positionOf(axis, end - 1)).toBe(COLUMN_PX);
      expect(replicas[0]!.discarded!.x + replicas[0]!.discarded!.width).toBeLessThanOrEqual(widthPx + 1e-9);
    }),
  );
});

test("PV3, PV11: an unknown log has no shape, and a truncation is drawn for two minutes", () => {
  const layoutAt = (ageMs: number) => {
    const truncated = healthy(2, { discarded: { from: 8, to: 14, age_ms: ageMs, acknowledged: 6, exact: true } });
    const dead = healthy(3, { source: "none", log_start: null, log_end: null, durable_end: null });
    const logs = partitionOf([healthy(1), truncated, dead]);
    return layOutPartition(logs, { anchor: LATEST, offsetsPerColumn: 1, widthPx: 600 }).replicas;
  };
  expect(layoutAt(0)[1]!.discarded).toEqual({ from: 8, to: 14, x: 8 * COLUMN_PX, width: 6 * COLUMN_PX });
  expect(layoutAt(120_000)[1]!.discarded).toBeNull();
  expect(layoutAt(0)[2]).toMatchObject({ cells: [], ranges: [], endX: null });
});

test.each<[Partial<ReplicaLog>, Partial<ReplicaLog>, Partial<PartitionLogs>, string]>([
  [{}, {}, {}, "good: 3 of 3 replicas in sync. null"],
  [{}, { source: "none" }, {}, "warn: 3 of 3 replicas in sync. No response from broker 3"],
  [{}, { in_sync: false }, {}, "warn: 2 of 3 replicas in sync. The ISR, the set of in-sync replicas, does not"],
  [{ in_sync: false }, { in_sync: false }, {}, "bad: 1 of 3 replicas in sync. Writes with acks=all are rejected"],
  [{}, { in_sync: false, diverges_at: 6 }, {}, "bad: 2 of 3 replicas in sync. Broker 3 has 4 records that"],
  [{}, {}, { high_watermark: null }, "bad: 3 of 3 replicas in sync. The leader, broker 1, does not respond"],
  [{}, {}, { leader: -1, high_watermark: null }, "bad: No leader. Nothing can be written"],
])("the followers %j and %j of the partition %j are explained", (second, third, partition, expected) => {
  const logs = partitionOf([healthy(1), healthy(2, second), healthy(3, third)], partition);
  const { headline, detail } = storyOf(logs, 2, { leader: logs.leader, unavailable: new Set(), hasQuorum: true });
  expect(`${(detail ?? headline).tone}: ${headline.text}. ${detail?.text ?? null}`).toContain(expected);
});

test("PV1: a failed broker that the metadata still lists is neither in sync nor a leader", () => {
  const logs = partitionOf([healthy(1), healthy(2), healthy(3)]);
  const headline = (...failed: number[]) =>
    storyOf(logs, 2, { leader: 1, unavailable: new Set(failed), hasQuorum: true }).headline;
  expect(headline(2, 3)).toEqual({ tone: "warn", text: "1 of 3 replicas in sync" });
  expect(headline(1)).toEqual({ tone: "bad", text: "The leader is offline" });
});

test("PV11: only acknowledged records are called lost, and a loss is told before a newer harmless truncation", () => {
  const range = (acknowledged: number | null, ageMs = 0) => ({
    from: 6,
    to: 10,
    age_ms: ageMs,
    acknowledged,
    exact: true,
  });
  expect([range(3), { ...range(4), exact: false }, range(0), range(null)].map(discardedText)).toEqual([
    "Lost 3 records",
    "Lost up to 4 records",
    "Discarded 4 unacknowledged writes",
    "Discarded its copy of 4 records",
  ]);
  const told = (...ranges: ReturnType<typeof range>[]) => {
    const logs = partitionOf(ranges.map((discarded, at) => healthy(at + 1, { discarded })));
    const { discard } = storyOf(logs, 2, { leader: 1, unavailable: new Set(), hasQuorum: true });
    return `${discard?.tone}: ${discard?.text}`;
  };
  expect(told(range(0, 5), range(4, 900), range(4, 70))).toMatch(/^bad: 0 s ago, broker 3 .* lost\.$/);
  expect(told({ ...range(4), exact: false })).toMatch(/^bad: 0 s ago, broker 1 .* may have lost/);
  expect(told(range(0, 900), range(0, 5))).toMatch(/^quiet: 0 s ago, broker 2 .* no loss/);
});
