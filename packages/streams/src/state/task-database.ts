/**
 * One task's state and changelog positions in a SQLite file. Writes stay in an open transaction until `commit`, so the
 * file only ever has committed state, and a crash needs no cleanup.
 */
import { rmSync, statSync } from "node:fs";
import type { Database } from "better-sqlite3";
import { StreamsError } from "../api/errors.ts";
import type { ByteTable, TaskStorage } from "../core/state.ts";
import { CorruptStateError, databaseError } from "./database-errors.ts";
import {
  type ChangelogPosition,
  databaseBytes,
  openForReading,
  openForWriting,
  prepareStatements,
  type Statements,
  tableName,
} from "./database-format.ts";
import { type Session, SqliteTable } from "./sqlite-table.ts";

/** The page caches of all open files in this process together. The operating system caches the rest. */
const PAGE_CACHE_KIB = 32 * 1024;
const MIN_PAGE_CACHE_KIB = 128;
const WRITE_BUFFER_BYTES = 1 << 20;
/** After a crash, SQLite reads the whole WAL before the file can be used. */
const MAX_WAL_BYTES = 128 << 20;

/** With the size of each one's page cache. */
const openConnections = new Map<Database, number>();

/** The shares are rounded, so that opening many files does not resize all of them each time. */
function sharePageCache(): void {
  const shareKib =
    MIN_PAGE_CACHE_KIB * Math.max(1, Math.floor(PAGE_CACHE_KIB / MIN_PAGE_CACHE_KIB / openConnections.size));
  for (const [connection, sizeKib] of openConnections) {
    if (sizeKib !== shareKib) connection.pragma(`cache_size = -${shareKib}`);
    openConnections.set(connection, shareKib);
  }
}

function fileBytes(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** All methods throw `StreamsError`s. After one, only `rollback` and `close` succeed. */
export class TaskDatabase implements TaskStorage {
  readonly path: string;
  readonly #connection: Database;
  readonly #statements: Statements;
  readonly #tables = new Map<string, SqliteTable>();
  readonly #session: Session = {
    statements: () => this.#begin(),
    buffered: (bytes) => {
      this.#bufferedBytes += bytes;
      if (this.#bufferedBytes > WRITE_BUFFER_BYTES) this.#drain();
    },
    failed: (cause) => (this.#failure ??= databaseError(this.path, cause)),
  };
  #reader: { readonly connection: Database; readonly session: Session } | null = null;
  #isInTransaction = false;
  #bufferedBytes = 0;
  #sizeBytes: number;
  #isWalFull = false;
  /** SQLite may have rolled back after an error, so later writes must not be committed. */
  #failure: StreamsError | null = null;

  constructor(path: string, connection: Database) {
    this.path = path;
    this.#connection = connection;
    this.#statements = prepareStatements(connection);
    this.#sizeBytes = databaseBytes(connection);
    for (const { id, name, rowCount } of this.#statements.tables.all()) {
      const table = new SqliteTable(this.#session, id, rowCount);
      table.committedRowCount = rowCount;
      this.#tables.set(name, table);
    }
    openConnections.set(connection, 0);
    sharePageCache();
  }

  /** Whether the open transaction is so large that the task should commit before its interval ends. */
  get isCommitDue(): boolean {
    return this.#isWalFull;
  }

  table(store: string, part?: string): ByteTable {
    const name = tableName(store, part);
    if (!this.#tables.has(name)) this.#tables.set(name, new SqliteTable(this.#session, this.#tables.size + 1, 0));
    return this.#tables.get(name)!;
  }

  /** A read-only view of the last commit. Use it before the next commit. */
  committed(): TaskStorage {
    const { session } = this.#guard(() => (this.#reader ??= this.#openReader()));
    return {
      table: (store, part) => {
        const table = this.#tables.get(tableName(store, part));
        return new SqliteTable(session, table?.id ?? 0, table?.committedRowCount ?? 0);
      },
    };
  }

  /** As last committed. */
  positions(): ChangelogPosition[] {
    return this.#guard(() => this.#statements.positions.all());
  }

  /** Commits all writes together with these positions. Other positions stay as they are. */
  commit(positions: Iterable<ChangelogPosition>): void {
    this.#drain();
    this.#guard(() => {
      const { saveTable, savePosition } = this.#begin();
      for (const [name, { id, rowCount, committedRowCount }] of this.#tables)
        if (rowCount !== committedRowCount) saveTable.run(id, name, rowCount);
      for (const position of positions) savePosition.run(position);
      this.#connection.exec("COMMIT");
      this.#sizeBytes = databaseBytes(this.#connection);
      this.#isInTransaction = false;
      for (const table of this.#tables.values()) table.committedRowCount = table.rowCount;
      this.#truncateFullWal();
    });
  }

  /** Discards the writes since the last commit. Stores cache parts of their state, so create them again. */
  rollback(): void {
    for (const table of this.#tables.values()) table.rollback();
    this.#bufferedBytes = 0;
    this.#isInTransaction = false;
    this.#guard(() => {
      if (this.#connection.inTransaction) this.#connection.exec("ROLLBACK");
      this.#truncateFullWal();
    });
    if (!(this.#failure instanceof CorruptStateError)) this.#failure = null;
  }

  /** As last committed. It excludes the WAL, which grows with every commit even if the state does not. */
  sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Discards uncommitted writes. A file that proved corrupt is deleted, so that the next start restores it. */
  close(): void {
    if (!openConnections.delete(this.#connection)) return;
    this.#reader?.connection.close();
    this.#connection.close();
    sharePageCache();
    if (this.#failure instanceof CorruptStateError) deleteTaskDatabase(this.path);
  }

  /** Reads run in the transaction too, because otherwise each would lock and unlock the file. */
  #begin(): Statements {
    if (this.#failure !== null) throw this.#failure;
    if (!this.#isInTransaction) this.#connection.exec("BEGIN");
    this.#isInTransaction = true;
    return this.#statements;
  }

  #drain(): void {
    this.#bufferedBytes = 0;
    for (const table of this.#tables.values()) table.drain();
    this.#isWalFull = this.#guard(() => fileBytes(`${this.path}-wal`)) > MAX_WAL_BYTES;
  }

  #truncateFullWal(): void {
    if (this.#isWalFull) this.#connection.pragma("wal_checkpoint(TRUNCATE)");
    this.#isWalFull = false;
  }

  #openReader(): { connection: Database; session: Session } {
    const connection = openForReading(this.path);
    const statements = prepareStatements(connection);
    const session: Session = {
      statements: () => statements,
      buffered() {
        throw new StreamsError("the committed state is read-only");
      },
      failed: (cause) => databaseError(this.path, cause),
    };
    return { connection, session };
  }

  #guard<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      throw this.#session.failed(error);
    }
  }
}

/** Creates the file and its directory if necessary. Throws a `CorruptStateError` if the file must be deleted. */
export function openTaskDatabase(path: string): TaskDatabase {
  let connection: Database | null = null;
  try {
    connection = openForWriting(path);
    return new TaskDatabase(path, connection);
  } catch (error) {
    connection?.close();
    throw databaseError(path, error);
  }
}

/** The file must be closed. */
export function deleteTaskDatabase(path: string): void {
  // SQLite discards a WAL that has no database, whereas a database without its WAL could be half checkpointed.
  for (const suffix of ["", "-wal", "-shm"]) rmSync(path + suffix, { force: true });
}
