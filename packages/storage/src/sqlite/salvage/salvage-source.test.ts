/** What can be read from a damaged data file (DF18). */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { numbers } from "../../../test/log/offsets.ts";
import { execute } from "../../../test/sqlite/damaged-directory.ts";
import { aborted, abortOp, batchesAt, LocalStorage, LOG } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { crashedCopy, packProducers, stoppedCopy, threeFiles, zeroPages } from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { CorruptData } from "../disk/disk-errors.ts";
import { shardOfClass } from "../files/file-names.ts";
import { FORMAT_4_TABLES } from "../files/schema.ts";
import { listDataFiles } from "../files/shards.ts";
import { inspectFile } from "../recovery/inspect-file.ts";
import { SalvageSource } from "./salvage-source.ts";

/** File 3, with the offsets 4 and 5 of `LOG`, an aborted transaction, two packed producers and a second log. */
function sourceAfter(sql: string, ...zeroed: string[]): SalvageSource {
  const dir = stoppedCopy(
    packProducers(threeFiles()).commit(abortOp(aborted(0, 4)), abortOp(aborted(1, 5)), {
      type: "create",
      descriptor: descriptor(12),
    }),
  );
  const entry = listDataFiles(dir)[0]!;
  execute(entry.path, sql);
  zeroPages(entry.path, ...zeroed);
  const source = new SalvageSource(entry, () => join(dir, "missing"));
  onTestFinished(() => source.close());
  return source;
}

const partsOf = (source: SalvageSource) => ({
  fileNo: source.meta?.file_no ?? null,
  segments: source.segmentsOf(1)?.map(({ fileNo }) => fileNo) ?? null,
  producers: source.sideOf(1)?.producers.length ?? null,
  aborted: source.abortedIn(1, 0, 6)?.length ?? null,
  index: [source.hasIntactBatches, source.firstOffset(1, 0), source.bytesIn(1, 5, 9)],
  hasAllLogs: source.hasAllLogs,
});
const INTACT = { fileNo: 3, segments: [1, 2], producers: 2, aborted: 2, index: [true, 4, 200], hasAllLogs: true };

test.each([
  ["meta", { fileNo: null }],
  ["segments", { segments: null }],
  ["producers", { producers: null }],
  ["blocks", { producers: null }],
  ["packed_state", { segments: null, producers: null }],
  ["aborted_transactions", { aborted: null }],
  ["batches_by_offset", { index: [false, null, null] }],
  ["partitions", {}],
  ["sqlite_autoindex_partitions_1", {}],
  ["partitions sqlite_autoindex_partitions_1", { hasAllLogs: false }],
])("a zeroed page of %s costs only %j", (tables, lost) => {
  expect(partsOf(sourceAfter("", ...tables.split(" ")))).toEqual({ ...INTACT, ...lost });
});

test.each([
  [FORMAT_4_TABLES.map((table) => `DROP TABLE ${table}`).join(";"), { segments: null, producers: null }],
  ["UPDATE aborted_transactions SET producer_id = 9 WHERE last_offset = 5", { aborted: null }],
  ["UPDATE partitions SET log_key = '!' || log_key WHERE id = 2", { hasAllLogs: false }],
  ["UPDATE partitions SET log_key = log_key || '!' WHERE id = 2", { hasAllLogs: false }],
])("%s costs only %j", (sql, lost) => {
  expect(partsOf(sourceAfter(sql))).toEqual({ ...INTACT, ...lost });
});

test("a log whose row is damaged is identified by its key", () => {
  const named = { ...descriptor(12), retentionClass: shardOfClass(LOG.retentionClass) };
  expect([...sourceAfter("UPDATE partitions SET checksum = 5 WHERE id = 2").logs.values()]).toMatchObject([
    { id: 1, descriptor: LOG, row: { logEnd: 6, segments: [] } },
    { id: 2, descriptor: named, row: null },
  ]);
  expect(sourceAfter("", "partitions").logs.get(named.key)!.descriptor).toEqual({ ...named, topicName: LOG.topicId });
});

test("batches are selected by their last offset, and a repeated one is damage", () => {
  const local = new LocalStorage().append(batchesAt([0, 2, 6], { records: 2 }));
  const columns =
    "partition_id, base_offset, last_offset, leader_epoch, max_timestamp_ms, record_count, size_bytes, crc, bytes";
  local.execute(1, `INSERT INTO batches SELECT 9, ${columns} FROM batches WHERE base_offset = 6`);
  const dir = crashedCopy(local);
  const entry = listDataFiles(dir)[0]!;
  expect(() => new SalvageSource({ ...entry, fileNo: 2 }, String)).toThrow(CorruptData);
  const source = new SalvageSource(entry, String);
  const offsets = (from: number, upTo: number) => Array.from(source.batches(1, from, upTo), (row) => row.base_offset);
  expect([offsets(1, 3), offsets(1, 4), offsets(2, 7), offsets(3, 3)]).toEqual([[0], [0, 2], [2], []]);
  expect(() => offsets(0, 9)).toThrow(CorruptData);
  source.close();
  expect([existsSync(`${entry.path}-shm`), openFilesIn(dir)]).toEqual([false, []]);
});

test("packed segments are returned in order, and none is trusted if their block is lost", () => {
  const local = new LocalStorage({ segmentRowsMax: 0 });
  for (const offset of numbers(0, 6)) local.append(batchesAt([offset])).rotate();
  local.storage.packAtStart();
  const entry = listDataFiles(stoppedCopy(local))[0]!;
  const found = ["", "DELETE FROM blocks"].map((sql) => {
    execute(entry.path, sql);
    const source = new SalvageSource(entry, String);
    source.close();
    return [source.segmentsOf(1)?.map(({ fileNo }) => fileNo), inspectFile(entry).logs !== null];
  });
  expect(found).toEqual([
    [numbers(1, 7), true],
    [undefined, false],
  ]);
});
