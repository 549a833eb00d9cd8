/** Damages one stored batch on purpose, for the lab. It goes through SQLite, so that no other row can be affected. */
import type { FromStorage, ToStorage } from "../transfer/messages.ts";
import type { Storage } from "../writing/storage.ts";

const NEWEST_BATCH = `SELECT id, last_offset, bytes FROM batches
  WHERE partition_id = ? AND base_offset >= ? AND last_offset < ? ORDER BY base_offset DESC LIMIT 1`;

export function flipBit(storage: Storage, { key, upTo }: ToStorage & { type: "flip-bit" }): FromStorage {
  const skipped = (reason: string): FromStorage => {
    return { type: "log", level: "warn", message: `The lab flipped no bit in ${key}: ${reason}.`, fields: {} };
  };
  const log = storage.writer.logs.get(key);
  if (!log || storage.failed) return skipped("the log is not open");
  try {
    const { db } = storage.shards.activeFile(log.fileNo);
    const batch = db
      .prepare<[number, number, number], { id: number; last_offset: number; bytes: Buffer }>(NEWEST_BATCH)
      .get(log.id, Math.max(log.tailFrom, log.logStart), upTo);
    if (!batch) return skipped("its newest file has no committed batch");
    // The last byte of the last record's value, if it has no headers.
    batch.bytes[batch.bytes.length - 2]! ^= 1;
    db.prepare("UPDATE batches SET bytes = ? WHERE id = ?").run(batch.bytes, batch.id);
    return { type: "flipped", key, offset: batch.last_offset };
  } catch (error) {
    return skipped(String(error));
  }
}
