/**
 * Compaction on real files: the cleaner thread reads and the storage thread installs the result.
 * packages/storage/src/log tests which records survive.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { BATCH_AT, buildBatch, buildControlBatch, readRecords, sealBatch } from "@vitrine/protocol";
import Database from "better-sqlite3";
import { expect, test } from "vitest";
import { batchOf } from "./writing/batch-header.ts";
import { compact } from "../../test/sqlite/compact.ts";
import { descriptor, openInFreshDir, type TestStore } from "../../test/sqlite/open-store.ts";

const COMPACT = descriptor(0, "compact:-1:-1");
const OTHER = descriptor(1, "compact:-1:-1");
const VALUE = new Uint8Array(10_000);
const encoder = new TextEncoder();
const decoder = new TextDecoder();

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

function put(baseOffset: number, key: string): Batch {
  return batchOf(
    buildBatch([{ key: encoder.encode(key), value: VALUE, timestampMs: 1000 + baseOffset }], {
      baseOffset,
      leaderEpoch: 0,
    }),
  );
}

async function keysOf(store: TestStore): Promise<string[]> {
  const batches = await store.readAll(COMPACT);
  return batches.flatMap((batch) => {
    if (typeof batch === "string") return [batch];
    return readRecords(batch.bytes).map(({ key, offset }) => `${decoder.decode(key!)}@${offset}`);
  });
}

const dataFiles = () => readdirSync(dir).filter((name) => /^data-.*\.db$/.test(name));
const whenFiles = async (done: () => boolean) => {
  while (!done()) await new Promise((resolve) => setTimeout(resolve, 20));
};

test("survivors move out of sealed files, which are deleted once they have no live batches", async () => {
  const store = await open({ segmentBytes: 160_000, copyForwardBelow: 0, maintenanceIntervalMs: 500 });
  for (let at = 0; at < 60; at++) await store.append(COMPACT, put(at, `k${at % 3}`));
  const before = dataFiles();
  expect(before.length).toBeGreaterThan(3);
  const log = store.store.logs.get(COMPACT.key)!;
  await compact(store, log, 50);
  const expected = ["k0@48", "k1@49", "k2@47", ...Array.from({ length: 10 }, (_, i) => `k${(50 + i) % 3}@${50 + i}`)];
  expect((await keysOf(store)).toSorted()).toEqual(expected.toSorted());
  expect(log.sizeBytes).toBe(expected.length * put(0, "k0").bytes.length);
  await whenFiles(() => !dataFiles().includes(before[0]!));
  await store.disk.abandon();
  const again = await open();
  expect((await keysOf(again)).toSorted()).toEqual(expected.toSorted());
  expect(again.store.logs.get(COMPACT.key)).toMatchObject({ cleanedTo: 50, cleanings: 1 });
});

test("a read planned before a layout change returns either the old or the new records", async () => {
  const store = await open({ segmentBytes: 160_000, copyForwardBelow: 0, maintenanceIntervalMs: 500 });
  for (let at = 0; at < 40; at++) await store.append(COMPACT, put(at, `k${at % 2}`));
  const log = store.store.logs.get(COMPACT.key)!;
  const spec = { from: Offset(0), upTo: Offset(40), maxBytes: 1e9 };
  const reads = [];
  const cleaning = compact(store, log, 30);
  for (let i = 0; i < 20; i++) reads.push(store.query((id) => log.readCold(id, spec)));
  await cleaning;
  for (const result of await Promise.all(reads)) {
    const offsets = result.type === "read" ? result.batches.map(({ meta }) => meta.baseOffset as number) : [];
    for (const offset of [28, 29, 30]) expect(offsets).toContain(offset);
    expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
  }
});

test("a damaged batch fails the compaction with its location, and nothing is changed", async () => {
  const store = await open();
  await store.append(COMPACT, ...[0, 1, 2, 3].map((at) => put(at, "k")));
  await store.append(OTHER, put(0, "other"));
  const file = new Database(join(dir, dataFiles()[0]!));
  file.prepare("UPDATE batches SET crc = 1, bytes = zeroblob(size_bytes) WHERE base_offset = 1").run();
  file.close();
  const log = store.store.logs.get(COMPACT.key)!;
  await expect(compact(store, log, 4)).rejects.toThrow(/CORRUPT_MESSAGE.*offset 1 of /);
  expect(log).toMatchObject({ cleanedTo: 0, cleanings: 0 });
});

test("files from a version without compaction are accepted", async () => {
  const store = await open();
  await store.append(COMPACT, put(0, "a"), put(1, "a"));
  await store.close();
  for (const name of dataFiles()) {
    const file = new Database(join(dir, name));
    file.exec("ALTER TABLE partitions DROP COLUMN cleaned_to; ALTER TABLE partitions DROP COLUMN cleanings");
    file.close();
  }
  const again = await open();
  const log = again.store.logs.get(COMPACT.key)!;
  expect(log).toMatchObject({ cleanedTo: 0, cleanings: 0 });
  await compact(again, log, 2);
  expect(await keysOf(again)).toEqual(["a@1"]);
});

test("L64 an undecodable batch is not reported as damaged", async () => {
  const store = await open();
  const { bytes } = put(0, "a");
  new DataView(bytes.buffer, bytes.byteOffset).setInt16(BATCH_AT.attributes, 1);
  sealBatch(bytes);
  await store.append(COMPACT, batchOf(bytes), put(1, "b"));
  const failure = compact(store, store.store.logs.get(COMPACT.key)!, 2);
  await expect(failure).rejects.toThrow(/"INVALID_RECORD".*the batch at offset 0 cannot be decoded: the gzip payload/);
});

test("L76 L77 aborted records and then their marker are removed, whichever file lists the transaction", async () => {
  const store = await open({ segmentBytes: 1, maintenanceIntervalMs: 2 });
  const by = { leaderEpoch: 0, producerId: 7, isTransactional: true };
  const record = (baseOffset: number, key: string) =>
    batchOf(buildBatch([{ key: encoder.encode(key), value: VALUE, timestampMs: 1000 }], { ...by, baseOffset }));
  const marker = (baseOffset: number, type: "ABORT" | "COMMIT") =>
    batchOf(buildControlBatch([{ type, coordinatorEpoch: 0 }], 1000, { ...by, baseOffset }));
  await store.append(COMPACT, put(0, "a"), put(1, "b"));
  await store.append(COMPACT, record(2, "a"));
  await store.append(COMPACT, marker(3, "ABORT"), record(4, "b"));
  await store.append(COMPACT, marker(5, "COMMIT"), put(6, "c"));
  const log = store.store.logs.get(COMPACT.key)!;
  const left = async () =>
    (await store.readAll(COMPACT)).map((it) => (typeof it === "string" ? it : it.meta.baseOffset));
  await compact(store, log, 7, 1);
  expect(await left()).toEqual([0, 3, 4, 5, 6]);
  const readAborted = async () => {
    const spec = { from: Offset(0), upTo: Offset(7), maxBytes: 1e6, includesAborted: true };
    const read = await store.query((id) => log.readCold(id, spec));
    return read.type === "read" ? read.aborted?.map(({ firstOffset }) => firstOffset) : read;
  };
  expect(await readAborted()).toEqual([2]);
  await compact(store, log, 7, 2);
  expect(await left()).toEqual([0, 3, 4, 5, 6]);
  await compact(store, log, 7, 3, 5100);
  expect(await left()).toEqual([0, 4, 5, 6]);
  expect(await readAborted()).toEqual([]);
});
