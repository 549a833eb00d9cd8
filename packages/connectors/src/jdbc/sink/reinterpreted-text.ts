/**
 * Notices a source column that has become text while its copy still has the earlier type (IO49a). PostgreSQL would
 * accept many of its values and store others: 7 for '007', false for 'no', and a date for 'today'.
 *
 * Text alone is no error, because it is also the form of a decimal with `decimal.handling.mode=string`. But such text
 * is written as its type writes it.
 */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { quoted } from "../database.ts";
import { type Cell, excerpt, kindOf } from "./cell.ts";
import type { RowChange } from "./row-change.ts";
import { StopError } from "./sink-options.ts";
import type { TargetTable } from "./table-shapes.ts";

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

/** For a change event and a table in PostgreSQL. */
export function checkTextIsKept({ keys, others }: RowChange, table: TargetTable): void {
  // A key of strings has no type header.
  for (const cell of keys) if (kindOf(cell, true) === "text") checkCell(cell, table);
  for (const cell of others) if (cell.type?.kind === "text") checkCell(cell, table);
}

function checkCell({ name, value }: Cell, table: TargetTable): void {
  const column = table.column(name);
  const form = column?.generated === "computed" ? undefined : OWN_FORMS.get(column?.type ?? "");
  // For an array column, a string is a literal.
  if (column === undefined || form === undefined || column.isArray !== Array.isArray(value)) return;
  const isKept = (one: ConnectValue) => typeof one !== "string" || form.test(one);
  if (Array.isArray(value) ? value.every(isKept) : isKept(value)) return;
  const [target, type] = [quoted(column.name), column.isArray ? "TEXT[]" : "TEXT"];
  throw new StopError(
    `the column ${target} (${column.type}) cannot hold the text ${excerpt(value)} unchanged; the source's column ` +
      `differs, so run ALTER TABLE ${table.sqlName} ALTER COLUMN ${target} TYPE ${type} USING ${target}::${type} and ` +
      "restart the task",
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
