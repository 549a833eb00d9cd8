/** A change bound to the columns of its table, and the SQL that applies it. */
import { type SinkRecord, jsonOf } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import { type Database, type SqlRow, type SqlValue, quoted } from "../database.ts";
import type { Cell } from "./cell.ts";
import type { RowChange } from "./row-change.ts";
import type { InsertMode, SinkOptions } from "./sink-options.ts";
import type { TargetColumn, TargetTable } from "./table-shapes.ts";

export interface RowStep {
  readonly type: InsertMode | "delete";
  /** An insert whose key is the record's offset. */
  readonly skipsDuplicates: boolean;
  readonly table: TargetTable;
  /** The first `keyCount` are the key. */
  readonly columns: readonly TargetColumn[];
  readonly keyCount: number;
  readonly values: SqlRow;
  /** Columns that must keep their values. */
  readonly kept: readonly TargetColumn[];
  readonly otherKey: SqlRow | null;
  /**
   * What the halves of a key change share. Without a log position it is the partition: only there does a create follow
   * its own delete for certain.
   */
  readonly pairing: string;
}

export function rowStep(change: RowChange, record: SinkRecord, table: TargetTable, options: SinkOptions): RowStep {
  const { keys, otherKey, others, unavailable, origin, lsn } = table.hasJsonKeys ? withWholeKey(change) : change;
  const type = change.type === "write" ? change.insertMode : "delete";
  const bound = (cell: Cell) => table.column(cell.name)!.bind(cell, origin);
  const columns = keys.map(({ name }) => table.column(name)!);
  const values = keys.map(bound);
  for (const cell of others) {
    const column = table.column(cell.name);
    if (column === undefined || column.generated === "computed") continue;
    columns.push(column);
    values.push(column.bind(cell, origin));
  }
  const kept: TargetColumn[] = [];
  for (const { name } of unavailable) {
    const column = table.column(name);
    if (column !== undefined && column.generated !== "computed") kept.push(column);
  }
  if (type === "upsert" && origin === "json" && columns.length < table.columns.length)
    for (const column of table.columns)
      if (
        isCleared(column) &&
        options.isWanted(record.topic, column.name) &&
        !columns.includes(column) &&
        !kept.includes(column)
      ) {
        columns.push(column);
        values.push(null);
      }
  return {
    type,
    skipsDuplicates: change.keyMode === "kafka",
    table,
    columns,
    keyCount: keys.length,
    values,
    kept,
    otherKey: otherKey?.map(bound) ?? null,
    pairing: otherKey === null ? "" : String(lsn ?? `partition ${record.original.partition}`),
  };
}

function withWholeKey(change: RowChange): RowChange {
  const { keys, keyText, otherKey } = change;
  if (keyText === null) return change;
  const whole = (value: string) => keys.map(({ name }) => ({ name, type: null, value }));
  const fields = otherKey && objectOf(otherKey.map(({ name, value, encoded }) => [name, encoded ?? value]));
  return { ...change, keys: whole(keyText), otherKey: fields && whole(jsonOf(fields)) };
}

/** An upsert replaces its row (IO41). Columns that the database fills, such as a creation time, are left alone. */
const isCleared = (column: TargetColumn) => column.isNullable && !column.hasDefault && column.generated === "no";

export const keyOf = ({ values, keyCount }: RowStep) => values.slice(0, keyCount);

const keyText = (value: SqlValue) => (value instanceof Uint8Array ? Buffer.from(value).toString("hex") : String(value));

/** Identifies a row among those whose keys have the same columns. */
export function idInTable(step: RowStep): string {
  return step.keyCount === 1 ? keyText(step.values[0]!) : rowId(step.table, keyOf(step));
}

/** Identifies a row among those of all tables. */
export function rowId(table: TargetTable, key: SqlRow): string {
  return JSON.stringify([table.sqlName, ...key.map(keyText)]);
}

/** The same for both halves of a key change. */
export function moveId(step: RowStep): string {
  const keys = step.type === "delete" ? [...keyOf(step), ...step.otherKey!] : [...step.otherKey!, ...keyOf(step)];
  return rowId(step.table, [...keys, step.pairing]);
}

export const nameList = (columns: readonly TargetColumn[]) => columns.map(({ name }) => quoted(name)).join(", ");

/** `"a" = $1`, `"b" = $2`, with placeholders numbered from `first`. */
export function equalities(database: Database, columns: readonly TargetColumn[], first: number): string[] {
  return columns.map(({ name }, index) => `${quoted(name)} = ${database.placeholder(first + index)}`);
}

/** Inserts, upserts or deletes `rowCount` rows that have the columns of `step`. */
export function statementFor(database: Database, step: RowStep, rowCount: number): string {
  const { type, table, columns, keyCount, skipsDuplicates } = step;
  const rows = (text: (first: number) => string) =>
    Array.from({ length: rowCount }, (_, row) => `(${text(row * columns.length)})`);
  if (type === "delete")
    return `DELETE FROM ${table.sqlName} WHERE ${rows((first) => equalities(database, columns, first).join(" AND ")).join(" OR ")}`;
  if (columns.length === 0) return `INSERT INTO ${table.sqlName} DEFAULT VALUES`;
  const overriding = columns.some(({ generated }) => generated === "always") ? " OVERRIDING SYSTEM VALUE" : "";
  const values = rows((first) => columns.map((_, index) => database.placeholder(first + index)).join(", "));
  const insert = `INSERT INTO ${table.sqlName} (${nameList(columns)})${overriding} VALUES ${values.join(", ")}`;
  if (type === "insert" && !skipsDuplicates) return insert;
  const updated = type === "insert" ? [] : columns.slice(keyCount).filter(({ generated }) => generated !== "always");
  const assignments = updated.map(({ name }) => `${quoted(name)} = excluded.${quoted(name)}`).join(", ");
  const action = updated.length === 0 ? "NOTHING" : `UPDATE SET ${assignments}`;
  return `${insert} ON CONFLICT (${nameList(columns.slice(0, keyCount))}) DO ${action}`;
}
