import { copyFileSync, renameSync, rmSync } from "node:fs";
import { MemoryHolds } from "@vitrine/core";
import type { DiskReport, ReadSpec } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { sharedPool } from "../../../test/sqlite/local-pool.ts";
import {
  aborted,
  abortOp,
  batchesAt,
  KIB,
  LocalStorage,
  LOG,
  MIB,
  numbers,
  range,
} from "../../../test/sqlite/local-storage.ts";

const { key } = LOG;
const { pool, query } = sharedPool("reader");
const read = (local: LocalStorage, spec: Partial<ReadSpec>) =>
  query(local, () => pool.read(1, key, { ...range(0, 100), maxBytes: MIB, ...spec }));
const find = (local: LocalStorage, timestampMs: number, offsets = range(0, 100)) =>
  query(local, () => pool.findTimestamp(1, key, timestampMs, offsets));
const offsetsOf = (report: DiskReport) =>
  report.type === "read" ? report.batches.map(({ meta }) => meta.baseOffset) : report;

test.each([100, 32 * KIB])(
  "a read returns the batches that fit, and at least one, in units of %d bytes",
  async (unit) => {
    const batches = [3, 1, 2, 1].map((size, baseOffset) => makeBatch({ baseOffset, sizeBytes: size * unit }));
    const local = new LocalStorage()
      .append([...batches.slice(0, 3), makeBatch({ baseOffset: 3, sizeBytes: 9 * unit })])
      .rotate();
    local.commit({ type: "replace", key, ...range(3, 4), batches: batches.slice(3) });
    for (const [at, end] of [3, 4, 6, 7].entries()) {
      expect(offsetsOf(await read(local, { maxBytes: end * unit }))).toEqual(numbers(0, at + 1));
      expect(offsetsOf(await read(local, { maxBytes: end * unit - 1 }))).toEqual(numbers(0, Math.max(1, at)));
    }
  },
);

test("batches are transferred only to a caller that releases them (L100)", async () => {
  const batches = batchesAt([0, 1]);
  const local = new LocalStorage().append(batches);
  const holds = new MemoryHolds();
  const reports = [await read(local, {}), await read(local, { holds })];
  for (const report of reports) expect(report).toStrictEqual({ type: "read", id: 1, batches });
  holds.release();
  const views = reports.flatMap((report) => (report.type === "read" ? [report.batches[0]!.bytes] : []));
  expect(views.map(({ length, buffer }) => [length, buffer instanceof SharedArrayBuffer])).toEqual([
    [200, true],
    [0, false],
  ]);
});

test("a consumer gets the aborted transactions of its records, and a repair those of its markers", async () => {
  const transactions = [aborted(0, 1), aborted(2, 4, 3), aborted(3, 5)];
  const local = new LocalStorage()
    .append(batchesAt([0, 1, 2, 3]))
    .commit(abortOp(transactions[0]!))
    .rotate();
  local
    .append(batchesAt([4, 5]))
    .commit(...transactions.slice(1).map((one) => abortOp(one)))
    .rotate();
  const spec = { ...range(0, 4), maxBytes: 600, includesAborted: true };
  expect(await read(local, spec)).toMatchObject({ aborted: transactions.slice(0, 2) });
  expect(await read(local, { ...spec, isForRepair: true })).toMatchObject({ aborted: transactions.slice(0, 1) });
  expect(await read(local, { ...spec, ...range(6, 7) })).toEqual({ type: "read", id: 1, batches: [] });
});

test("a timestamp search returns the first batch of its range that is new enough", async () => {
  const batches = [1, 3, 2, 1, 4].map((timestampMs, at) => makeBatch({ baseOffset: 2 * at, records: 2, timestampMs }));
  const local = new LocalStorage().append(batches.slice(0, 3)).rotate().append(batches.slice(3));
  for (const { from, upTo } of [range(0, 10), range(3, 8), range(4, 9), range(6, 10)])
    for (const ms of numbers(1, 6)) {
      const batch = batches.find(
        ({ meta }) => meta.lastOffset >= from && meta.lastOffset < upTo && meta.maxTimestampMs >= ms,
      );
      expect(await find(local, ms, { from, upTo })).toEqual({ type: "found", id: 1, batch: batch ?? null });
    }
});

test("a timestamp search reads no older batch or segment, but does not skip a missing batch", async () => {
  const local = new LocalStorage()
    .append(batchesAt([0, 1, 2, 3]))
    .rotate()
    .append(batchesAt([4]));
  local.execute(1, "UPDATE batches SET bytes = x'00' WHERE id = 1; DELETE FROM batches WHERE base_offset = 2");
  for (const baseOffset of [1, 4])
    expect(await find(local, 1_000_000 + baseOffset)).toMatchObject({ batch: { meta: { baseOffset } } });
  expect(await find(local, 1_000_003, range(1, 5))).toMatchObject({ error: "CORRUPT_MESSAGE", range: range(2, 3) });
});

test("the batches before damage are served, and a good copy of the file repairs it at once (DF1)", async () => {
  const local = new LocalStorage().append(batchesAt([0, 1])).rotate();
  const path = local.shards.pathOf(1);
  copyFileSync(path, `${path}.good`);
  expect(offsetsOf(await read(local.execute(1, "DELETE FROM batches WHERE id = 2"), {}))).toEqual([0]);
  expect(await read(local, range(1, 2))).toMatchObject({ type: "read-failed", error: "CORRUPT_MESSAGE" });
  renameSync(`${path}.good`, path);
  expect(offsetsOf(await read(local, {}))).toEqual([0, 1]);
  // An open connection would keep the space of a deleted file, and still return its batches.
  rmSync(path);
  pool.forgetFiles([1]);
  expect(await read(local, {})).toMatchObject({ error: "CORRUPT_MESSAGE" });
});

test("retention searches and scrub steps return their results", async () => {
  const local = new LocalStorage().append(batchesAt([0, 1, 2]));
  const kept = (offset: number | null) => ({ type: "kept", id: 1, offset });
  expect(await query(local, () => pool.findSizeRetentionOffset(1, key, 200))).toEqual(kept(2));
  expect(await query(local, () => pool.findSizeRetentionOffset(1, key, 600))).toEqual(kept(null));
  expect(await query(local, () => pool.findTimeRetentionOffset(1, key, 1_000_001))).toEqual(kept(1));
  const beganMs = performance.now();
  const step = await pool.check(key, { from: 0, upTo: 9, maxBytes: 400 });
  expect(step).toMatchObject({ next: 2, upTo: 3, bytes: 400 });
  expect(typeof step === "object" && step.tookMs).toBeLessThanOrEqual(performance.now() - beganMs);
});
