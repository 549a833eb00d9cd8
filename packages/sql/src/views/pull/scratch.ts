/** A pull query's temporary SQLite database, in which it sorts, groups and joins without holding the rows in memory. */
import Database from "better-sqlite3";
import { internalSerde } from "../../formats/internal.ts";
import { SqlError } from "../../language/errors.ts";
import type { SqlType } from "../../language/types.ts";
import type { Row } from "../../values/value.ts";
import { SCRATCH_BYTES_MAX } from "../limits.ts";

const PAGE_BYTES = 4096;
/** Nothing is ever rolled back, and the file is deleted when it is closed. */
const SETUP = `
  PRAGMA page_size = ${PAGE_BYTES};
  PRAGMA journal_mode = MEMORY;
  PRAGMA cache_size = -8192;
  PRAGMA max_page_count = ${SCRATCH_BYTES_MAX / PAGE_BYTES};
  BEGIN;`;

interface Entry {
  readonly key: string;
  /** Counts the added rows from 0. */
  readonly id: number;
  readonly row: Row;
}

/** Rows ordered by a sort key, and then by arrival. */
export interface SortedRows {
  /** The number of added rows. */
  readonly size: number;
  add(key: string, row: Row): void;
  /** Deletes the rows whose keys are larger than those of the first `count`. Returns the largest remaining key. */
  keepFirst(count: number): string;
  /** All entries, or those with this key. */
  entries(key?: string): Iterable<Entry>;
}

type Stored = [key: string, id: number, row: string];

const READ_ROWS = 200;
const READ_BYTES = 256 * 1024;

export class Scratch {
  #database: Database.Database | null = null;
  #tables = 0;

  createTable(types: readonly SqlType[]): SortedRows {
    const database = (this.#database ??= new Database("").exec(SETUP));
    const name = `t${this.#tables++}`;
    database.exec(`CREATE TABLE ${name} (key TEXT, id INTEGER, row TEXT, PRIMARY KEY (key, id)) WITHOUT ROWID`);
    const serde = internalSerde(types);
    const insert = database.prepare<Stored>(`INSERT INTO ${name} VALUES (?, ?, ?)`);
    const keyAt = database.prepare<[number], string>(`SELECT key FROM ${name} ORDER BY key LIMIT 1 OFFSET ?`).pluck();
    const deleteAfter = database.prepare<[string]>(`DELETE FROM ${name} WHERE key > ?`);
    // SQLite would compile the statement again for each value of a plain LIMIT parameter.
    const select = (where: string) =>
      database
        .prepare<[string, number, number], Stored>(`SELECT * FROM ${name} WHERE ${where} ORDER BY key, id LIMIT ? + 0`)
        .raw();
    const after = select("(key, id) > (?, ?)");
    const equal = select("key = ? AND id > ?");
    let size = 0;
    let largestBytes = 1;
    return {
      get size() {
        return size;
      },
      add(key, row) {
        const stored = serde.toBinaryString(row);
        largestBytes = Math.max(largestBytes, key.length + stored.length);
        insert.run(key, size++, stored);
      },
      keepFirst(count) {
        const last = keyAt.get(count - 1)!;
        deleteAfter.run(last);
        return last;
      },
      // An open statement would block writes to the other tables, so each page is read to its end.
      *entries(only) {
        let [key, id] = [only ?? "", -1];
        const count = Math.min(READ_ROWS, Math.ceil(READ_BYTES / largestBytes));
        for (;;) {
          const page = (only === undefined ? after : equal).all(key, id, count);
          for (const stored of page) {
            [key, id] = stored;
            yield { key, id, row: serde.fromBinaryString(stored[2]) };
          }
          if (page.length < count) return;
        }
      },
    };
  }

  close(): void {
    this.#database?.close();
  }
}

/** The error for a client, if this one comes from a full database. */
export function scratchError(error: unknown): SqlError | null {
  if (!(error instanceof Database.SqliteError) || error.code !== "SQLITE_FULL") return null;
  const limit = `${SCRATCH_BYTES_MAX / 1024 ** 2} MiB`;
  return new SqlError(
    `the pull query needs more than ${limit} of temporary space, or the disk is full; ` +
      "add a WHERE or LIMIT clause, or compute the result with CREATE TABLE AS SELECT",
  );
}
