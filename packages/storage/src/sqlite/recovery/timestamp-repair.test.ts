/** Directories of earlier versions, in which a batch header without a timestamp hid its records' timestamps. */
import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { BATCH_AT, buildBatch, sealBatch } from "@vitrine/protocol";
import { type Batch, encodeAppendTime, type PartitionLog } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { batchesAt, LocalStorage, MIB, numbers, useFakeClock } from "../../../test/sqlite/local-storage.ts";
import { descriptor, openInFreshDir, type TestStore } from "../../../test/sqlite/open-store.ts";
import { crashedCopy } from "../../../test/sqlite/stopped-copy.ts";
import { listDataFiles } from "../files/shards.ts";
import { batchOf } from "../writing/batch-header.ts";
import { inspectFile } from "./inspect-file.ts";
import { TIMES_VERSION, timesVersionOf } from "./times-version.ts";
import { needsTimestampRepair, TimestampRepair } from "./timestamp-repair.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

/** A batch as Sarama before 1.45.1 writes it. `timestampMs` is its record's timestamp, which may also be missing. */
function withoutHeaderTime(baseOffset: number, timestampMs: number): Batch {
  const bytes = buildBatch([{ key: null, value: new Uint8Array(9), timestampMs }], { baseOffset, leaderEpoch: 0 });
  new DataView(bytes.buffer, bytes.byteOffset).setBigInt64(BATCH_AT.maxTimestamp, -1n);
  sealBatch(bytes);
  return batchOf(bytes);
}

const plain = (baseOffset: number, timestampMs: number) =>
  batchOf(buildBatch([{ key: null, value: null, timestampMs }], { baseOffset, leaderEpoch: 0 }));

/** Recreates the old format, which indexed a batch without a header timestamp under the previous batch's timestamp. */
function makeOld(): void {
  for (const name of readdirSync(dir).filter((it) => it.endsWith(".db"))) {
    const db = new Database(join(dir, name));
    db.exec("UPDATE batches SET max_timestamp_ms = 1000 WHERE max_timestamp_ms < 0");
    db.pragma("user_version=0");
    db.close();
  }
}

function isRepaired(): boolean {
  const db = new Database(join(dir, "metadata.db"), { readonly: true });
  try {
    return timesVersionOf(db) === TIMES_VERSION;
  } finally {
    db.close();
  }
}

const timesOf = () =>
  readdirSync(dir)
    .filter((name) => /^data-.*\.db$/.test(name))
    .toSorted()
    .flatMap((name) => {
      const db = new Database(join(dir, name), { readonly: true });
      const times = db.prepare("SELECT max_timestamp_ms FROM batches ORDER BY base_offset").pluck().all();
      db.close();
      return times;
    });

async function found(store: TestStore, log: PartitionLog, timestampMs: number): Promise<number | null> {
  const result = await store.query((id) => log.findTimestamp(id, timestampMs, log.logEndOffset));
  return result.type === "found" ? (result.batch?.meta.baseOffset ?? null) : -1;
}

async function young(store: TestStore, log: PartitionLog, sinceMs: number): Promise<number | null> {
  const result = await store.query((id) => log.findTimeRetentionOffset(id, sinceMs));
  return result.type === "kept" ? result.offset : -1;
}

test.each([
  ["in the active file", {}],
  ["in sealed files", { segmentBytes: 1 }],
])(
  "L66 the first start reindexes an earlier version's batches under their record timestamps: %s",
  async (_where, options) => {
    const before = await open({ ...options, copyForwardBelow: 0 });
    const batches = [
      plain(0, 1_000),
      withoutHeaderTime(1, 5_000),
      withoutHeaderTime(2, 6_000),
      withoutHeaderTime(3, -1),
    ];
    for (const batch of batches) await before.append(descriptor(), batch);
    await before.close();
    makeOld();
    expect(timesOf()).toEqual([1_000, 1_000, 1_000, 1_000]);

    const after = await open({ ...options, copyForwardBelow: 0, maintenanceIntervalMs: 20 });
    // The repair at start-up has a time budget. On a busy machine, maintenance finishes it.
    await expect.poll(isRepaired).toBe(true);
    const log = after.store.logs.get(descriptor().key)!;
    await expect.poll(() => log.maxTimestampMs).toBe(6_000);
    expect([await found(after, log, 1_001), await found(after, log, 5_001), await found(after, log, 6_001)]).toEqual([
      1,
      2,
      null,
    ]);
    // The last batch has no timestamp at all, so it ages with its file.
    expect([await young(after, log, 2_000), await young(after, log, 6_001)]).toEqual([1, 3]);
    expect(await young(after, log, Date.now() + 1_000)).toBe(Offset(4));
    expect(timesOf()).toEqual([1_000, 5_000, 6_000, expect.any(Number)]);
    await after.close();
  },
);

