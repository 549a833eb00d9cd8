/** Damages one stored batch on purpose, for the lab. It goes through SQLite, so that no other row can be affected. */
import type { Database } from "better-sqlite3";
import type { LogState } from "../writing/log-state.ts";

/** Returns the last offset of the batch, or null if the log's newest file has no batch below `upTo`. */
export function flipBit(db: Database, { id, tailFrom, logStart }: LogState, upTo: number): number | null {
  const batch = db
    .prepare<[number, number, number], { id: number; last_offset: number; bytes: Buffer }>(
      `SELECT id, last_offset, bytes FROM batches WHERE partition_id = ? AND base_offset >= ? AND last_offset < ?
       ORDER BY base_offset DESC LIMIT 1`,
    )
    .get(id, Math.max(tailFrom, logStart), upTo);
  if (!batch) return null;
  // The last byte of the last record's value, if it has no headers.
  batch.bytes[batch.bytes.length - 2]! ^= 1;
  db.prepare("UPDATE batches SET bytes = ? WHERE id = ?").run(batch.bytes, batch.id);
  return batch.last_offset;
}
