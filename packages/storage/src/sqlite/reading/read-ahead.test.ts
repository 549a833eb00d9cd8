import { holdMemory, MemoryHolds, Offset, registerMemory } from "@vitrine/core";
import type { Batch, DiskReport, LogOp, ReadSpec, Ticket } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { MIB, numbers, range } from "../../../test/sqlite/local-storage.ts";
import { descriptor, openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { PREDICTIONS_MAX, READ_BYTES_MIN, ReadAhead } from "./read-ahead.ts";

const open = openInFreshDir(() => {});
const LOG = descriptor();
const { key } = LOG;
const batchAt = (baseOffset: number, epoch = 0) => makeBatch({ baseOffset, epoch, sizeBytes: READ_BYTES_MIN });

/** Completes disk reads on demand. A caller's read has its start offset as its id. */
class Harness {
  readonly pending: { readonly id: number; readonly spec: ReadSpec }[] = [];
  readonly reports: DiskReport[] = [];
  readonly freed: number[] = [];
  readonly deferred: (() => void)[] = [];
  expiries = 0;
  readonly readAhead = new ReadAhead({
    read: (id, _key, spec) => void this.pending.push({ id, spec }),
    report: (report) => void this.reports.push(report),
    defer: (task) => void this.deferred.push(task),
    scheduleExpiry: () => this.expiries++,
  });

  get pendingOffsets(): number[] {
    return this.pending.map(({ spec }) => spec.from);
  }

  read(from: number, more: Partial<ReadSpec> = {}): MemoryHolds {
    const holds = new MemoryHolds();
    this.readAhead.read(from, key, { from: Offset(from), upTo: Offset(1_000), maxBytes: 1, holds, ...more });
    for (const task of this.deferred.splice(0)) task();
    return holds;
  }

  /** Completes the newest disk read. */
  complete(sizeBytes = READ_BYTES_MIN): this {
    const { id, spec } = this.pending.pop()!;
    const batch = makeBatch({ baseOffset: spec.from, sizeBytes });
    registerMemory(batch.bytes.buffer, () => this.freed.push(spec.from));
    holdMemory(batch.bytes.buffer, spec.holds);
    this.readAhead.onReport({ type: "read", id, batches: [batch] });
    return this;
  }

  readEach(...offsets: number[]): this {
    for (const offset of offsets) {
      this.read(offset);
      this.complete();
    }
    return this;
  }
}

test("L101 read-ahead starts after two consecutive reads, and each range is read once", () => {
  const harness = new Harness();
  expect(harness.readEach(0).pendingOffsets).toEqual([]);
  expect(harness.readEach(1).pendingOffsets).toEqual([2]);
  const holds = harness.complete().read(2);
  harness.read(3);
  expect(harness.pendingOffsets).toEqual([3]);
  expect(harness.complete().reports).toMatchObject(
    [0, 1, 2, 3].map((id) => ({ id, batches: [{ meta: { baseOffset: id } }] })),
  );
  expect(harness.freed).toEqual([]);
  holds.release();
  expect(harness.freed).toEqual([2]);
});

test.each([
  { upTo: Offset(3) },
  { maxBytes: 2 },
  { includesAborted: true },
  { isForRepair: true },
  { holds: undefined },
])("L101 a read that differs by %o goes to the disk", (difference) => {
  const harness = new Harness().readEach(0, 1).complete();
  harness.read(2, difference);
  expect(harness.pending).toMatchObject([{ id: 2 }]);
});

test("L101 a failed read-ahead is repeated for the read that waits for it", () => {
  const harness = new Harness().readEach(0, 1);
  harness.read(2);
  const { id } = harness.pending.pop()!;
  harness.readAhead.onReport({ type: "read-failed", id, error: "KAFKA_STORAGE_ERROR", reason: "a thread exited" });
  expect(harness.complete().reports).toMatchObject([0, 1, 2].map((offset) => ({ type: "read", id: offset })));
});

test("L101 predictions are limited, and expired ones free their memory", () => {
  const harness = new Harness();
  for (let reader = 0; reader <= PREDICTIONS_MAX; reader++) harness.readEach(10 * reader, 10 * reader + 1);
  expect(harness.pending).toHaveLength(PREDICTIONS_MAX);
  harness.complete().readAhead.expire();
  expect(harness.freed).toEqual([]);
  harness.readAhead.expire();
  while (harness.pending.length > 0) harness.complete();
  expect(harness.freed).toHaveLength(PREDICTIONS_MAX);
});

test.each([
  [READ_BYTES_MIN - 1, {}, []],
  [2 * MIB, { maxBytes: 2 * MIB }, [2]],
  [2 * MIB + 1, {}, []],
  [READ_BYTES_MIN, { maxBytes: 2 * MIB + 1 }, []],
  [READ_BYTES_MIN, { upTo: Offset(2) }, []],
])("L101 after two reads of %d bytes with %j, the offsets %j are read ahead", (sizeBytes, spec, offsets) => {
  const harness = new Harness();
  for (const from of [0, 1]) {
    harness.read(from, spec);
    harness.complete(sizeBytes);
  }
  expect(harness.pendingOffsets).toEqual(offsets);
});

test("L101 an empty read-ahead is not served, and failures and damage reach the caller", () => {
  const harness = new Harness().readEach(0, 1);
  harness.readAhead.onReport({ type: "read", id: harness.pending.pop()!.id, batches: [] });
  expect(harness.readEach(2).pendingOffsets).toEqual([]);
  harness.read(3);
  const reports: DiskReport[] = [
    { type: "damaged", key, range: range(3, 4), reason: "" },
    { type: "read-failed", id: 3, error: "KAFKA_STORAGE_ERROR", reason: "" },
  ];
  for (const report of reports) harness.readAhead.onReport(report);
  expect(harness.reports.slice(3)).toEqual(reports);
});

test("L101 a prediction serves one read of its own log, despite appends and changes to other logs", () => {
  const harness = new Harness().readEach(0, 1).readEach(10);
  const other = descriptor(1).key;
  harness.read(11);
  const ops: LogOp[] = [
    { type: "remove", key: other },
    { type: "append", key, batch: batchAt(99) },
  ];
  harness.readAhead.onWrite({ ticket: 1 as Ticket, ops, bytes: 0 });
  harness.complete().readAhead.onCommitted(1 as Ticket);
  harness.readAhead.read(7, other, { ...harness.pending[0]!.spec, holds: new MemoryHolds() });
  for (const from of [2, 2]) harness.read(from);
  expect(harness.pending).toMatchObject([{ spec: { from: 2 } }, { spec: { from: 12 } }, { id: 7 }, { id: 2 }]);
});

test("L101 one expiry is scheduled while there are predictions, which count even if they are not started", () => {
  const harness = new Harness().readEach(...numbers(0, 10 * PREDICTIONS_MAX, 10), 500, 501);
  expect([harness.expiries, harness.pendingOffsets]).toEqual([1, []]);
  for (let count = 0; count < 2; count++) harness.readAhead.expire();
  expect(harness.expiries).toBe(2);
});

const offset = Offset(2);

test.each<LogOp>([
  { type: "remove", key },
  { type: "truncate", key, offset, logStartOffset: Offset(0) },
  { type: "restart", key, offset },
  { type: "log-start", key, offset },
  { type: "replace", key, from: offset, upTo: Offset(3), batches: [] },
  {
    type: "aborted",
    key,
    transaction: { producerId: 1, firstOffset: offset, lastOffset: Offset(9), lastStableOffset: Offset(10) },
  },
])("L102 $type discards what was read ahead, and suspends read-ahead until its commit", (op) => {
  const harness = new Harness().readEach(0, 1).complete().readEach(10);
  harness.read(11);
  harness.readAhead.onWrite({ ticket: 2 as Ticket, ops: [op], bytes: 0 });
  expect(harness.freed).toEqual([2]);
  harness.readAhead.onCommitted(1 as Ticket);
  expect(harness.complete().readEach(2, 3).pendingOffsets).toEqual([]);
  harness.readAhead.onCommitted(2 as Ticket);
  expect(harness.readEach(4, 5).pendingOffsets).toEqual([6]);
});

test("L102 a sequential reader of real files gets the batches that replaced truncated ones", async () => {
  const store = await open();
  const original = [0, 1, 2, 3, 4, 5, 6].map((at) => batchAt(at));
  await store.append(LOG, ...original);
  const log = store.store.logs.get(key)!;
  const expectRead = async ({ bytes, meta }: Batch) => {
    const spec = { from: meta.baseOffset, upTo: log.logEndOffset, maxBytes: 1, holds: new MemoryHolds() };
    const read = await store.query((id) => log.readCold(id, spec));
    expect(read.type === "read" && Buffer.compare(read.batches[0]!.bytes, bytes)).toBe(0);
    spec.holds.release();
  };
  for (const batch of original.slice(0, 4)) await expectRead(batch);
  log.truncateTo(Offset(4), { unclean: true });
  const replacements = [4, 5, 6, 7].map((at) => batchAt(at, 1));
  await store.append(LOG, ...replacements);
  for (const batch of replacements) await expectRead(batch);
});
