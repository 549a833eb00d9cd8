/** The database interface of the sink and the source. Names are always quoted, and values are always bound. */
import type { ColumnKind } from "./field-type.ts";

export type SqlValue = null | number | bigint | string | Uint8Array;
export type SqlRow = readonly SqlValue[];
/** Returns the SQL for a number of rows. */
export type RowsStatement = (rowCount: number) => string;

export interface ColumnType {
  /** PostgreSQL: the name of the base type, or of an array's element type. SQLite: the declared type in lower case. */
  readonly type: string;
  readonly isArray: boolean;
  /** The declared digits of a numeric type, and the declared fraction digits of a numeric or time type. */
  readonly precision: number | null;
  readonly scale: number | null;
}

export interface Column extends ColumnType {
  readonly name: string;
  readonly isNullable: boolean;
  readonly hasDefault: boolean;
  /** `computed` columns cannot be written, and `always` columns cannot be updated. */
  readonly generated: "no" | "serial" | "always" | "computed";
}

export interface Table {
  /** Quoted, for statements. */
  readonly sqlName: string;
  readonly columns: readonly Column[];
  /** Whether constraints or triggers may depend on the order of changes to different rows. */
  readonly isOrderSensitive: boolean;
  /** Whether a foreign key points to it. */
  readonly isReferenced: boolean;
}

export interface ListedTable {
  /** Empty in SQLite. */
  readonly schema: string;
  readonly name: string;
  readonly type: string;
}

export interface Cursor {
  readonly columns: readonly (ColumnType & { readonly name: string })[];
  /** PostgreSQL returns every value as text. */
  fetch(count: number): Promise<readonly SqlRow[]>;
  close(): Promise<void>;
}

/** `transient`: the same call may succeed later. `record`: the data is at fault. `fatal`: the configuration is. */
export type ErrorClass = "transient" | "record" | "fatal";

export interface Database {
  readonly dialect: "postgresql" | "sqlite";
  /** `parts` is a table name, with its schema first if it has one. null: there is no such table. */
  table(parts: readonly string[]): Promise<Table | null>;
  tables(): Promise<readonly ListedTable[]>;
  /** Changes when the table is recreated, and may change when it is rewritten. */
  tableIdentity(table: Table): Promise<string>;
  columnType(kind: ColumnKind, isArray: boolean): string;
  /** The placeholder for the value with this zero-based index. Placeholders must appear in order. */
  placeholder(index: number): string;
  /** Returns the number of changed rows. */
  execute(sql: string, values?: SqlRow): Promise<number>;
  /**
   * Applies the rows in order. `areIndependent`: no constraint or trigger notices where a statement ends, as a foreign
   * key does if a row refers to a later one.
   */
  executeRows(statement: RowsStatement, rows: readonly SqlRow[], areIndependent?: boolean): Promise<void>;
  query(sql: string, values?: SqlRow): Promise<readonly SqlRow[]>;
  /** Reads a consistent result with bounded memory. One cursor can be open at a time. */
  openCursor(sql: string, values?: SqlRow): Promise<Cursor>;
  isReadable(table: Table): Promise<boolean>;
  /** The name of a table other than these with a row that refers to one of them; null: there is none. */
  referrer(tables: readonly Table[]): Promise<string | null>;
  /** Deletes all rows of tables that may refer to each other. */
  deleteAll(tables: readonly Table[]): Promise<void>;
  /** Starts a transaction, which `COMMIT` or `ROLLBACK` ends. */
  begin(): Promise<void>;
  close(): Promise<void>;
}

/** Where the sinks store their progress. In SQLite, which has no schemas, the parts are joined by an underscore. */
export const PROGRESS_TABLE = ["_vitrine", "sink_progress"] as const;

export const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`;

export const qualified = (parts: readonly string[]) => parts.map((part) => quoted(part)).join(".");
