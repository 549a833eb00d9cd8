/** The faults and limits of the in-memory disk, on which the broker's tests and the simulator rely. */
import { Offset, ZERO_UUID } from "@vitrine/core";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { numbers, range } from "../../../test/log/offsets.ts";
import { descriptorOf } from "../../../test/log/store-driver.ts";
import type { CleanRequest } from "../compaction/cleaning-run.ts";
import type { Ticket } from "../partition-log.ts";
import type { DiskReport } from "../store/log-disk.ts";
import type { LogOp } from "../store/log-op.ts";
import { QueuedStore } from "../store/queued-store.ts";
import { emptyDisk, MemoryDisk } from "./memory-disk.ts";
import { MemoryLogStore } from "./memory-log.ts";

const { key } = descriptorOf(0);
const BATCHES = numbers(0, 6).map((baseOffset) => testBatch({ baseOffset, payload: "x".repeat(39), timestampMs: -1 }));

function openDisk() {
  const disk = new MemoryDisk({ ...emptyDisk(ZERO_UUID), lostMetadata: true });
  const reports: DiskReport[] = [];
  disk.onReport((report) => reports.push(report));
  const queue = (...ops: LogOp[]) => disk.write({ ticket: 1 as Ticket, ops, bytes: 0 });
  const reportsOf = (query: () => void) => {
    query();
    disk.settle();
    return reports.splice(0);
  };
  reportsOf(() =>
    queue(
      { type: "create", descriptor: descriptorOf(0) },
      ...BATCHES.map((batch): LogOp => ({ type: "append", key, batch })),
    ),
  );
  const read = (from: number, upTo: number, maxBytes = 999) =>
    reportsOf(() => disk.read(1, key, { ...range(from, upTo), maxBytes }));
  return { disk, queue, reportsOf, read };
}

const found = (from: number, upTo: number) => [
  { type: "read", id: 1, batches: BATCHES.slice(from, upTo), aborted: [] },
];

test("a read stops before damage and fails in it, until the batches are restored (L110)", () => {
  const { disk, read, reportsOf } = openDisk();
  disk.damage(key, range(2, 4));
  expect([read(0, 6), read(0, 1), read(2, 2), read(4, 6)]).toEqual([
    found(0, 2),
    found(0, 1),
    found(2, 2),
    found(4, 6),
  ]);
  const failure = { id: 1, error: "CORRUPT_MESSAGE" };
  expect(read(3, 6)).toMatchObject([
    { type: "damaged", key, range: range(3, 4) },
    { type: "read-failed", ...failure, range: range(3, 4), reason: expect.stringContaining("offset 3") },
  ]);
  expect(reportsOf(() => disk.clean(1, key, {} as CleanRequest))).toMatchObject([
    { type: "damaged" },
    { type: "clean-failed", ...failure },
  ]);
  disk.restore(key, range(2, 4), BATCHES.slice(2, 4));
  expect([read(0, 6, 300), read(0, 6, 1), reportsOf(() => disk.scrub())]).toEqual([found(0, 3), found(0, 1), []]);
});

test.each([
  ["truncate", [range(2, 3)]],
  ["log-start", [range(3, 4)]],
  ["restart", []],
] as const)("after a %s at 3, a scrub finds %j", (type, ranges) => {
  const { disk, queue, reportsOf } = openDisk();
  disk.damage(key, range(2, 4));
  reportsOf(() => queue({ type, key, offset: Offset(3), logStartOffset: Offset(0) } as LogOp));
  expect(reportsOf(() => disk.scrub())).toMatchObject(ranges.map((each) => ({ type: "damaged", key, range: each })));
});

test("deleted offsets and removed logs fail reads, and are empty for searches", () => {
  const { disk, queue, read, reportsOf } = openDisk();
  const start: LogOp = { type: "log-start", key, offset: Offset(2) };
  reportsOf(() => queue(start));
  expect([read(1, 6), disk.committed.logs.get(key)]).toMatchObject([
    [{ type: "read-failed", error: "OFFSET_OUT_OF_RANGE" }],
    { highWatermark: 2 },
  ]);
  expect(reportsOf(() => queue({ type: "remove", key }, start))).toEqual([{ type: "committed", ticket: 1, sizes: [] }]);
  disk.findTimestamp(1, key, 0, range(0, 6));
  disk.findSizeRetentionOffset(1, key, 0);
  disk.findTimeRetentionOffset(1, key, 0);
  disk.survey(1, key, { ...range(0, 6), rules: { segmentBytes: 1, segmentMs: 1 }, last: null });
  disk.clean(1, key, {} as CleanRequest);
  const failures = ["clean-failed", "read-failed"].map((type) => ({ type, error: "KAFKA_STORAGE_ERROR" }));
  expect(read(2, 6)).toMatchObject([
    { batch: null },
    { offset: null },
    { offset: null },
    { survey: { segments: [] } },
    ...failures,
  ]);
});

test("a key may be anywhere, and a batch of unknown age never expires", () => {
  const { disk, reportsOf } = openDisk();
  for (const [order, upTo] of [
    ["newest", 5],
    ["oldest", 5],
    ["oldest", 1],
  ] as const)
    disk.findKey(1, key, { ...range(1, upTo), hash: 1, order });
  expect(reportsOf(() => disk.findTimeRetentionOffset(1, key, 9_000))).toMatchObject([
    { matches: { spans: [range(1, 5)], reached: 1, indexed: 0 } },
    { matches: { spans: [range(1, 5)], reached: 5 } },
    { matches: { spans: [] } },
    { offset: null },
  ]);
});

test("a crash keeps the chosen number of unreported writes, and a failed disk accepts none", () => {
  const { disk, queue } = openDisk();
  for (const offset of [1, 2]) queue({ type: "high-watermark", key, offset: Offset(offset) });
  expect([disk.crash(1), disk.committed].map(({ logs }) => logs.get(key)!.highWatermark)).toEqual([1, 0]);
  queue({ type: "append", key, batch: BATCHES[5]! });
  expect(() => disk.commitNext()).toThrow("below 6");
  queue();
  disk.failNow("EIO");
  queue();
  expect([disk.pendingTickets, disk.health()]).toMatchObject([[], { state: "offline", durability: "memory" }]);
});

test.each([
  ["records", true],
  ["metadata", false],
] as const)("after a loss of %s is acknowledged, metadata is lost: %s", (kind, isLost) => {
  const { disk } = openDisk();
  new QueuedStore(disk).acknowledgeLoss(kind);
  expect(new MemoryLogStore(disk.committed).lostMetadata).toBe(isLost);
});
