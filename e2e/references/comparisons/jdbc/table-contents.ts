/** Reads a table or its copy in one form: PostgreSQL's text of each value, after a cast to the source column's type. */
import SqliteFile from "better-sqlite3";
import type pg from "pg";

interface SourceColumn {
  readonly name: string;
  readonly type: string;
  readonly isArray: boolean;
}

export type Copy =
  | { readonly kind: "existing" | "created"; readonly schema: string }
  | { readonly kind: "sqlite"; readonly path: string };

type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };

const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`;
const escaped = (text: string) => `"${text.replaceAll(/["\\]/g, "\\$&")}"`;

/** PostgreSQL does not replicate generated columns; only an existing table computes them. */
async function sourceColumns(client: pg.Client, table: string, copy: Copy): Promise<SourceColumn[]> {
  const { rows } = await client.query<SourceColumn>(
    `SELECT attname AS name, format_type(atttypid, atttypmod) AS type, typcategory = 'A' AS "isArray"
       FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
      WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND (attgenerated = '' OR $2) ORDER BY attnum`,
    [`shop.${quoted(table)}`, copy.kind === "existing"],
  );
  return rows;
}

/** The deliberate differences between a table and its copy. */
function comparable(value: string, { type }: SourceColumn, copy: Copy): string {
  // Created columns for JSON are JSONB, which normalizes it.
  if (copy.kind === "created" && /^json(?:\[\])?$/.test(type)) return `${value}::${type.replace("json", "jsonb")}`;
  // SQLite stores -0 as 0.
  if (copy.kind === "sqlite" && /^(?:real|double precision)$/.test(type)) return `${value} + 0::${type}`;
  return value;
}

/** From the forms in which a created column stores a type that it does not have, to PostgreSQL's input text. */
function inputText(stored: string, { type, isArray }: SourceColumn): string {
  if (isArray && stored.startsWith("[") && stored.endsWith("]")) {
    const element = { name: "", type: type.replace("[]", ""), isArray: false };
    const items = JSON.parse(stored, (_, item: Json, context?: { source?: string }) =>
      typeof item === "number" ? context!.source : item,
    ) as (string | boolean | null)[];
    const text = (item: string | boolean) =>
      type === "bytea[]"
        ? `\\x${Buffer.from(String(item), "base64").toString("hex")}`
        : inputText(String(item), element);
    return `{${items.map((item) => (item === null ? "NULL" : escaped(text(item)))).join(",")}}`;
  }
  if (type === "hstore" && stored.startsWith("{")) {
    const pairs = Object.entries(JSON.parse(stored) as Record<string, string | null>);
    return pairs.map(([key, value]) => `${escaped(key)}=>${value === null ? "NULL" : escaped(value)}`).join(",");
  }
  if (type === "bit(1)") return stored.replace("true", "1").replace("false", "0");
  if (!type.startsWith("timestamp")) return stored;
  // ISO 8601 years, where 1 BC is 0.
  const [, year, rest] = /^-(\d+)(-.*)$/.exec(stored) ?? [];
  return year === undefined ? stored.replace(/^\+/, "") : `${String(Number(year) + 1).padStart(4, "0")}${rest} BC`;
}

type Row = (string | null)[];

async function storedRows(
  client: pg.Client,
  table: string,
  columns: readonly SourceColumn[],
  copy: Copy,
): Promise<Row[]> {
  if (copy.kind !== "sqlite") {
    const list = columns.map(({ name, type }) =>
      type === "hstore[]" && copy.kind === "created"
        ? `to_json(${quoted(name)}::text[])::text`
        : `${quoted(name)}::text`,
    );
    const text = `SELECT ${list.join(", ")} FROM ${copy.schema}.${quoted(table)}`;
    return (await client.query<Row>({ text, rowMode: "array" })).rows;
  }
  const file = new SqliteFile(copy.path, { readonly: true });
  try {
    const select = `SELECT ${columns.map(({ name }) => quoted(name)).join(", ")} FROM ${quoted(table)}`;
    const rows = file.prepare<[], (string | number | bigint | Buffer | null)[]>(select).safeIntegers().raw().all();
    const text = (value: string | number | bigint | Buffer) =>
      Buffer.isBuffer(value) ? `\\x${value.toString("hex")}` : String(value);
    return rows.map((row) => row.map((value) => (value === null ? null : text(value))));
  } finally {
    file.close();
  }
}

/** The rows as `column=value` lines, sorted. Without `isCopy` it reads the source table as it compares to the copy. */
export async function tableContents(
  client: pg.Client,
  table: string,
  copy: Copy,
  isCopy: boolean,
): Promise<string[][]> {
  const columns = await sourceColumns(client, table, copy);
  const stored = await storedRows(client, table, columns, isCopy ? copy : { kind: "existing", schema: "shop" });
  const inputs = stored.map((row) =>
    row.map((value, at) => (isCopy && value !== null ? inputText(value, columns[at]!) : value)),
  );
  const list = columns.map((column, at) => `(${comparable(`(r ->> ${at})::${column.type}`, column, copy)})::text`);
  const { rows } = await client.query<Row>({
    text: `SELECT ${list.join(", ")} FROM jsonb_array_elements($1) r`,
    values: [JSON.stringify(inputs)],
    rowMode: "array",
  });
  return rows
    .map((row) => row.map((value, at) => `${columns[at]!.name}=${JSON.stringify(value)}`))
    .toSorted((one, other) => (one.join() < other.join() ? -1 : 1));
}