/** Makes the given files old. The step repairs one window, and takes each batch's time from `timeOf`. */
function repairOf(local: LocalStorage, fileNos: readonly number[], timeOf: (offset: number) => number) {
  const { shards, storage } = local;
  for (const no of [0, ...fileNos])
    local.execute(no, "UPDATE batches SET max_timestamp_ms = 1000; PRAGMA user_version=0");
  const repair = new TimestampRepair(shards, storage.writer, (bytes) => timeOf(batchOf(bytes).meta.baseOffset));
  return (budgetMs = 0) => repair.step(budgetMs, () => storage.commitOpen());
}

test.each([
  [501, 100, 500],
  [3, 2 * MIB, 2],
])("of %i batches of %i bytes, a step without time repairs %i", (count, sizeBytes, first) => {
  useFakeClock();
  const local = new LocalStorage().append(batchesAt(numbers(0, count), { sizeBytes, timestampMs: -1 }));
  const seen: number[] = [];
  const step = repairOf(local, [1], (offset) => seen.push(offset));
  expect([step(), seen.length, needsTimestampRepair(local.shards)]).toEqual([true, first, true]);
  expect([step(1), seen, needsTimestampRepair(local.shards)]).toEqual([false, numbers(0, count), false]);
  expect(timesVersionOf(local.activeFile().db)).toBe(TIMES_VERSION);
});

test("old files are repaired oldest first, and each range durably gets its own newest time", () => {
  const local = new LocalStorage();
  for (const from of [0, 2, 4, 6]) local.append(batchesAt([from, from + 1], { timestampMs: -1 })).rotate();
  local.append(batchesAt([8, 9], { timestampMs: -1 })).execute(3, "UPDATE batches SET max_timestamp_ms = 1000");
  const times = [50, 40, 80, 90, 99, 99, 99, 99, 70, 60];
  const seen: number[] = [];
  const step = repairOf(local, [1, 2, 4, 5], (offset) => seen.push(offset) && times[offset]!);
  writeFileSync(local.shards.pathOf(4), "junk".repeat(500));
  expect([step(Infinity), seen]).toEqual([false, [0, 1, 2, 3, 8, 9]]);
  expect(statSync(`${local.shards.pathOf(1)}-wal`, { throwIfNoEntry: false })?.size ?? 0).toBe(0);
  const segments = [50, 90, -1, -1].map((maxTimestampMs) => ({ maxTimestampMs }));
  const { logs } = inspectFile(listDataFiles(crashedCopy(local))[0]!);
  expect(logs).toMatchObject([{ segments, tailMaxTimestampMs: 70, maxTimestampMs: 90 }]);
});

test("a batch without any time counts as written when its shard's next file began", () => {
  useFakeClock();
  const local = new LocalStorage();
  for (const offset of [0, 1, 2]) {
    local
      .append(batchesAt([offset], { timestampMs: -1 }))
      .commit({ type: "create", descriptor: descriptor(1, "compact") });
    vi.setSystemTime(5_000 + offset);
    if (offset < 2) local.rotate();
  }
  repairOf(local, [1, 3, 4], () => -1)(Infinity);
  const times = [1, 3, 4].map((no) =>
    local.shards.file(no)!.db.prepare("SELECT max_timestamp_ms FROM batches").pluck().get(),
  );
  expect(times).toEqual([5_000, 5_001, 5_002].map(encodeAppendTime));
});
