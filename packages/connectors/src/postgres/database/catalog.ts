/** Reads tables, columns, keys and types from PostgreSQL's catalog. Every value arrives as text. */
import type { Client } from "pg";
import type { ColumnType } from "../types/value-kind.ts";
import type { Relation, TableName } from "./pgoutput.ts";

export interface TableColumn {
  readonly name: string;
  readonly type: ColumnType;
  readonly isRequired: boolean;
  readonly defaultExpression: string | null;
}

export interface TableDescription extends TableName {
  readonly columns: readonly TableColumn[];
  /** The columns of the primary key, or else of a unique index, in index order. */
  readonly key: readonly string[];
}

/** `viaRoot`: partitioned tables are listed instead of their partitions. */
export async function listTables(
  client: Client,
  viaRoot: boolean,
): Promise<(TableName & { isPartitioned: boolean })[]> {
  const { rows } = await client.query<{ oid: string; schema: string; name: string; kind: string }>(`
    SELECT c.oid, n.nspname AS schema, c.relname AS name, c.relkind AS kind
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
     WHERE ${viaRoot ? "c.relkind IN ('r', 'p') AND NOT c.relispartition" : "c.relkind = 'r'"}
       AND c.relpersistence = 'p' AND n.nspname NOT IN ('pg_catalog', 'information_schema')
     ORDER BY n.nspname, c.relname`);
  return rows.map(({ oid, schema, name, kind }) => ({ oid: Number(oid), schema, name, isPartitioned: kind === "p" }));
}

/** Each partition with the partitioned table at the top of its tree. */
export async function listPartitions(client: Client): Promise<{ partition: TableName; root: TableName }[]> {
  const { rows } = await client.query<{ pair: string }>(`
    WITH tables AS (
      SELECT c.oid, relispartition, json_build_object('oid', c.oid::int8, 'schema', nspname, 'name', relname) AS name
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p')
    )
    SELECT json_build_object('partition', part.name, 'root', root.name) AS pair
      FROM tables part JOIN tables root ON root.oid = pg_partition_root(part.oid) WHERE part.relispartition`);
  return rows.map(({ pair }) => JSON.parse(pair) as { partition: TableName; root: TableName });
}

interface ColumnRow {
  readonly name: string;
  readonly type: string;
  readonly modifier: string;
  readonly required: string;
  readonly expression: string | null;
  readonly key_position: string | null;
}

/**
 * The column numbers of a table's key, or whether it is checked at once. A unique index identifies rows only if it
 * covers all of them and has no nullable column or expression.
 */
export const keyIndexSql = (table: string, selected: "columns" | "indimmediate" = "columns"): string => `
  SELECT ${selected} FROM pg_index, LATERAL (SELECT (indkey::int2[])[0:indnkeyatts - 1] AS columns) indexed
   WHERE indrelid = ${table} AND indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL
     AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (columns) AND NOT attnotnull)
   ORDER BY indisprimary DESC, indisreplident DESC, indexrelid::regclass::text LIMIT 1`;

const COLUMNS = `
  WITH key AS (${keyIndexSql("$1")})
  SELECT attname AS name, atttypid AS type, atttypmod AS modifier, attnotnull OR typnotnull AS required,
         CASE attgenerated WHEN '' THEN pg_get_expr(adbin, adrelid) END AS expression,
         (SELECT array_position(columns, attnum) FROM key) AS key_position
    FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
    LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
   WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
   ORDER BY attnum`;

interface TypeRow {
  readonly name: string;
  readonly kind: string;
  readonly base: string;
  readonly modifier: string;
  readonly element: string | null;
  readonly labels: string | null;
  readonly scale: string;
}

/** Only built-in and extension types are known by name: a user's own type may have any name. */
const TYPE = `
  SELECT CASE WHEN typtype = 'b' OR typnamespace = 'pg_catalog'::regnamespace THEN typname ELSE '' END AS name,
         typtype AS kind, typbasetype AS base, typtypmod AS modifier, scale(1::money::numeric),
         CASE WHEN typoutput = 'array_out'::regproc THEN typelem END AS element,
         (SELECT json_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = $1) AS labels
    FROM pg_type WHERE oid = $1`;

