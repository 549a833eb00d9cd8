/** The rows and keys that a pull query holds: in memory up to a budget, and then in a temporary database (XV7). */
import Database from "better-sqlite3";
import { internalSerde } from "../formats/internal.ts";
import { SqlError } from "../language/errors.ts";
import type { SqlType } from "../language/types.ts";
import { sizeOf } from "../values/size.ts";
import type { Row } from "../values/value.ts";
import { SCRATCH_BYTES_MAX } from "../views/limits.ts";

const PAGE_BYTES = 4096;
/** Nothing is ever rolled back, and the file is deleted when it is closed. */
const SETUP = `
  PRAGMA page_size = ${PAGE_BYTES};
  PRAGMA journal_mode = MEMORY;
  PRAGMA cache_size = -8192;
  PRAGMA max_page_count = ${SCRATCH_BYTES_MAX / PAGE_BYTES};
  BEGIN;`;
/** The rows in memory are sorted without a pause. */
export const SORT_BYTES_MAX = 4 * 1024 ** 2;
const READ_ROWS = 200;
const READ_BYTES = 256 * 1024;
const ENTRY_OVERHEAD_BYTES = 240;
const KEY_OVERHEAD_BYTES = 96;

interface Entry {
  readonly key: string;
  /** Counts the added rows from 0. */
  readonly id: number;
  readonly row: Row;
}

type Stored = [key: string, id: number, row: string];

export interface DiskTable {
  /** Replaces the row with the same key and id. */
  put(key: string, id: number, row: Row): void;
  /** Adds a key without a row. Returns whether it is new. */
  addKey(key: string): boolean;
  has(key: string): boolean;
  /** All entries, or those with this key, ordered by key and id. */
  entries(key?: string): Iterable<Entry>;
  firstAfter(key: string): Entry | undefined;
  drop(): void;
}

export class Scratch {
  /** The memory that the query's operators may still take. */
  freeBytes: number;
  #database: Database.Database | null = null;
  #tables = 0;

  constructor(memoryBytes: number) {
    this.freeBytes = memoryBytes;
  }

  createTable(types: readonly SqlType[]): DiskTable {
    const database = (this.#database ??= new Database("").exec(SETUP));
    const name = `t${this.#tables++}`;
    database.exec(`CREATE TABLE ${name} (key TEXT, id INTEGER, row TEXT, PRIMARY KEY (key, id)) WITHOUT ROWID`);
    const serde = internalSerde(types);
    const replace = database.prepare<Stored>(`INSERT OR REPLACE INTO ${name} VALUES (?, ?, ?)`);
    const insertKey = database.prepare<[string]>(`INSERT OR IGNORE INTO ${name} VALUES (?, 0, '')`);
    const find = database.prepare<[string]>(`SELECT 1 FROM ${name} WHERE key = ?`).pluck();
    // SQLite would compile the statement again for each value of a plain parameter in LIMIT or a range.
    const select = (where: string) =>
      database
        .prepare<[string, number, number], Stored>(`SELECT * FROM ${name} WHERE ${where} ORDER BY key, id LIMIT ? + 0`)
        .raw();
    const after = select("(key, id) > (?, ?)");
    const equal = select("key = concat(?) AND id > ? + 0");
    let largestBytes = 1;
    return {
      put(key, id, row) {
        const stored = serde.toBinaryString(row);
        largestBytes = Math.max(largestBytes, key.length + stored.length);
        replace.run(key, id, stored);
      },
      addKey: (key) => insertKey.run(key).changes > 0,
      has: (key) => find.get(key) !== undefined,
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
      firstAfter(key) {
        const stored = after.get(key, Number.MAX_SAFE_INTEGER, 1);
        return stored && { key: stored[0], id: stored[1], row: serde.fromBinaryString(stored[2]) };
      },
      // A full database rolls the transaction back, and the table with it.
      drop: () => {
        if (database.inTransaction) database.exec(`DROP TABLE ${name}`);
      },
    };
  }

  close(): void {
    this.#database?.close();
  }
}

/** A collection whose first items are in memory, and whose later ones are on disk. */
abstract class Spilling {
  size = 0;
  disk: DiskTable | null = null;
  readonly #scratch: Scratch;
  readonly #types: readonly SqlType[];
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(scratch: Scratch, types: readonly SqlType[] = [], bytesMax = Infinity) {
    this.#scratch = scratch;
    this.#types = types;
    // Half of the rest stays free, so that a small collection never finds the memory taken by a large one.
    this.#bytesMax = Math.min(bytesMax, scratch.freeBytes / 2);
  }

  drop(): void {
    this.#scratch.freeBytes += this.#bytes;
    this.disk?.drop();
  }

  /** Returns null if it has reserved the memory for an item of this size. */
  diskFor(bytes: number): DiskTable | null {
    if (this.disk !== null || this.#bytes + bytes > this.#bytesMax || bytes > this.#scratch.freeBytes / 2)
      return (this.disk ??= this.#scratch.createTable(this.#types));
    this.#bytes += bytes;
    this.#scratch.freeBytes -= bytes;
    return null;
  }
}

export class KeySet extends Spilling {
  readonly #keys = new Set<string>();

  has(key: string): boolean {
    return this.#keys.has(key) || this.disk?.has(key) === true;
  }

  /** Returns whether the key is new. */
  add(key: string): boolean {
    if (this.#keys.has(key)) return false;
    const disk = this.diskFor(KEY_OVERHEAD_BYTES + key.length);
    if (disk === null) this.#keys.add(key);
    else if (!disk.addKey(key)) return false;
    this.size++;
    return true;
  }
}

/** Rows by a sort key, and then by arrival. */
export class RowIndex extends Spilling {
  readonly #entries = new Map<string, Entry[]>();

  add(key: string, row: Row): void {
    const id = this.size++;
    const disk = this.disk ?? this.diskFor(ENTRY_OVERHEAD_BYTES + key.length + 2 * sizeOf(row));
    if (disk !== null) return disk.put(key, id, row);
    const known = this.#entries.get(key);
    if (known === undefined) this.#entries.set(key, [{ key, id, row }]);
    else known.push({ key, id, row });
  }

  *find(key: string): Iterable<Entry> {
    yield* this.#entries.get(key) ?? [];
    if (this.disk !== null) yield* this.disk.entries(key);
  }

  *sorted(): Iterable<Entry> {
    const keys = [...this.#entries.keys()].toSorted();
    let at = 0;
    for (const entry of this.disk?.entries() ?? []) {
      while (at < keys.length && keys[at]! <= entry.key) yield* this.#entries.get(keys[at++]!)!;
      yield entry;
    }
    while (at < keys.length) yield* this.#entries.get(keys[at++]!)!;
  }
}

/** Rows that are appended in the order of their keys. */
export class SortedRows extends Spilling {
  readonly #entries: Entry[] = [];

  append(key: string, row: Row): void {
    const id = this.size++;
    const disk = this.disk ?? this.diskFor(ENTRY_OVERHEAD_BYTES + key.length + 2 * sizeOf(row));
    if (disk === null) this.#entries.push({ key, id, row });
    else disk.put(key, id, row);
  }

  firstAfter(key: string): Entry | undefined {
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#entries[middle]!.key > key) high = middle;
      else low = middle + 1;
    }
    return this.#entries[low] ?? this.disk?.firstAfter(key);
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
