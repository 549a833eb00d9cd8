/** The columns of the target tables, which are created or added if the settings allow it (IO43). */
import { LruMap } from "@vitrine/core";
import { type Column, type Database, type Table, qualified, quoted } from "../database.ts";
import { type Binder, binderFor } from "./column-value.ts";
import { type Cell, kindOf, objectIn } from "./cell.ts";
import { stringIn } from "./key-cells.ts";
import type { RowChange } from "./row-change.ts";
import { RecordError, type SinkOptions } from "./sink-options.ts";

export interface TargetColumn extends Column {
  readonly bind: Binder;
}

export interface TargetTable extends Table {
  readonly columns: readonly TargetColumn[];
  readonly column: (field: string) => TargetColumn | undefined;
  /** Whether its key column holds whole record keys, such as `{"id":7}` or `"EU"`, instead of their content. */
  readonly hasJsonKeys: boolean;
}

export class MissingColumnError extends RecordError {}

const CACHED_TABLES_MAX = 1_000;
const SAMPLED_KEYS = 20;

const asciiLowerCase = (name: string) => name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());

export class TableShapes {
  readonly #database: Database;
  readonly #options: SinkOptions;
  readonly #tables = new LruMap<string, TargetTable>(CACHED_TABLES_MAX);

  constructor(database: Database, options: SinkOptions) {
    this.#database = database;
    this.#options = options;
  }

  /** The table, if it is known to have every column that the change needs. */
  known(change: RowChange): TargetTable | undefined {
    const table = this.#tables.get(change.table);
    return table !== undefined && missingIn(table, change).length === 0 ? table : undefined;
  }

  forget(): void {
    this.#tables.clear();
  }

  /** Reads the table's definition and makes it fit. null: it does not exist, so there is nothing to delete. */
  async prepare(change: RowChange): Promise<TargetTable | null> {
    const { createsTables, addsColumns, names } = this.#options;
    let table = await this.read(change.table);
    if (table === null && createsTables === false)
      throw new RecordError(`it does not exist; create it, or set ${names.createTables}`);
    if (table === null && change.type !== "write") return null;
    if (table === null && createsTables === null && change.isAmbiguous)
      throw new RecordError(
        "it does not exist, and the record has a key that may or may not identify a row; for one row per key, name " +
          `the key's columns in ${names.keyFields}; for one row per record, set insert.mode=insert`,
      );
    table ??= await this.#alter(change.table, this.#createStatement(change), () => true);
    for (const cell of missingIn(table, change)) {
      if (change.keys.includes(cell))
        throw new MissingColumnError(
          `it has no column for the key field ${cell.name}; check ${names.keyFields}, or rename the key column as in the source`,
        );
      if (!addsColumns)
        throw new MissingColumnError(
          `it has no column ${cell.name}; add it, set ${names.addColumns}, or select fields with ${names.selectFields}`,
        );
      const statement = `ALTER TABLE ${table.sqlName} ADD COLUMN ${this.#definition(cell, false)}`;
      table = await this.#alter(change.table, statement, (altered) => altered.column(cell.name) !== undefined);
    }
    return table;
  }

  #createStatement({ table, keys, others, unavailable }: RowChange): string {
    const typed = [...others, ...unavailable].filter((cell) => kindOf(cell, false) !== null);
    const lines = [
      ...keys.map((cell) => `${this.#definition(cell, true)} NOT NULL`),
      ...typed.map((cell) => this.#definition(cell, false)),
    ];
    if (lines.length === 0) throw new RecordError("it does not exist, and the record has no field to create it from");
    if (keys.length > 0) lines.push(`PRIMARY KEY (${keys.map(({ name }) => quoted(this.#folded(name))).join(", ")})`);
    return `CREATE TABLE IF NOT EXISTS ${qualified(this.parts(table))} (${lines.join(", ")})`;
  }

  #definition(cell: Cell, isKey: boolean): string {
    if (this.#database.dialect === "postgresql" && Buffer.byteLength(cell.name) > 63)
      throw new RecordError(`the field name ${cell.name} is longer than 63 bytes; rename it with ReplaceField`);
    const type = this.#database.columnType(kindOf(cell, isKey)!, cell.type?.isArray ?? false);
    return `${quoted(this.#folded(cell.name))} ${type}`;
  }

  /** Another task may make the same change at the same time, so the resulting definition decides. */
  async #alter(name: string, statement: string, isDone: (table: TargetTable) => boolean): Promise<TargetTable> {
    const failure = await this.#database.execute(statement).then(
      () => null,
      (error: unknown) => error,
    );
    const table = await this.read(name);
    if (table !== null && isDone(table)) return table;
    throw failure ?? new RecordError("it was changed again while it was being altered");
  }

  /** null: it does not exist. */
  async read(name: string): Promise<TargetTable | null> {
    const database = this.#database;
    const found =
      (await database.table(this.parts(name))) ??
      (this.#options.foldsNames ? await database.table(name.split(".")) : null);
    if (found === null) return null;
    const columns = found.columns.map((column) => ({ ...column, bind: binderFor(database.dialect, column) }));
    const exact = new Map(columns.map((column) => [column.name, column]));
    const ignoresCase = database.dialect === "sqlite" || this.#options.foldsNames;
    const lowerCase = new Map(ignoresCase ? columns.map((column) => [asciiLowerCase(column.name), column]) : []);
    const column = (field: string) => exact.get(field) ?? lowerCase.get(asciiLowerCase(field));
    const table = { ...found, columns, column, hasJsonKeys: await this.#hasJsonKeys(found, column) };
    return this.#tables.put(name, table);
  }

  /** An existing table may store a text key whole. In another form, changes would not find their rows (IO44a). */
  async #hasJsonKeys(table: Table, columnOf: TargetTable["column"]): Promise<boolean> {
    const { keyMode, keyFields } = this.#options;
    if ((keyMode ?? "record_key") !== "record_key" || keyFields.length !== 1) return false;
    const column = columnOf(keyFields[0]!);
    if (column === undefined || !/text|char/.test(column.type)) return false;
    // A sink that only inserts may lack the privilege to read.
    if (!(await this.#database.isReadable(table))) return false;
    const sample = `SELECT ${quoted(column.name)} FROM ${table.sqlName} LIMIT ${SAMPLED_KEYS}`;
    const keys = (await this.#database.query(sample)).map(([key]) => (typeof key === "string" ? key : ""));
    if (keys.length === 0) return false;
    return Object.hasOwn(objectIn(keys[0]!) ?? {}, keyFields[0]!) || keys.every((key) => stringIn(key) !== null);
  }

  /** The name's parts as a created table gets them. */
  parts(name: string): readonly string[] {
    return this.#database.dialect === "sqlite" ? [name] : this.#folded(name).split(".");
  }

  #folded(name: string): string {
    return this.#options.foldsNames && this.#database.dialect === "postgresql" ? asciiLowerCase(name) : name;
  }
}

/** A null without a type needs no column. */
function missingIn(table: TargetTable, { keys, others, unavailable }: RowChange): Cell[] {
  const missing: Cell[] = [];
  for (const cell of keys) if (table.column(cell.name) === undefined) missing.push(cell);
  for (const cell of unavailable) if (table.column(cell.name) === undefined) missing.push(cell);
  for (const cell of others)
    if (table.column(cell.name) === undefined && !cell.isOptional && kindOf(cell, false) !== null) missing.push(cell);
  return missing;
}