export const FIRST_USER_OID = 16_384;

export class Catalog {
  readonly #client: Client;
  readonly #builtInTypes = new Map<number, TypeRow>();
  /** By table, for changes that are read after the table was dropped. */
  readonly #lastKeys = new Map<number, readonly string[]>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** The table as the connection sees it now. `only`: the published columns. */
  async describe(table: TableName, only: readonly string[] | null): Promise<TableDescription> {
    const all = await this.#columns(table);
    const rows = all.filter(({ name }) => only?.includes(name) !== false);
    const columns: TableColumn[] = [];
    for (const { name, type, modifier, required, expression } of rows)
      columns.push({
        name,
        type: await this.#type(Number(type), Number(modifier)),
        isRequired: required === "t",
        defaultExpression: expression,
      });
    const key = keyOf(all);
    return { ...table, columns, key: keyOf(rows).length === key.length ? key : [] };
  }

  /** The table as it was at a logged change (IO57). The catalog may be ahead, so it only adds what the log lacks. */
  async describeLogged(relation: Relation): Promise<TableDescription> {
    const rows = await this.#columns(relation);
    const identity = relation.identity === "f" ? [] : relation.columns.filter(({ isIdentity }) => isIdentity);
    const columns: TableColumn[] = [];
    for (const column of relation.columns) {
      const row = rows.find(({ name }) => name === column.name);
      columns.push({
        name: column.name,
        type: await this.#type(column.typeOid, column.typeModifier),
        isRequired: row?.required === "t" || identity.includes(column),
        defaultExpression: row !== undefined && Number(row.type) === column.typeOid ? row.expression : null,
      });
    }
    const logged = identity.map(({ name }) => name);
    // With the default replica identity, the log names the primary key of that time, but not its order.
    const isLoggedKey = relation.identity === "d" && logged.length > 0;
    const fits = (key: readonly string[]) =>
      isLoggedKey
        ? key.length === logged.length && key.every((name) => logged.includes(name))
        : key.length > 0 && key.every((name) => columns.some((column) => column.name === name));
    const current = keyOf(rows);
    const isOutdated = rows.length === 0 || current.length > 0;
    const key = [current, (isOutdated && this.#lastKeys.get(relation.oid)) || []].find(fits) ?? logged;
    this.#lastKeys.set(relation.oid, key);
    return { oid: relation.oid, schema: relation.schema, name: relation.name, columns, key };
  }

  async #columns({ oid }: TableName): Promise<ColumnRow[]> {
    return (await this.#client.query<ColumnRow>(COLUMNS, [oid])).rows;
  }

  async #type(oid: number, modifier: number): Promise<ColumnType> {
    const row = this.#builtInTypes.get(oid) ?? (await this.#client.query<TypeRow>(TYPE, [oid])).rows[0];
    // The type was dropped after the change.
    if (row === undefined) return { name: "text", modifier: -1, isDomain: false };
    if (oid < FIRST_USER_OID) this.#builtInTypes.set(oid, row);
    if (row.kind === "d") return { ...(await this.#type(Number(row.base), Number(row.modifier))), isDomain: true };
    return {
      name: row.name,
      modifier,
      isDomain: false,
      ...(row.name === "money" ? { scale: Number(row.scale) } : {}),
      ...(row.labels === null ? {} : { labels: JSON.parse(row.labels) as string[] }),
      ...(row.element === null ? {} : { element: await this.#type(Number(row.element), modifier) }),
    };
  }
}

function keyOf(rows: readonly ColumnRow[]): string[] {
  return rows
    .filter((row) => row.key_position !== null)
    .toSorted((a, b) => Number(a.key_position) - Number(b.key_position))
    .map(({ name }) => name);
}
