import { randomBelow, seededRandom } from "@vitrine/core";
import type { LogOp } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { KIB, LocalStorage, LOG, numbers } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";

/** Two logs share a file, and the third has its own. */
const LOGS = [LOG, descriptor(4), descriptor(9, "another-class")];

function generateAppends(seed: number): LogOp[] {
  const random = seededRandom(seed);
  const below = (end: number) => randomBelow(random, end);
  const logEnds = LOGS.map(() => 0);
  // Runs of every length up to three groups, so that groups end at a change of log, of file, and at a large batch.
  return numbers(0, 30).flatMap(() => {
    const at = below(LOGS.length);
    return numbers(0, 1 + below(48)).map((): LogOp => {
      const sizeBytes = below(40) === 0 ? 9 * KIB + below(KIB) : 61 + below(400);
      const spec = { baseOffset: logEnds[at]!, records: 1 + below(3), sizeBytes, timestampMs: below(10_000) };
      logEnds[at]! += spec.records;
      return { type: "append", key: LOGS[at]!.key, batch: makeBatch(spec) };
    });
  });
}

function storedRows(commits: readonly (readonly LogOp[])[]): unknown[][] {
  const local = new LocalStorage().commit(...LOGS.slice(1).map((log): LogOp => ({ type: "create", descriptor: log })));
  for (const ops of commits) local.commit(...ops);
  const files = new Set(LOGS.map((log) => local.activeFile(log)));
  expect(files.size).toBe(2);
  const select = `SELECT id, partition_id, base_offset, last_offset, leader_epoch, max_timestamp_ms, record_count,
    size_bytes, crc, hex(bytes) FROM batches ORDER BY id`;
  return Array.from(files, ({ db }) => db.prepare(select).all());
}

test.each([1, 2])("batches that are committed together have the same rows as when each is alone (seed %d)", (seed) => {
  const appends = generateAppends(seed);
  const together = storedRows([appends]);
  expect(together.flat()).toHaveLength(appends.length);
  expect(together).toEqual(storedRows(appends.map((append) => [append])));
});
