/** Reads the current version of rows by their replica identity, all as of one moment (IO54b). */
import type { Client } from "pg";
import { INSUFFICIENT_PRIVILEGE, codeOf, quoted, sqlName } from "../database/connection.ts";
import type { Relation, TableName } from "../database/pgoutput.ts";
import { beginSnapshot, lockTables } from "../database/snapshot-reader.ts";
import { visibilityOf } from "../incremental/chunk-window.ts";
import { qualifiedName } from "../records/capture-rules.ts";
import { type TracedRow, rowId } from "./row-history.ts";

export interface CurrentRow {
  /** The transaction or subtransaction that wrote it; null: the user may not see that. */
  readonly writerId: number | null;
  /** By name, the columns that the table still has, with the logged type. */
  readonly values: ReadonlyMap<string, string | null>;
}

export interface Reading {
  /** Whether the read saw this committed transaction. */
  readonly sees: (transactionId: number) => boolean;
  /** By id, the rows that were looked up; null: there is none. */
  readonly rows: ReadonlyMap<string, CurrentRow | null>;
}

interface CurrentTable extends TableName {
  readonly isPartitioned: boolean;
  readonly showsWriter: boolean;
  readonly types: readonly (readonly [name: string, typeOid: number, typeName: string])[];
}

/** The rows that are read at once start few, and grow while their values are small. */
const FIRST_QUERY_ROWS = 4;
const QUERY_ROWS_MAX = 500;
const QUERY_CHARS = 4 * 1024 * 1024;
const READING_CHARS_MAX = 32 * 1024 * 1024;

const TABLE = `
  SELECT json_build_object(
           'oid', c.oid::int8, 'schema', nspname, 'name', relname, 'isPartitioned', relkind = 'p',
           'showsWriter', has_table_privilege(c.oid, 'SELECT'),
           'types', ARRAY(SELECT json_build_array(attname, atttypid::int8, format_type(atttypid, -1)) FROM pg_attribute
                           WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)) AS json
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = $1`;

/** Reads at least the first row, and then as many as fit. `isSent` selects columns by position. */
export async function readRows(
  client: Client,
  wanted: readonly TracedRow[],
  isSent: (relation: Relation, at: number) => boolean,
): Promise<Reading> {
  await beginSnapshot(client, null);
  const { rows: moment } = await client.query<{ snapshot: string }>("SELECT pg_current_snapshot() AS snapshot");
  const rows = new Map<string, CurrentRow | null>();
  let sizeChars = 0;
  for (const [relation, ofTable] of Map.groupBy(wanted, ({ last }) => last.relation)) {
    if (sizeChars >= READING_CHARS_MAX) break;
    const table = await currentTable(client, relation);
    for (let start = 0, count = FIRST_QUERY_ROWS; start < ofTable.length && sizeChars < READING_CHARS_MAX;) {
      const part = ofTable.slice(start, (start += count));
      const found = table === null ? [] : await select(client, table, part, isSent);
      const byId = Map.groupBy(found, ({ id }) => id);
      // The replica identity of that time may no longer be unique.
      for (const { id } of part) rows.set(id, byId.get(id)?.length === 1 ? byId.get(id)![0]! : null);
      const values = found.flatMap((row) => [...row.values.values()]);
      const partChars = values.reduce((sum, value) => sum + (value?.length ?? 0), 1);
      sizeChars += partChars;
      count = Math.min(QUERY_ROWS_MAX, count * 4, Math.ceil((count * QUERY_CHARS) / partChars));
    }
  }
  await client.query("COMMIT");
  return { sees: visibilityOf(moment[0]!.snapshot), rows };
}

/** null: it was dropped. It may have another name by now. */
async function currentTable(client: Client, relation: Relation): Promise<CurrentTable | null> {
  const { rows } = await client.query<{ json: string }>(TABLE, [relation.oid]);
  if (rows.length === 0) return null;
  const table = JSON.parse(rows[0]!.json) as CurrentTable;
  await lockTables(client, [table]).catch(explainDenial(table));
  return table;
}

async function select(
  client: Client,
  table: CurrentTable,
  wanted: readonly TracedRow[],
  isSent: (relation: Relation, at: number) => boolean,
): Promise<(CurrentRow & { readonly id: string })[]> {
  const { relation } = wanted[0]!.last;
  const types = new Map(table.types.map(([name, oid, typeName]) => [name, { oid, typeName }]));
  const all = relation.columns.map((column, at) => ({
    ...column,
    at,
    exists: types.get(column.name)?.oid === column.typeOid,
  }));
  const key = all.filter(({ isIdentity }) => isIdentity);
  if (key.length === 0 || !key.every(({ exists }) => exists)) return [];
  const selected = all.filter(({ at, exists, isIdentity }) => exists && (isIdentity || isSent(relation, at)));
  const list = (columns: typeof all) => columns.map(({ name }) => quoted(name)).join();
  // Without VALUES, keys of several columns become one long OR, with which PostgreSQL may scan the whole table.
  const casts = key.map(({ name }) => types.get(name)!.typeName);
  const tuples = wanted.map(
    (_, row) => `(${casts.map((type, at) => `$${row * key.length + at + 1}::${type}`).join()})`,
  );
  const text = `SELECT ${list(selected)}, ${table.showsWriter ? "xmin" : "NULL"}
                  FROM ${table.isPartitioned ? "" : "ONLY "}${sqlName(table)}
                 WHERE (${list(key)}) IN (VALUES ${tuples.join()})`;
  const parameters = wanted.flatMap(({ last }) => key.map(({ at }) => last.after![at]));
  const { rows } = await client
    .query<(string | null)[]>({ text, values: parameters, rowMode: "array" })
    .catch(explainDenial(table));
  return rows.map((row) => {
    const values = new Map(selected.map(({ name }, at) => [name, row[at] ?? null]));
    const tuple = all.map(({ name }) => values.get(name));
    return { id: rowId(relation, tuple), writerId: table.showsWriter ? Number(row.at(-1)) : null, values };
  });
}

const explainDenial =
  (table: TableName) =>
  (error: Error): never => {
    if (codeOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
    throw new Error(
      `an unchanged large value of ${qualifiedName(table)} cannot be read: ${error.message}; let the connector's ` +
        "user read all its rows, or set unavailable.value.placeholder to send that instead",
      { cause: error },
    );
  };
