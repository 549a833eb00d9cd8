/** A SQLite file, accessed in the task's own thread. */
import { statSync } from "node:fs";
import SqliteFile from "better-sqlite3";
import { LruMap } from "@vitrine/core";
import type { SqliteAddress } from "./connection-url.ts";
import type { Column, ColumnType, Cursor, Database, ListedTable, SqlRow, SqlValue, Table } from "./database.ts";
import { PROGRESS_TABLE, qualified, quoted } from "./database.ts";
import type { ColumnKind } from "./field-type.ts";
import { epochUsOf } from "./time-zone.ts";

const BUSY_TIMEOUT_MS = 5_000;
const STATEMENTS_MAX = 200;

/** Every other kind is TEXT, which keeps all digits of a decimal. */
const TYPES = new Map<ColumnKind, string>([
  ["integer", "INTEGER"],
  ["boolean", "INTEGER"],
  ["number", "NUMERIC"],
  ["real", "REAL"],
  ["float", "REAL"],
  ["bytes", "BLOB"],
]);

export function openSqlite({ path, pragmas }: SqliteAddress, access: "read" | "write"): Database {
  const file = new SqliteFile(path, { timeout: BUSY_TIMEOUT_MS, readonly: access === "read" });
  try {
    for (const [name, value] of pragmas)
      if (access === "write" || name === "busy_timeout") file.pragma(`${name} = ${value}`);
    file.defaultSafeIntegers();
    file.function("epoch_us", { deterministic: true, safeIntegers: true }, (value: SqlValue, zone: string) =>
      value === null ? null : epochUsOf(value, zone),
    );
  } catch (error) {
    file.close();
    throw error;
  }
  return new SqliteDatabase(file);
}

