/** Directories of earlier versions, in which a batch header without a timestamp hid its records' timestamps. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import { BATCH_AT, buildBatch, sealBatch } from "@vitrine/protocol";
import Database from "better-sqlite3";
import { expect, test } from "vitest";
import { descriptor, openInFreshDir, type TestStore } from "../../../test/sqlite/open-store.ts";
import { batchOf } from "../writing/batch-header.ts";
import { TIMES_VERSION, timesVersionOf } from "./times-version.ts";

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
