/**
 * The format of a task's file. Binary strings are stored as TEXT, which costs much less per call than a Buffer. UTF-8
 * preserves their order, and SQLite compares and returns text by its length, so zero bytes are safe.
 */
import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import Database from "better-sqlite3";
import type { Row } from "../core/state.ts";
import { CorruptStateError } from "./database-errors.ts";

/** "VStr". */
const APPLICATION_ID = 0x56_53_74_72;
const FORMAT_VERSION = 1;
/** Rows of up to 2 KB need no overflow page. */
const PAGE_BYTES = 8192;
/** Each checkpoint syncs the disk twice, so they should be rare. */
const CHECKPOINT_BYTES = 32 << 20;

const SCHEMA = `
  CREATE TABLE tables (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, row_count INTEGER NOT NULL);
  CREATE TABLE rows (
    table_id INTEGER NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (table_id, key)
  ) WITHOUT ROWID;
  CREATE TABLE positions (
    topic TEXT NOT NULL, partition INTEGER NOT NULL, topic_id TEXT NOT NULL, offset INTEGER NOT NULL,
    caught_up_ms INTEGER NOT NULL, PRIMARY KEY (topic, partition)
  ) WITHOUT ROWID;
  PRAGMA application_id = ${APPLICATION_ID};
  PRAGMA user_version = ${FORMAT_VERSION};`;

/** Opens or creates the file, reading only its first pages. */
export function openForWriting(path: string): Database.Database {
  mkdirSync(dirname(path), { recursive: true });
  const connection = new Database(path);
  try {
    const setting = (name: string) => connection.pragma(name, { simple: true }) as number;
    const [id, version] = [setting("application_id"), setting("user_version")];
    const isNew = id === 0 && setting("schema_version") === 0;
    if (!isNew && id !== APPLICATION_ID) throw new CorruptStateError(`${path} is not a state file of vitrine/streams`);
    if (!isNew && version !== FORMAT_VERSION)
      throw new CorruptStateError(`state file ${path} has format ${version}, but this version reads ${FORMAT_VERSION}`);
    // A power failure may lose the last commits, but with their positions, so the changelog supplies them again.
    connection.exec(`
      PRAGMA page_size = ${PAGE_BYTES};
      PRAGMA synchronous = NORMAL;
      PRAGMA journal_mode = WAL;
      PRAGMA mmap_size = 0;
      PRAGMA wal_autocheckpoint = ${CHECKPOINT_BYTES / PAGE_BYTES};
      PRAGMA journal_size_limit = ${2 * CHECKPOINT_BYTES};`);
    if (isNew) connection.exec(`BEGIN; ${SCHEMA} COMMIT;`);
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}

export function openForReading(path: string): Database.Database {
  const connection = new Database(path, { readonly: true, fileMustExist: true });
  // Every commit empties this connection's cache anyway.
  connection.pragma("cache_size = 32");
  return connection;
}

export function databaseBytes(connection: Database.Database): number {
  return (connection.pragma("page_count", { simple: true }) as number) * PAGE_BYTES;
}

export function tableName(store: string, part = ""): string {
  return `${store}/${part}`;
}

/** Greater than every binary string. */
export const AFTER_ALL_KEYS = "\u0100";

export interface ChangelogPosition {
  readonly topic: string;
  readonly partition: number;
  /** A topic that was created again has another id, and then the offset is meaningless. */
  readonly topicId: string;
  /** The next offset to restore. */
  readonly offset: number;
  /** When the state last had all of the log's records, or was empty. */
  readonly caughtUpMs: number;
}

type Range = [table: number, from: string, to: string];

/** A statement for this many rows costs half as much per row. */
export const BULK_ROWS = 32;

/** The table, key and value of each row. */
export type RowParameters = (number | string)[];

export interface RowWriter {
  /** Leaves existing rows as they are. */
  readonly insert: Database.Statement<RowParameters>;
  readonly replace: Database.Statement<RowParameters>;
}

export interface Statements {
  readonly get: Database.Statement<[table: number, key: string], string>;
  readonly scan: Database.Statement<[...Range, limit: number], Row>;
  readonly reverseScan: Statements["scan"];
  readonly writeOne: RowWriter;
  /** For `BULK_ROWS` rows. */
  readonly writeBulk: RowWriter;
  readonly delete: Database.Statement<[table: number, key: string]>;
  readonly deleteRange: Database.Statement<Range>;
  readonly tables: Database.Statement<[], { id: number; name: string; rowCount: number }>;
  readonly saveTable: Database.Statement<[id: number, name: string, rowCount: number]>;
  readonly positions: Database.Statement<[], ChangelogPosition>;
  readonly savePosition: Database.Statement<[ChangelogPosition]>;
}

export function prepareStatements(connection: Database.Database): Statements {
  // Without the unary plus and the cast, SQLite compiles the statement again whenever its parameters are bound.
  const range = "FROM rows WHERE table_id = +? AND key >= +? AND key < +?";
  const writer = (rows: number): RowWriter => {
    const values = `INTO rows VALUES ${Array.from({ length: rows }, () => "(?, ?, ?)").join()}`;
    return {
      insert: connection.prepare(`INSERT OR IGNORE ${values}`),
      replace: connection.prepare(`REPLACE ${values}`),
    };
  };
  const scan = (order: string) =>
    connection
      .prepare<[...Range, limit: number], Row>(`SELECT key, value ${range} ORDER BY key ${order} LIMIT CAST(? AS INT)`)
      .raw();
  return {
    get: connection.prepare<[number, string], string>("SELECT value FROM rows WHERE table_id = ? AND key = ?").pluck(),
    scan: scan("ASC"),
    reverseScan: scan("DESC"),
    writeOne: writer(1),
    writeBulk: writer(BULK_ROWS),
    delete: connection.prepare("DELETE FROM rows WHERE table_id = ? AND key = ?"),
    deleteRange: connection.prepare(`DELETE ${range}`),
    tables: connection.prepare("SELECT id, name, row_count AS rowCount FROM tables"),
    saveTable: connection.prepare("REPLACE INTO tables VALUES (?, ?, ?)"),
    positions: connection.prepare(
      "SELECT topic, partition, topic_id AS topicId, offset, caught_up_ms AS caughtUpMs FROM positions",
    ),
    savePosition: connection.prepare(
      "REPLACE INTO positions VALUES (@topic, @partition, @topicId, @offset, @caughtUpMs)",
    ),
  };
}