function declaredType(declared: string | null): ColumnType {
  const [, type = "", precision, scale = "0"] = /^([^(]*)(?:\(\s*(\d+)\s*(?:,\s*(\d+))?)?/.exec(declared ?? "")!;
  const digits = precision === undefined ? null : { precision: Number(precision), scale: Number(scale) };
  return { type: type.trim().toLowerCase(), isArray: false, precision: null, scale: null, ...digits };
}

type ColumnInfo = [name: string, type: string, notNull: bigint, initial: SqlValue, key: bigint, hidden: bigint];

class SqliteDatabase implements Database {
  readonly dialect = "sqlite";
  readonly #file: SqliteFile.Database;
  readonly #statements = new LruMap<string, SqliteFile.Statement<[SqlRow]>>(STATEMENTS_MAX);

  constructor(file: SqliteFile.Database) {
    this.#file = file;
  }

  async table(parts: readonly string[]): Promise<Table | null> {
    const name = parts.join(".");
    const info = 'SELECT name, type, "notnull", dflt_value, pk, hidden FROM pragma_table_xinfo(?) WHERE hidden <> 1';
    const rows = (await this.query(info, [name])) as ColumnInfo[];
    if (rows.length === 0) return null;
    const keyCount = rows.filter((row) => row[4] > 0n).length;
    const columns = rows.map(([column, type, notNull, initial, key, hidden]): Column => {
      const isRowId = key > 0n && keyCount === 1 && type.toLowerCase() === "integer";
      return {
        ...declaredType(type),
        name: column,
        isNullable: notNull === 0n && !isRowId,
        hasDefault: initial !== null,
        generated: hidden > 0n ? "computed" : isRowId ? "serial" : "no",
      };
    });
    const references = `SELECT 1 FROM sqlite_schema s, pragma_foreign_key_list(s.name) k
      WHERE s.type = 'table' AND k."table" = ? COLLATE NOCASE`;
    const isReferenced = (await this.query(references, [name])).length > 0;
    const constraints = `SELECT 1 FROM pragma_index_list(?) WHERE "unique" AND origin <> 'pk'
      UNION ALL SELECT 1 FROM pragma_foreign_key_list(?)
      UNION ALL SELECT 1 FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE`;
    const isOrderSensitive = isReferenced || (await this.query(constraints, [name, name, name])).length > 0;
    return { sqlName: qualified([name]), columns, isOrderSensitive, isReferenced };
  }

  async tables(): Promise<readonly ListedTable[]> {
    const sql = `SELECT name, upper(type) FROM sqlite_schema
      WHERE type IN ('table', 'view') AND name NOT GLOB 'sqlite_*' AND name <> ? ORDER BY 1`;
    const rows = (await this.query(sql, [PROGRESS_TABLE.join("_")])) as [string, string][];
    return rows.map(([name, type]) => ({ schema: "", name, type }));
  }

  /** SQLite has no table ids; any schema change, or another file, may mean another table. */
  async tableIdentity(): Promise<string> {
    const [version] = await this.query("PRAGMA schema_version");
    return `${statSync(this.#file.name).ino}/${version!.join("")}`;
  }

  columnType(kind: ColumnKind, isArray: boolean): string {
    return (isArray ? undefined : TYPES.get(kind)) ?? "TEXT";
  }

  placeholder(): string {
    return "?";
  }

  async execute(sql: string, values: SqlRow = []): Promise<number> {
    return this.#prepared(sql).run(values).changes;
  }

  async executeRows(statement: (rowCount: number) => string, rows: readonly SqlRow[]): Promise<void> {
    const prepared = this.#prepared(statement(1));
    for (const row of rows) prepared.run(row);
  }

  async query(sql: string, values: SqlRow = []): Promise<readonly SqlRow[]> {
    return this.#prepared(sql).raw().all(values) as SqlRow[];
  }

  /** Copies the result to a temporary file, because an open statement would lock the database's writers out. */
  async openCursor(sql: string, values: SqlRow = []): Promise<Cursor> {
    // A statement is compiled against the cached schema, which only a read refreshes.
    await this.query("SELECT 1 FROM sqlite_schema LIMIT 1");
    const described = this.#file.prepare(sql).columns();
    const columns = described.map(({ name, type }) => ({ ...declaredType(type), name }));
    this.#file.exec(`CREATE TEMP TABLE vitrine_polled (${columns.map((_, index) => `c${index}`).join(", ")})`);
    this.#file.prepare<[SqlRow]>(`INSERT INTO temp.vitrine_polled ${sql}`).run(values);
    const page = this.#file.prepare("SELECT * FROM temp.vitrine_polled WHERE rowid > ? ORDER BY rowid LIMIT ?").raw();
    let fetched = 0;
    return {
      columns,
      fetch: async (count) => {
        const rows = page.all(fetched, count) as SqlRow[];
        fetched += rows.length;
        return rows;
      },
      close: async () => void this.#file.exec("DROP TABLE temp.vitrine_polled"),
    };
  }

  async isReadable(): Promise<boolean> {
    return true;
  }

  async referrer(tables: readonly Table[]): Promise<string | null> {
    if (this.#file.pragma("foreign_keys", { simple: true }) === 0n) return null;
    const own = new Set(tables.map(({ sqlName }) => sqlName.toLowerCase()));
    const isOwn = (name: string) => own.has(quoted(name).toLowerCase());
    const sql = `SELECT s.name, k."table", json_group_array(k."from")
      FROM sqlite_schema s, pragma_foreign_key_list(s.name) k WHERE s.type = 'table' GROUP BY s.name, k.id`;
    for (const [name, referred, columns] of (await this.query(sql)) as [string, string, string][]) {
      if (isOwn(name) || !isOwn(referred)) continue;
      const condition = (JSON.parse(columns) as string[]).map((one) => `${quoted(one)} IS NOT NULL`).join(" AND ");
      if ((await this.query(`SELECT 1 FROM ${quoted(name)} WHERE ${condition} LIMIT 1`)).length > 0) return name;
    }
    return null;
  }

  async deleteAll(tables: readonly Table[]): Promise<void> {
    // Until the end of the transaction.
    if (tables.length > 1) this.#file.pragma("defer_foreign_keys = on");
    for (const { sqlName } of tables) await this.execute(`DELETE FROM ${sqlName}`);
  }

  async begin(): Promise<void> {
    // A deferred transaction that reads first would fail on a busy database without waiting.
    await this.execute("BEGIN IMMEDIATE");
  }

  async close(): Promise<void> {
    this.#file.close();
  }

  #prepared(sql: string): SqliteFile.Statement<[SqlRow]> {
    return this.#statements.get(sql) ?? this.#statements.put(sql, this.#file.prepare<[SqlRow]>(sql));
  }
}
