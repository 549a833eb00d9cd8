/**
 * Compares a change with what its topic has written to the table before: the table's name, the fields' types and the
 * key. The table alone cannot show such a difference, because its owner may have chosen it. No I/O.
 */
import type { TopicOffset } from "@vitrine/connect/plugin";
import { type Database, quoted } from "../database.ts";
import { parsesText, retypeStatement } from "./outdated-table.ts";
import type { Cell } from "./cell.ts";
import type { RowChange } from "./row-change.ts";
import { StopError } from "./sink-options.ts";
import type { TargetColumn, TargetTable } from "./table-shapes.ts";

/** Stored with the table's progress. */
export interface FeedShape {
  /** Of the rows that the table has. `format` is the setting that gave the name. */
  naming?: { readonly format: string; readonly name: string; readonly source: string | null };
  /** The last type of each field, such as `integer[]`. */
  kinds?: (readonly [field: string, kind: string])[];
  newestKey?: TimedKey;
  /** The table has rejected a change, because the topic has two keys. `isRebuilt`: it was found empty since. */
  keyChange?: TimedKey & { readonly earlierAt: string; isRebuilt: boolean };
}

export interface TimedKey {
  readonly fields: string;
  readonly sentMs: number;
  /** Its record, as `partition@offset`. */
  readonly at: string;
}

/** The CDC source of 0.6 sent these as text, without naming the column's type. */
const SPECIAL_VALUE = /^-?(?:NaN|[Ii]nfinity)$|^\{(?:\{|.*(?:NaN|[Ii]nfinity))/;

/** Throws if the change reaches the table only because the sink or the database has altered its name (IO43b). */
export function admitName(feeds: readonly FeedShape[], own: FeedShape, change: RowChange, format: string): void {
  const { givenTable: name, event } = change;
  for (const feed of feeds) {
    const { naming } = feed;
    if (naming?.format !== format || naming.name === name) continue;
    // The same rows, under a name that a new transform gives them.
    if (feed === own && naming.source === event.table) continue;
    throw new StopError(
      `it has the rows of ${naming.name}, and ${name} would get the same table, because names lose their case, ` +
        "their dots or what follows 63 bytes; rename that topic with the RegexRouter transform, or give it a sink " +
        `with another table name. To merge the rows, rename it to ${naming.name}`,
    );
  }
  if (own.naming?.name !== name || own.naming.format !== format) own.naming = { format, name, source: event.table };
}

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

function timedKeyOf({ keys, event }: RowChange, { partition, offset }: TopicOffset): TimedKey {
  const names = keys.map(({ name }) => name);
  return { fields: names.toSorted().join(", "), sentMs: event.sentMs, at: `${partition}@${offset}` };
}

/** A record that returns with another key shows that the sink's settings have changed the key, and not the source. */
export function noteKey(feed: FeedShape, change: RowChange, original: TopicOffset): void {
  const [key, { keyChange }] = [timedKeyOf(change, original), feed];
  if (change.type === "write" && key.sentMs >= (feed.newestKey?.sentMs ?? 0)) feed.newestKey = key;
  if (keyChange === undefined) return;
  const isReverted = key.at === keyChange.at && key.fields !== keyChange.fields;
  if (isReverted && keyChange.isRebuilt)
    throw new StopError(
      "earlier records were skipped for a change of the key, which the settings have undone; delete the table's " +
        "row in the sink's progress table, and write the topic again",
    );
  if (isReverted || (key.at === keyChange.earlierAt && key.fields === keyChange.fields)) delete feed.keyChange;
}

/**
 * For a change whose key the table lacks. If earlier rows had another key, it notes the later of the two, and returns
 * the fix. Partitions are read in any order, so the rejected change may be the one with the earlier key (IO49c).
 */
export function noteKeyChange(feed: FeedShape, change: RowChange, original: TopicOffset): string | null {
  const [written, rejected] = [feed.newestKey, timedKeyOf(change, original)];
  if (written === undefined || written.fields === rejected.fields) return null;
  const [earlier, later] = rejected.sentMs < written.sentMs ? [rejected, written] : [written, rejected];
  feed.keyChange = { ...later, earlierAt: earlier.at, isRebuilt: false };
  return (
    `the key was changed from (${earlier.fields}) to (${later.fields}); stop the connector, drop the ` +
    "table, delete the offsets and resume it. It then skips the records with the earlier key, so the source must " +
    "send all rows with the new one, as a repair or a snapshot does"
  );
}

export function hasEarlierKey(change: RowChange, original: TopicOffset, { fields, sentMs, at }: TimedKey): boolean {
  if (!change.event.isChange && change.type !== "delete") return false;
  const key = timedKeyOf(change, original);
  return change.type !== "truncate" && key.sentMs <= sentMs && key.fields !== fields && key.at !== at;
}
