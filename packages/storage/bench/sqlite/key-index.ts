/**
 * Measures the cost and benefit of the key index. Prints one JSON line per result.
 *
 * Usage: node packages/storage/bench/sqlite/key-index.ts [million records]
 */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { buildBatch, type Compression, hashOfKeyText } from "@vitrine/protocol";
import Database from "better-sqlite3";
import { findKey } from "../../src/sqlite/key-index/find-key.ts";
import { RecentKeys } from "../../src/sqlite/key-index/recent-keys.ts";
import { keyIndexPath } from "../../src/sqlite/files/file-names.ts";
import { KeyIndexBuilder } from "../../src/sqlite/key-index/key-index-builder.ts";
import { ReadFiles } from "../../src/sqlite/reading/read-files.ts";

const records = Number(process.argv[2] ?? 1) * 1e6;

const ROWS: readonly { readonly perBatch: number; readonly compression: Compression }[] = [
  { perBatch: 1, compression: "none" },
  { perBatch: 100, compression: "none" },
  { perBatch: 100, compression: "lz4" },
];

const cpuMs = (work: () => void) => {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
};

for (const { perBatch, compression } of ROWS) {
  const dir = mkdtempSync(join(process.env["BENCH_DIR"] ?? tmpdir(), "vitrine-keys-"));
  const path = join(dir, "data-bench-000001.db");
  const db = new Database(path);
  db.exec(
    `CREATE TABLE batches (id INTEGER PRIMARY KEY, partition_id INTEGER, base_offset INTEGER, last_offset INTEGER, max_timestamp_ms INTEGER,
       record_count INTEGER, size_bytes INTEGER, bytes BLOB);
     CREATE INDEX batches_by_offset ON batches (partition_id, base_offset, last_offset, max_timestamp_ms, size_bytes)`,
  );
  const insert = db.prepare("INSERT INTO batches VALUES (NULL, 1, ?, ?, 1, ?, ?, ?)");
  db.transaction(() => {
    for (let at = 0; at < records; at += perBatch) {
      const batch = buildBatch(
        Array.from({ length: perBatch }, (_, i) => ({
          key: Buffer.from(`customer-${(at + i) * 7}`),
          value: Buffer.from(`{"id":${at + i},"total":12.5,"note":"something of a usual length, as orders have it"}`),
          timestampMs: 1e12 + at + i,
        })),
        { baseOffset: at, compression },
      );
      insert.run(at, at + perBatch - 1, perBatch, batch.length, batch);
    }
  })();
  db.close();
  const files = new ReadFiles();
  const extents = [
    { fileNo: 1, fromOffset: 0, untilOffset: Infinity, maxTimestampMs: 1, sizeBytes: 0, abortedFrom: Infinity, path },
  ];
  const find = (n: number) => {
    const search = { hash: hashOfKeyText(`customer-${n * 7}`), order: "newest", from: Offset(0) } as const;
    for (let upTo = Offset(records); upTo > 0;) {
      const result = findKey(files, new RecentKeys(), {
        type: "find-key",
        id: 1,
        key: "k",
        partitionId: 1,
        extents,
        search: { ...search, upTo },
      });
      if (result.spans.length > 0) return;
      upTo = result.reached;
    }
    throw new Error(`${n} was not found`);
  };
  const scanMs = cpuMs(() => find(5));
  let longestStepMs = 0;
  const buildMs = cpuMs(() => {
    const builder = new KeyIndexBuilder(files, path, []);
    for (let isDone = false; !isDone;) {
      const beganMs = performance.now();
      isDone = builder.step();
      longestStepMs = Math.max(longestStepMs, performance.now() - beganMs);
    }
  });
  const lookupMs = cpuMs(() => {
    for (let n = 0; n < 1000; n++) find(Math.floor((n * records) / 1000));
  });
  console.log(
    JSON.stringify({
      perBatch,
      compression,
      records,
      dataMb: Math.round(statSync(path).size / 1e6),
      indexBytesPerRecord: Number((statSync(keyIndexPath(path)).size / records).toFixed(2)),
      buildCpuSecondsPerMillion: Number((buildMs / 1000 / (records / 1e6)).toFixed(2)),
      longestStepMs: Math.round(longestStepMs),
      scanCpuMs: Math.round(scanMs),
      lookupCpuMs: Number((lookupMs / 1000).toFixed(3)),
    }),
  );
  files.forgetAll();
  rmSync(dir, { recursive: true });
}
