import { sameRow, type Row } from "./columns.ts";

/** The tables that views are served from. */
export type TableName =
  | "clusters"
  | "nodes"
  | "metrics"
  | "topics"
  | "partitions"
  | "quorum"
  | "groups"
  | "group_partitions"
  | "clients"
  | "producers"
  | "writers"
  | "fetchers"
  | "last_writes"
  | "client_errors"
  | "transactions"
  | "client_metrics"
  | "compactions"
  | "damage"
  | "repair_events"
  /** A broker's reports on the groups that it coordinates; see node-rows.ts. */
  | "coordinators"
  | "coordinated"
  | "commits";

/** A table's changes since a version. "lost" means that tombstones were evicted, and the reader needs a snapshot. */
export type TableChanges = { readonly rows: readonly Row[]; readonly gone: readonly string[] } | "lost";

/**
 * A row or its tombstone. A table's entries form a linked list in version order, so a tick reads only the changes.
 * Invariant: older.version < version < newer.version.
 */
interface Entry {
  readonly key: string;
  /** Null for a tombstone, and JSON in `PACKED_TABLES`. */
  row: Row | string | null;
  version: number;
  older: Entry | null;
  newer: Entry | null;
}

interface Table {
  readonly entries: Map<string, Entry>;
  newest: Entry | null;
  oldest: Entry | null;
  /** Live rows. */
  size: number;
  tombstones: number;
  /** The version of the newest evicted tombstone. Readers at an older version may have missed a removal. */
  floor: number;
}

/** The tombstone limit per table. Beyond it, the oldest are evicted. */
const TOMBSTONES_MAX = 10_000;
/** They have rows for every group, which are rarely read twice. As JSON, these take a third of the memory. */
const PACKED_TABLES: ReadonlySet<TableName> = new Set(["coordinated", "commits"]);

const unpacked = (row: Row | string): Row => (typeof row === "string" ? (JSON.parse(row) as Row) : row);

/**
 * Keyed rows that are updated in place and share one version counter, which every actual change increments. Writers may
 * set rows at any rate; readers request the changes since the version they hold. Nothing is copied per tick, and the
 * only state per reader is that version.
 */
export class LiveTables {
  #version = 0;
  readonly #tables = new Map<TableName, Table>();
  readonly #infos = new Map<string, { value: unknown; text: string; version: number }>();
  #infoRemovedAt = 0;
  #expiringVersion = 0;
  readonly #tombstonesMax: number;
  readonly #onChange: (() => void) | undefined;

  /** `onChange` is called during each change, so it must not read the tables. */
  constructor(options: { readonly tombstonesMax?: number; readonly onChange?: () => void } = {}) {
    this.#onChange = options.onChange;
    this.#tombstonesMax = options.tombstonesMax ?? TOMBSTONES_MAX;
  }

  /** The version of the latest change. */
  get version(): number {
    return this.#version;
  }

  /** Inserts or replaces a row, and returns whether it changed. The caller must not mutate the row afterwards. */
  set(table: TableName, key: string, cells: Row): boolean {
    const row = PACKED_TABLES.has(table) ? JSON.stringify(cells) : cells;
    const stored = this.#table(table);
    const entry = stored.entries.get(key);
    if (entry === undefined) {
      const created: Entry = { key, row, version: 0, older: null, newer: null };
      stored.entries.set(key, created);
      stored.size++;
      this.#append(stored, created);
      return true;
    }
    if (typeof entry.row === "string" ? entry.row === row : entry.row !== null && sameRow(entry.row, cells))
      return false;
    if (entry.row === null) {
      stored.tombstones--;
      stored.size++;
    }
    entry.row = row;
    this.#unlink(stored, entry);
    this.#append(stored, entry);
    return true;
  }

