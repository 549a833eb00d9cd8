/** Reads and verifies the state in one database file, without changing its contents (DF7, DF8). */
import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs";
import Database from "better-sqlite3";
import type { CheckedTable } from "../damage/row-checksums.ts";
import { CorruptData, isDamage, unlessDamaged } from "../disk/disk-errors.ts";
import { locking } from "../disk/foreign-locks.ts";
import { reading } from "../disk/read-errors.ts";
import { rollbackJournalPath } from "../files/file-names.ts";
import { openReadOnly } from "../files/open-existing.ts";
import type { FileEntry } from "../files/shards.ts";
import { type MetaRow, prepareFormat3Statements, prepareStatements } from "../files/statements.ts";
import type { LogState, SideTables } from "../writing/log-state.ts";
import { hasTable, loadSideTables, rowsOf, SIDE_TABLES, statesIn } from "./load-logs.ts";
import { hasFormat4Tables } from "../files/schema.ts";
import { verifyOwnBlocks } from "./load-blocks.ts";

/** In SQLite's header. Above 2, SQLite treats the file as read-only. */
const WRITE_VERSION_AT = 18;

/** A part that cannot be trusted is null. */
export interface InspectedFile extends FileEntry {
  /** It has no tables, as after a crash during its creation. */
  readonly isBlank: boolean;
  /** Why the file must not be written again; null if it is intact. */
  readonly problem: string | null;
  readonly meta: MetaRow | null;
  readonly logs: readonly LogState[] | null;
  readonly side: ReadonlyMap<number, SideTables> | null;
}

export class Inspection {
  readonly db: Database.Database;
  problem: string | null = null;
  readonly #corrected = new Set<CheckedTable>();

  constructor(path: string) {
    const isWritable = byteAt(path, WRITE_VERSION_AT) <= 2;
    // A writable connection rolls back an interrupted commit and leaves no WAL behind, but would checkpoint one.
    const readonly = existsSync(`${path}-wal`) && !hasHotJournal(path);
    const db = new Database(path, { readonly, fileMustExist: true, timeout: 1000 });
    try {
      db.pragma("trusted_schema=OFF");
      db.pragma("cell_size_check=ON");
      db.prepare("SELECT 1 FROM sqlite_schema").get();
      if (!isWritable) this.problem = "its header is corrupt";
      this.db = db;
    } catch (error) {
      db.close();
      if (!isDamage(error)) throw error;
      this.problem = error.message;
      this.db = openReadOnly(path);
    }
  }

  readonly onCorrected = (table: CheckedTable): void => {
    this.#corrected.add(table);
    this.problem ??= `a bit has flipped in the table ${table}`;
  };

  /** Returns null if the read meets damage, or if rows may be missing from the tables. */
  read<Result>(tables: readonly CheckedTable[], read: () => Result): Result | null {
    try {
      const result = read();
      for (const table of tables) if (!this.#corrected.has(table) && hasTable(this.db, table)) this.#checkPages(table);
      return result;
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.problem = error.message;
      return null;
    }
  }

  #checkPages(table: CheckedTable): void {
    const report = unlessDamaged(() => String(this.db.pragma(`integrity_check(${table})`, { simple: true })));
    if (report === "ok") return;
    this.problem ??= `the table ${table} is corrupt`;
    // Only `partitions` has an index. Damage to that loses no row, and its entries show whether a row is missing.
    if (table === "partitions") {
      const root = this.db
        .prepare<[string], number>("SELECT rootpage FROM sqlite_schema WHERE name = ?")
        .pluck()
        .get(table);
      const count = (how: string) =>
        this.db.prepare<[], number>(`SELECT count(log_key) FROM partitions ${how}`).pluck().get()!;
      const indexed = unlessDamaged(() => count("INDEXED BY sqlite_autoindex_partitions_1"));
      if (
        indexed === null ? !new RegExp(`(?:Tree|page) ${root}\\b`).test(report ?? "") : indexed <= count("NOT INDEXED")
      )
        return;
    }
    throw new CorruptData(`the table ${table} is corrupt`);
  }
}

/** `more` reads further parts on the same connection. Throws the errors that are not damage, such as a full disk. */
export function inspectFile<More>(
  entry: FileEntry,
  more?: (inspection: Inspection, file: InspectedFile) => More,
): InspectedFile & { readonly more?: More | undefined } {
  return locking(entry.path, () => reading(entry.path, () => inspect(entry, more)));
}

function inspect<More>(
  entry: FileEntry,
  more: ((inspection: Inspection, file: InspectedFile) => More) | undefined,
): InspectedFile & { readonly more?: More | undefined } {
  const unread = { ...entry, meta: null, logs: null, side: null };
  const sizeBytes = statSync(entry.path, { throwIfNoEntry: false })?.size;
  if (!sizeBytes) return { ...unread, isBlank: true, problem: sizeBytes === 0 ? "it is empty" : "it is missing" };
  let db: Database.Database | undefined;
  try {
    const inspection = new Inspection(entry.path);
    ({ db } = inspection);
    // Undoing the first commit leaves no page with a rollback journal, and one with a WAL.
    if (Number(db.pragma("page_count", { simple: true })) <= 1 && inspection.problem === null)
      return { ...unread, isBlank: true, problem: "it has no tables" };
    const meta = inspection.read([], () => metaOf(inspection, entry));
    const logs = inspection.read(["partitions", "segments", "packed_state"], () => {
      // A damaged page of the schema can hide all newer tables, and the logs would then lack their older segments.
      if (meta?.format_version === 4 && !hasFormat4Tables(inspection.db)) throw new CorruptData("it lacks tables");
      const states = statesIn(inspection, entry.fileNo);
      verifyOwnBlocks(inspection.db, entry.fileNo, states, "segments");
      return states;
    });
    const side = inspection.read(SIDE_TABLES, () => {
      verifyOwnBlocks(inspection.db, entry.fileNo, logs ?? [], "producers");
      return loadSideTables(inspection);
    });
    // This finds a damaged name in the schema.
    if (meta && ("checksum" in meta || meta.format_version >= 3))
      inspection.read(["meta"], () =>
        (hasFormat4Tables(inspection.db) ? prepareStatements : prepareFormat3Statements)(inspection.db),
      );
    const file = { ...entry, isBlank: false, problem: null, meta, logs, side };
    return { ...file, more: more?.(inspection, file), problem: inspection.problem };
  } catch (error) {
    if (!isDamage(error)) throw error;
    return { ...unread, isBlank: false, problem: error.message };
  } finally {
    db?.close();
  }
}

export function metaOf(inspection: Inspection, { fileNo, shard }: FileEntry): MetaRow {
  const [meta] = rowsOf<MetaRow>(inspection, "meta");
  if (meta?.file_no !== fileNo || meta.shard !== shard)
    throw new CorruptData("its meta row is missing or names another file");
  return meta;
}

/** The switch to a WAL is a commit with a rollback journal, so a power failure just after it can leave both. */
function hasHotJournal(path: string): boolean {
  const journal = rollbackJournalPath(path);
  return existsSync(journal) && byteAt(journal, 0) !== 0;
}

/** Closing a descriptor drops the process's locks on the file, so this runs before any connection is open. */
function byteAt(path: string, position: number): number {
  const fd = openSync(path, "r");
  try {
    const byte = Buffer.alloc(1);
    readSync(fd, byte, 0, 1, position);
    return byte[0]!;
  } finally {
    closeSync(fd);
  }
}
