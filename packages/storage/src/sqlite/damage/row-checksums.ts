/** Checksums of the rows that are not batches (DF7). SQLite has none, and would return a flipped bit as data. */
import { crc32 } from "node:zlib";
import type { Database, Statement } from "better-sqlite3";
import { CorruptData } from "../disk/disk-errors.ts";

/** Bound values; better-sqlite3 takes Buffers over shared memory as blobs. */
export type Value = number | string | Uint8Array | null;

/** The columns that each table's `checksum` covers, in order. This and `checksumOf` are part of the storage format. */
const COLUMNS = {
  meta: "file_no shard created_ms commits next_partition_id staged_sequence".split(" "),
  partitions: `id log_key topic_name topic_id partition retention_class generation log_start log_end high_watermark
    max_timestamp_ms tail_from tail_bytes tail_max_timestamp_ms cleaned_to cleanings`.split(/\s+/),
  segments: "partition_id from_offset until_offset file_no size_bytes max_timestamp_ms aborted_from file_commits".split(
    " ",
  ),
  aborted_transactions: "partition_id last_offset first_offset producer_id last_stable_offset".split(" "),
  leader_epochs: "partition_id epoch start_offset".split(" "),
  producers: "partition_id producer_id producer_epoch last_seen_ms batches transaction_first_offset markers".split(" "),
  packed_state: "partition_id segment_bytes segments producers".split(" "),
  packed_epochs: "partition_id bytes".split(" "),
  purged_offsets: "partition_id purged_to".split(" "),
  arrivals: "partition_id marks".split(" "),
  leader_writes: "partition_id state".split(" "),
  quorum_state: "id leader_epoch leader_id voted_id voted_directory_id".split(" "),
  snapshots: "end_offset epoch bytes".split(" "),
};
export type CheckedTable = keyof typeof COLUMNS;

/** The cost of correcting a text grows with the square of its length. */
const CORRECTED_TEXT_LENGTH_MAX = 2_000;
const BULK_ROWS = 32;

export function checksumOf(values: readonly Value[]): number {
  let sum = 1;
  for (const value of values) {
    if (typeof value === "number") sum = mix(mix(sum, value | 0), Math.floor(value / 2 ** 32));
    else if (typeof value === "string") {
      for (let at = 0; at < value.length; at++) sum = mix(sum, value.charCodeAt(at));
      sum = mix(sum, value.length);
    } else sum = mix(sum, value === null ? -1 : crc32(value));
  }
  return sum >>> 0;
}

/** A bijection in each argument, so a change to one word always changes the checksum. */
function mix(sum: number, word: number): number {
  const first = Math.imul(sum ^ word, 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return second ^ (second >>> 16);
}

export interface RowWriter {
  run(...values: Value[]): void;
}

/** Inserts or replaces a row, given the values of its covered columns. */
export function prepareSave(db: Database, table: CheckedTable): RowWriter {
  const save = prepareInsert(db, table, 1);
  return { run: (...values) => void save.run(...values, checksumOf(values)) };
}

/** Like `prepareSave`, but inserts many rows per statement, which is faster. `flush` inserts the last ones. */
export function prepareBulkSave(db: Database, table: CheckedTable): RowWriter & { flush(): void } {
  const width = COLUMNS[table].length + 1;
  let saveFull: Statement | undefined;
  const held: Value[] = [];
  return {
    run(...values) {
      if (held.push(...values, checksumOf(values)) < BULK_ROWS * width) return;
      (saveFull ??= prepareInsert(db, table, BULK_ROWS)).run(...held.splice(0));
    },
    flush() {
      if (held.length > 0) prepareInsert(db, table, held.length / width).run(...held.splice(0));
    },
  };
}

function prepareInsert(db: Database, table: CheckedTable, rows: number): Statement {
  const columns = [...COLUMNS[table], "checksum"];
  const values = Array<string>(rows).fill(`(${columns.map(() => "?").join()})`);
  return db.prepare(`INSERT OR REPLACE INTO ${table} (${columns.join()}) VALUES ${values.join()}`);
}

/** Upgrades the tables of an earlier format. */
export function addChecksums(db: Database): void {
  db.function("checksum_of", { varargs: true }, (...values) => checksumOf(values as Value[]));
  const hasColumn = db.prepare<[string]>("SELECT 1 FROM pragma_table_info(?) WHERE name = 'checksum'");
  for (const [table, columns] of Object.entries(COLUMNS)) {
    if (!hasColumn.get(table)) db.exec(`ALTER TABLE ${table} ADD COLUMN checksum INTEGER`);
    db.exec(`UPDATE ${table} SET checksum = checksum_of(${columns.join()})`);
  }
}

/** Whether a result of `SELECT *` matches its checksum. Rows of earlier formats have none. */
export function isIntact(table: CheckedTable, row: object): boolean {
  return !("checksum" in row) || row.checksum === checksumOf(valuesOf(table, row));
}

/** Returns the row itself, or a corrected copy if one bit has flipped. Throws CorruptData for any other damage. */
export function verifiedRow<Row extends object>(table: CheckedTable, row: Row): Row {
  if (!("checksum" in row)) return row;
  // A column's name may be damaged. The checksum decides whether its value was 0.
  const unnamed = COLUMNS[table].find((column) => !Object.hasOwn(row, column));
  if (unnamed !== undefined) return verifiedRow(table, { ...row, [unnamed]: 0 });
  if (isIntact(table, row)) return row;
  const stored = row.checksum;
  const values = valuesOf(table, row);
  if (neighboursOf(checksumOf(values)).some((checksum) => checksum === stored)) return { ...row };
  for (const [at, column] of COLUMNS[table].entries())
    for (const value of neighboursOf(values[at] ?? null))
      if (checksumOf(values.with(at, value)) === stored) return { ...row, [column]: value };
  throw new CorruptData(`a row of the table ${table} has a wrong checksum`);
}

export function valuesOf(table: CheckedTable, row: object): Value[] {
  return COLUMNS[table].map((column) => (Reflect.get(row, column) as Value | undefined) ?? null);
}

/** The values that differ in one stored bit. Both signs are tried, because SQLite's integers vary in width. */
function neighboursOf(value: Value): Value[] {
  if (typeof value === "number")
    return Array.from({ length: 53 }, (_, bit) => [value + 2 ** bit, value - 2 ** bit]).flat();
  if (typeof value !== "string" || value.length > CORRECTED_TEXT_LENGTH_MAX) return [];
  return value.split("").flatMap((character, at) => {
    const code = character.charCodeAt(0);
    // A flipped top bit is invalid UTF-8, which hides the other seven bits.
    const codes =
      code < 128
        ? Array.from({ length: 7 }, (_, bit) => code ^ (1 << bit))
        : Array.from({ length: 128 }, (_, other) => other);
    return codes.map((other) => value.slice(0, at) + String.fromCharCode(other) + value.slice(at + 1));
  });
}
