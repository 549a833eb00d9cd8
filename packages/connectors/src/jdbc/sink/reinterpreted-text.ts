/**
 * Notices a source column whose copy still has its previous type, and would convert its values. PostgreSQL accepts many
 * texts and stores something else: 7 for '007', false for 'no', and a date for 'today'. There are two signs:
 *
 * - The field had another type in its topic's last change (IO49b).
 * - A text is not written as the column's type writes it (IO49a). This needs no stored type. Text alone is no error,
 *   because it is also the form of a decimal with `decimal.handling.mode=string`.
 */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { type Database, quoted } from "../database.ts";
import { type Cell, excerpt, kindOf } from "./cell.ts";
import type { FeedShape } from "./feed-shape.ts";
import { retypeStatement } from "./outdated-table.ts";
import type { RowChange } from "./row-change.ts";
import { StopError } from "./sink-options.ts";
import type { TargetColumn, TargetTable } from "./table-shapes.ts";

const INTEGER = /^(?:0|-?[1-9]\d*)$/;
const DECIMAL = /^(?:-?(?:0|[1-9]\d*)(?:\.\d+)?|nan|-?infinity)$/i;
const FLOAT = /^(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?|nan|-?infinity)$/i;
const DAY = /^(?:[+-]?\d{4,}-\d\d-\d\d|-?infinity$)/;
const CLOCK = /^\d\d:\d\d/;
const INTERVAL = /^(?:P.+|-?infinity|(?:[+-]?\d+ (?:year|mon|day)s? ?)*(?:[+-]?\d+:\d\d:\d\d(?:\.\d+)?)?)$/;

/** By PostgreSQL's internal name of the type. */
const OWN_FORMS: ReadonlyMap<string, Pick<RegExp, "test">> = new Map(
  Object.entries({
    int2: INTEGER,
    int4: INTEGER,
    int8: INTEGER,
    numeric: DECIMAL,
    float4: FLOAT,
    float8: FLOAT,
    bool: /^(?:true|false|t|f)$/,
    date: DAY,
    timestamp: DAY,
    timestamptz: DAY,
    time: CLOCK,
    timetz: CLOCK,
    interval: INTERVAL,
    uuid: /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/,
    jsonb: { test: isJsonbText },
  }),
);

/** Stored change events of 0.6 have these as text, without the column's type. */
const SPECIAL_VALUE = /^-?(?:NaN|[Ii]nfinity)$|^\{(?:\{|.*(?:NaN|[Ii]nfinity))/;

/** Throws if a field has a new type whose values its column would convert, as `integer` does with "007" (IO49b). */
export function admitTypes(feed: FeedShape, change: RowChange, table: TargetTable, database: Database): void {
  const kinds = new Map(feed.kinds);
  let hasChanged = false;
  for (const cell of [...change.keys, ...change.others]) {
    const column = table.column(cell.name);
    if (cell.type === null || column === undefined || column.generated === "computed") continue;
    const kind = cell.type.isArray ? `${cell.type.kind}[]` : cell.type.kind;
    const earlier = kinds.get(cell.name);
    if (kind === earlier) continue;
    if (earlier !== undefined && converts(database, column, cell)) {
      if (cell.value === null || (typeof cell.value === "string" && SPECIAL_VALUE.test(cell.value))) continue;
      throw new StopError(
        `the type of ${cell.name} was changed from ${earlier} to ${kind}, and the column would alter its values; ` +
          `${retypeFix(database, table, column, cell, change.keys.includes(cell))} and restart the task`,
      );
    }
    kinds.set(cell.name, kind);
    hasChanged = true;
  }
  if (hasChanged) feed.kinds = [...kinds].filter(([field]) => table.column(field) !== undefined);
}

function converts({ dialect }: Database, column: TargetColumn, { type }: Cell): boolean {
  const { kind, isArray } = type!;
  if (dialect === "sqlite") return kind === "text" && !isArray && parsesText(dialect, column);
  if (kind === "text") return parsesText(dialect, column) || (column.isArray && !isArray);
  if (kind === "jsontext") return column.type === "jsonb";
  return column.type === "bool" && kind !== "boolean";
}

/** Whether the column has a type that the sink creates, and stores what a text means instead of the text. */
function parsesText(dialect: Database["dialect"], { type }: TargetColumn): boolean {
  if (dialect === "sqlite") return /int|real|floa|doub|numeric|decimal|bool/.test(type);
  return OWN_FORMS.has(type) || type === "point" || type === "varbit";
}

function retypeFix(database: Database, table: TargetTable, column: TargetColumn, cell: Cell, isKey: boolean): string {
  if (database.dialect === "postgresql") return `run ${retypeStatement(database, table, column, cell.type!)}`;
  const [name, spare, alter] = [quoted(column.name), quoted(`${column.name}_text`), `ALTER TABLE ${table.sqlName}`];
  // SQLite can neither retype a column nor drop a key.
  if (isKey) return `move the rows to a table of the same name in which ${name} is TEXT,`;
  return (
    `run ${alter} ADD ${spare} TEXT; UPDATE ${table.sqlName} SET ${spare} = ${name}; ${alter} DROP ${name}; ` +
    `${alter} RENAME ${spare} TO ${name}`
  );
}

/** For a change event and a table in PostgreSQL. */
export function checkTextIsKept({ keys, others }: RowChange, table: TargetTable, database: Database): void {
  // A key of strings has no type header.
  for (const cell of keys) if (kindOf(cell, true) === "text") checkCell(cell, table, database);
  for (const cell of others) if (cell.type?.kind === "text") checkCell(cell, table, database);
}

function checkCell({ name, value }: Cell, table: TargetTable, database: Database): void {
  const column = table.column(name);
  const form = column?.generated === "computed" ? undefined : OWN_FORMS.get(column?.type ?? "");
  // For an array column, a string is a literal.
  if (column === undefined || form === undefined || column.isArray !== Array.isArray(value)) return;
  const isKept = (one: ConnectValue) => typeof one !== "string" || form.test(one);
  if (Array.isArray(value) ? value.every(isKept) : isKept(value)) return;
  const statement = retypeStatement(database, table, column, { kind: "text", isArray: column.isArray });
  throw new StopError(
    `the column ${quoted(column.name)} (${column.type}) cannot hold the text ${excerpt(value)} unchanged; the ` +
      `source's column differs, so run ${statement} and restart the task`,
  );
}

function isJsonbText(text: string): boolean {
  try {
    return jsonbText(JSON.parse(text, keepingDigits)) === text;
  } catch {
    return false;
  }
}

/** JSONB keeps the digits of a number, but not its exponent. */
function keepingDigits(_name: string, value: unknown, { source = "" }: { source?: string } = {}): unknown {
  return typeof value === "number" ? new Digits(/e/i.test(source) ? "" : source) : value;
}

class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** As PostgreSQL prints it, with shorter keys first. */
function jsonbText(value: unknown): string {
  if (value instanceof Digits) return value.text;
  if (Array.isArray(value)) return `[${value.map(jsonbText).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const members = Object.entries(value)
    .map(([key, member]) => ({ bytes: Buffer.from(key), text: `${JSON.stringify(key)}: ${jsonbText(member)}` }))
    .toSorted((a, b) => a.bytes.length - b.bytes.length || a.bytes.compare(b.bytes));
  return `{${members.map(({ text }) => text).join(", ")}}`;
}
