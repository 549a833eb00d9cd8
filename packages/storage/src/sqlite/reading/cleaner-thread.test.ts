import { readdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Offset } from "@vitrine/core";
import { buildBatch, crc32c, hashOfKeyText } from "@vitrine/protocol";
import type { DiskReport, KeySearch } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { sharedPool } from "../../../test/sqlite/local-pool.ts";
import {
  batchesAt,
  batchWithKeys,
  LocalStorage,
  LOG,
  MIB,
  numbers,
  range,
} from "../../../test/sqlite/local-storage.ts";
import { keyIndexPath } from "../files/file-names.ts";
import type { IndexStep } from "../transfer/messages.ts";
import { batchOf } from "../writing/batch-header.ts";

const { key } = LOG;
const { pool, query } = sharedPool("cleaner");
let runs = 0;

/** Starts a compaction of the whole log. The result requests its next step. */
function compaction(local: LocalStorage): (from?: number) => Promise<DiskReport> {
  const upTo = Offset(local.state().logEnd);
  const limits = { dirtyFrom: Offset(0), upTo, highWatermark: upTo, purgeLimit: upTo, keysMax: 1000 };
  const plan = { ...limits, nowMs: 0, deleteRetentionMs: 0, producers: { unpacked: [], blocks: [] } };
  const run = ++runs;
  return async (from = 0) => {
    for (;;) {
      const report = await query(local, () => pool.clean(1, key, { run, plan, from: Offset(from) }));
      if (report.type !== "cleaned" || report.step.kind === "filtered") return report;
    }
  };
}
const indexStep = (path: string, without: readonly string[] = []) =>
  new Promise<IndexStep | null>((resolve) => pool.indexKeys(path, without, resolve));
const search = (local: LocalStorage, more: Partial<KeySearch> = {}) =>
  query(local, () => pool.findKey(1, key, { ...range(0, 2), hash: hashOfKeyText("a"), order: "oldest", ...more }));

test.each([
  [500, 100],
  [2, MIB / 2],
])("a step filters %d batches of %d bytes, and the last frees the run", async (count, sizeBytes) => {
  const valueBytes = 2 * sizeBytes - 80 - batchWithKeys(0, ["100"], { valueBytes: sizeBytes - 80 }).bytes.length;
  const batches = numbers(0, count).map((offset) => batchWithKeys(offset, [String(100 + offset)], { valueBytes }));
  const last = [batchWithKeys(count, ["small"]), batchWithKeys(count + 1, ["large"], { valueBytes: MIB })];
  const step = compaction(new LocalStorage().append([...batches, ...last]));
  expect(await step()).toMatchObject({ step: { upTo: count, readBytes: count * sizeBytes, batches: null } });
  expect(await step(count + 1)).toMatchObject({ step: { upTo: count + 2, readBytes: last[1]!.bytes.length } });
  expect(await step()).toMatchObject({ type: "clean-failed", error: "KAFKA_STORAGE_ERROR" });
});

test("survivors keep their indexed time, unless only their records have a timestamp", async () => {
  const stored = (baseOffset: number, timestampMs: number, headerMs: bigint) => {
    const record = { key: Buffer.from(String(baseOffset)), value: Buffer.of(), timestampMs };
    const bytes = Buffer.from(buildBatch([record], { baseOffset, leaderEpoch: 0 }));
    bytes.writeBigInt64BE(headerMs, 35);
    bytes.writeUInt32BE(crc32c(bytes.subarray(21)), 17);
    return { bytes, meta: { ...batchOf(bytes).meta, maxTimestampMs: -5000 } };
  };
  const local = new LocalStorage().append([
    batchWithKeys(0, ["1"]),
    stored(1, -1, -1n),
    stored(2, 0, -1n),
    stored(3, 0, 0n),
  ]);
  const batches = [-5000, 0, -5000].map((maxTimestampMs) => ({ meta: { maxTimestampMs } }));
  expect(await compaction(local)()).toMatchObject({ step: { batches } });
});

test("an undecodable batch and a damaged one fail a compaction with different errors (L64)", async () => {
  const local = new LocalStorage().append(batchesAt([7]));
  const failed = { type: "clean-failed", id: 1, reason: expect.stringContaining("7") };
  expect(await compaction(local)()).toEqual({ ...failed, error: "INVALID_RECORD" });
  // Another file, because the thread briefly reuses its count of the first one's batches.
  const damaged = new LocalStorage().append(batchesAt([7])).execute(1, "DELETE FROM batches");
  expect(await compaction(damaged)()).toEqual({ ...failed, error: "CORRUPT_MESSAGE" });
});

test("a survey splits the log into at most 1,000 segments", async () => {
  const local = new LocalStorage().append(batchesAt(numbers(0, 1100), { sizeBytes: 61 }));
  const spec = { ...range(1, 1100), rules: { segmentBytes: 61, segmentMs: 1e9 }, last: null };
  const segments = numbers(1, 1001).map((baseOffset) => ({ baseOffset, sizeBytes: 61 }));
  expect(await query(local, () => pool.survey(1, key, spec))).toMatchObject({
    type: "surveyed",
    survey: { segments, upTo: 1001 },
  });
});

test("keys are searched and read, and leave memory when their file is deleted or indexed", async () => {
  const batches = [batchWithKeys(0, ["z"]), batchWithKeys(1, ["a"])];
  const local = new LocalStorage().append(batches).rotate();
  const read = { hashes: [hashOfKeyText("a")], ranges: [range(0, 2)], isCommitted: true };
  expect(await search(local, { read })).toMatchObject({
    matches: { reached: 2, records: { ends: [batches[1]!.bytes.length] } },
  });
  const unindexed: number[] = [];
  pool.onUnindexed = (fileNos) => unindexed.push(...fileNos);
  for (const forget of [
    () => {},
    () => pool.forgetFiles([1]),
    () => indexStep(local.shards.pathOf(1), [key, "removed"]),
  ]) {
    await Promise.resolve(forget());
    for (const indexed of [0, 2])
      expect(await search(local, { contentVersion: 1 })).toEqual({
        type: "key-found",
        id: 1,
        matches: { spans: [range(1, 2)], reached: 2, indexed },
      });
    expect(unindexed.splice(0)).toEqual([1, 1]);
  }
});

test("indexing continues a file, and leaves nothing of one that it gives up or cannot read", async () => {
  const local = new LocalStorage().append(batchesAt([0], { sizeBytes: 4 * MIB })).rotate();
  const [path, damaged] = [local.shards.pathOf(1), join(local.dir, "damaged.db")];
  writeFileSync(damaged, "");
  for (const isDone of [false, true, false]) {
    const beganMs = performance.now();
    const step = await indexStep(path, ["removed"]);
    expect(step).toMatchObject({ isDone, failure: null });
    expect(step!.tookMs).toBeLessThanOrEqual(performance.now() - beganMs);
  }
  expect(await indexStep(damaged)).toMatchObject({ isDone: true, failure: expect.any(String) });
  expect(readdirSync(local.dir).filter((name) => name.includes("-keys"))).toEqual([basename(keyIndexPath(path))]);
  expect(await search(local, range(0, 1))).toMatchObject({ matches: { indexed: 1 } });
});