  /** Returns whether the row existed. */
  remove(table: TableName, key: string): boolean {
    const stored = this.#table(table);
    const entry = stored.entries.get(key);
    if (entry === undefined || entry.row === null) return false;
    entry.row = null;
    stored.size--;
    stored.tombstones++;
    this.#unlink(stored, entry);
    this.#append(stored, entry);
    // A tenth at once, because each search passes all older live rows.
    if (stored.tombstones > this.#tombstonesMax) this.#dropTombstones(stored, Math.ceil(this.#tombstonesMax * 0.9));
    return true;
  }

  /** Evicts the tombstones that existed at the previous call. A reader that is further behind needs a snapshot. */
  expireTombstones(): void {
    for (const table of this.#tables.values()) this.#dropTombstones(table, 0, this.#expiringVersion);
    this.#expiringVersion = this.#version;
  }

  get(table: TableName, key: string): Row | undefined {
    const row = this.#tables.get(table)?.entries.get(key)?.row;
    return row ? unpacked(row) : undefined;
  }

  size(table: TableName): number {
    return this.#tables.get(table)?.size ?? 0;
  }

  /** Version of the newest change in one table; 0: never written. */
  tableVersion(table: TableName): number {
    const stored = this.#tables.get(table);
    return Math.max(stored?.newest?.version ?? 0, stored?.floor ?? 0);
  }

  /** Iterates over live rows, least recently changed first. The table must not be modified during iteration. */
  *rows(table: TableName): IterableIterator<Row> {
    for (let entry = this.#tables.get(table)?.oldest ?? null; entry !== null; entry = entry.newer) {
      if (entry.row !== null) yield unpacked(entry.row);
    }
  }

  snapshot(table: TableName, filter?: (row: Row, key: string) => boolean): Row[] {
    const rows: Row[] = [];
    for (let entry = this.#tables.get(table)?.oldest ?? null; entry !== null; entry = entry.newer) {
      const row = entry.row === null ? null : unpacked(entry.row);
      if (row !== null && (filter === undefined || filter(row, entry.key))) rows.push(row);
    }
    return rows;
  }

  /** Returns the rows changed and keys removed after `version`, in time proportional to the number of changes. */
  changesSince(
    table: TableName,
    version: number,
    filter?: { row(row: Row, key: string): boolean; gone(key: string): boolean },
  ): TableChanges {
    const stored = this.#tables.get(table);
    if (stored === undefined) return { rows: [], gone: [] };
    if (version < stored.floor) return "lost";
    const rows: Row[] = [];
    const gone: string[] = [];
    for (let entry = stored.newest; entry !== null && entry.version > version; entry = entry.older) {
      const row = entry.row === null ? null : unpacked(entry.row);
      if (row === null) {
        if (filter === undefined || filter.gone(entry.key)) gone.push(entry.key);
      } else if (filter === undefined || filter.row(row, entry.key)) rows.push(row);
    }
    rows.reverse();
    return { rows, gone: gone.reverse() };
  }

  /** Sets a view's `info` document. It is compared as JSON, so it should be small. */
  setInfo(name: string, value: unknown): boolean {
    const text = JSON.stringify(value);
    const stored = this.#infos.get(name);
    if (stored?.text === text) return false;
    this.#infos.set(name, { value, text, version: this.#nextVersion() });
    return true;
  }

  removeInfo(name: string): boolean {
    if (!this.#infos.delete(name)) return false;
    this.#infoRemovedAt = this.#nextVersion();
    return true;
  }

  /**
   * Returns a document and the version of its last change. A missing one is null, with the version of the latest
   * removal.
   */
  info(name: string): { readonly value: unknown; readonly version: number } {
    return this.#infos.get(name) ?? { value: null, version: this.#infoRemovedAt };
  }

  #nextVersion(): number {
    this.#onChange?.();
    return ++this.#version;
  }

  #table(name: TableName): Table {
    let table = this.#tables.get(name);
    if (table === undefined) {
      table = { entries: new Map(), newest: null, oldest: null, size: 0, tombstones: 0, floor: 0 };
      this.#tables.set(name, table);
    }
    return table;
  }

  #append(table: Table, entry: Entry): void {
    entry.version = this.#nextVersion();
    entry.older = table.newest;
    entry.newer = null;
    if (table.newest !== null) table.newest.newer = entry;
    else table.oldest = entry;
    table.newest = entry;
  }

  #unlink(table: Table, entry: Entry): void {
    if (entry.older !== null) entry.older.newer = entry.newer;
    else table.oldest = entry.newer;
    if (entry.newer !== null) entry.newer.older = entry.older;
    else table.newest = entry.older;
  }

  #dropTombstones(table: Table, retainedCount: number, versionMax = Infinity): void {
    for (let entry = table.oldest; entry !== null && entry.version <= versionMax && table.tombstones > retainedCount;) {
      const { newer } = entry;
      if (entry.row === null) {
        this.#unlink(table, entry);
        table.entries.delete(entry.key);
        table.tombstones--;
        table.floor = Math.max(table.floor, entry.version);
      }
      entry = newer;
    }
  }
}
