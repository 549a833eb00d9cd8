/** PostgreSQL, over one connection. */
import type { Client, QueryArrayResult } from "pg";
import type { PostgresAddress } from "./connection-url.ts";
import type { Column, ColumnType, Cursor, Database, ListedTable, RowsStatement, SqlRow, Table } from "./database.ts";
import { qualified } from "./database.ts";
import type { ColumnKind } from "./field-type.ts";
import { type Account, connectPostgres } from "./postgres-connection.ts";
import { executeAll } from "./postgres-statements.ts";

/** Per statement; the protocol counts parameters with 16 bits. */
const PARAMETERS_MAX = 60_000;
/** Per round trip. */
const ROWS_MAX = 1_000;
/** Per statement. Parsing and planning cost as much as writing, and a small statement is used many times. */
const INDEPENDENT_ROWS_MAX = 40;
/** The two keys of a shared advisory lock that marks a cursor's transaction as one that no source need wait for. */
export const READER_LOCK = "1986622578, 1";

const TYPES: Readonly<Record<ColumnKind, string>> = {
  integer: "BIGINT",
  real: "DOUBLE PRECISION",
  float: "REAL",
  number: "NUMERIC",
  decimal: "NUMERIC",
  boolean: "BOOLEAN",
  text: "TEXT",
  bytes: "BYTEA",
  bits: "VARBIT",
  date: "DATE",
  time: "TIME",
  timetz: "TIMETZ",
  timestamp: "TIMESTAMP",
  timestamptz: "TIMESTAMPTZ",
  interval: "INTERVAL",
  uuid: "UUID",
  point: "POINT",
  json: "JSONB",
  jsontext: "JSON",
};

/** Follows domains and arrays down to the base type of each pair of a type and its modifier. */
const BASE_TYPES = `
  WITH RECURSIVE walk(position, type, modifier, is_array, depth) AS (
    SELECT position, type, modifier, false, 0
      FROM unnest($1::oid[], $2::int[]) WITH ORDINALITY AS given(type, modifier, position)
    UNION ALL
    SELECT position, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, greatest(modifier, typtypmod),
           is_array OR typtype <> 'd', depth + 1
      FROM walk JOIN pg_type t ON t.oid = type WHERE typtype = 'd' OR (typlen = -1 AND typelem <> 0 AND typarray = 0))
  SELECT DISTINCT ON (position) typname, modifier, is_array
    FROM walk JOIN pg_type t ON t.oid = type ORDER BY position, depth DESC`;

const COLUMNS = `
  SELECT atttypid, atttypmod, attname, attnotnull OR typnotnull, atthasdef OR typdefault IS NOT NULL,
         CASE WHEN attgenerated <> '' THEN 'computed' WHEN attidentity = 'a' THEN 'always'
              WHEN attidentity = 'd' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%' THEN 'serial' ELSE 'no' END
    FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
   WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`;

/** Foreign keys are implemented as triggers. */
const CONSTRAINTS = `
  SELECT relhastriggers OR (SELECT count(*) FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion)) > 1,
         EXISTS (SELECT FROM pg_constraint WHERE confrelid = c.oid)
    FROM pg_class c WHERE oid = to_regclass($1)`;

/** For each foreign key from another table: that table, and the condition for its rows that refer to any row. */
const REFERENCES = `
  SELECT conrelid::regclass, (SELECT string_agg(quote_ident(attname) || ' IS NOT NULL', ' AND ')
                                FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey))
    FROM pg_constraint, (SELECT array_agg(to_regclass(name)::oid) AS own FROM json_array_elements_text($1) name) given
   WHERE contype = 'f' AND conparentid = 0 AND confrelid = ANY (own) AND conrelid <> ALL (own)`;

const TABLES = `
  SELECT nspname, relname, CASE relkind WHEN 'r' THEN 'TABLE' WHEN 'p' THEN 'PARTITIONED TABLE' WHEN 'v' THEN 'VIEW'
                                        WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'FOREIGN TABLE' END
    FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
   WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^pg_'
     AND nspname NOT IN ('information_schema', '_vitrine') ORDER BY 1, 2`;

export async function openPostgres(
  address: PostgresAddress,
  account: Account,
  access: "read" | "write",
): Promise<Database> {
  return new PostgresDatabase(await connectPostgres(address, account, access));
}

class PostgresDatabase implements Database {
  readonly dialect = "postgresql";
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  async table(parts: readonly string[]): Promise<Table | null> {
    const sqlName = qualified(parts);
    const rows = await this.query(COLUMNS, [sqlName]);
    if (rows.length === 0) return null;
    const types = await this.#baseTypes(rows);
    const [[isOrderSensitive, isReferenced] = []] = await this.query(CONSTRAINTS, [sqlName]);
    const columns = rows.map(([, , name, isRequired, hasDefault, generated], index): Column => ({
      ...types[index]!,
      name: name as string,
      isNullable: isRequired === "f",
      hasDefault: hasDefault === "t",
      generated: generated as Column["generated"],
    }));
    return { sqlName, columns, isOrderSensitive: isOrderSensitive === "t", isReferenced: isReferenced === "t" };
  }

  async tables(): Promise<readonly ListedTable[]> {
    const rows = (await this.query(TABLES)) as readonly (readonly [string, string, string])[];
    return rows.map(([schema, name, type]) => ({ schema, name, type }));
  }

  async tableIdentity({ sqlName }: Table): Promise<string> {
    // TRUNCATE gives a table a new file.
    const [row] = await this.query("SELECT oid, relfilenode FROM pg_class WHERE oid = to_regclass($1)", [sqlName]);
    return row?.join("/") ?? "";
  }

  columnType(kind: ColumnKind, isArray: boolean): string {
    return isArray ? `${TYPES[kind]}[]` : TYPES[kind];
  }

  placeholder(index: number): string {
    return `$${index + 1}`;
  }

  async execute(sql: string, values: SqlRow = []): Promise<number> {
    return (await this.#run(sql, values)).rowCount ?? 0;
  }

  /** Many rows per round trip. */
  async executeRows(statement: RowsStatement, rows: readonly SqlRow[], areIndependent = false): Promise<void> {
    const size = Math.min(ROWS_MAX, Math.floor(PARAMETERS_MAX / (rows[0]?.length || 1)));
    const texts = new Map<number, string>();
    const statementOf = (some: readonly SqlRow[]) => ({
      text: texts.getOrInsertComputed(some.length, statement),
      values: ([] as SqlRow).concat(...some),
    });
    for (const some of chunks(rows, size))
      await executeAll(this.#client, chunks(some, areIndependent ? INDEPENDENT_ROWS_MAX : size).map(statementOf));
  }

  async query(sql: string, values: SqlRow = []): Promise<readonly SqlRow[]> {
    return (await this.#run(sql, values)).rows;
  }

  async openCursor(sql: string, values: SqlRow = []): Promise<Cursor> {
    await this.execute(`BEGIN READ ONLY; SELECT pg_try_advisory_xact_lock_shared(${READER_LOCK})`);
    await this.execute(`DECLARE polled NO SCROLL CURSOR FOR ${sql}`, values);
    const { fields } = await this.#run("FETCH 0 FROM polled", []);
    const types = await this.#baseTypes(fields.map((field) => [field.dataTypeID, field.dataTypeModifier]));
    return {
      columns: fields.map(({ name }, index) => ({ ...types[index]!, name })),
      fetch: (count) => this.query(`FETCH ${count} FROM polled`),
      close: async () => {
        await this.execute("COMMIT");
      },
    };
  }

  async isReadable({ sqlName }: Table): Promise<boolean> {
    return (await this.query("SELECT 1 WHERE has_any_column_privilege($1, 'SELECT')", [sqlName])).length > 0;
  }

  async referrer(tables: readonly Table[]): Promise<string | null> {
    const references = await this.query(REFERENCES, [JSON.stringify(tables.map(({ sqlName }) => sqlName))]);
    for (const [name, condition] of references as readonly (readonly [string, string])[])
      if ((await this.query(`SELECT 1 FROM ${name} WHERE ${condition} LIMIT 1`)).length > 0) return name;
    return null;
  }

  /** Foreign keys are checked at the end of a statement, so there is only one. */
  async deleteAll(tables: readonly Table[]): Promise<void> {
    const [first, ...others] = tables.map(({ sqlName }) => `DELETE FROM ${sqlName}`);
    const parts = others.map((statement, index) => `vitrine_deleted_${index} AS (${statement})`);
    await this.execute(parts.length === 0 ? first! : `WITH ${parts.join(", ")} ${first}`);
  }

  async begin(): Promise<void> {
    // The source may have relied on deferred constraints within its own transactions. The timeout frees the locks of a
    // task that hangs, for its successor.
    await this.#client.query(
      "BEGIN; SET CONSTRAINTS ALL DEFERRED; SET LOCAL idle_in_transaction_session_timeout = '60s'",
    );
  }

  async close(): Promise<void> {
    await this.#client.end();
  }

  #run(text: string, values: SqlRow): Promise<QueryArrayResult<SqlRow[number][]>> {
    return this.#client.query({ text, values: [...values], rowMode: "array" });
  }

  /** Each row starts with a type's oid and modifier. */
  async #baseTypes(rows: readonly SqlRow[]): Promise<ColumnType[]> {
    const list = (index: number) => `{${rows.map((row) => row[index]).join(",")}}`;
    return (await this.query(BASE_TYPES, [list(0), list(1)])).map(([type, modifier, isArray]) => ({
      type: type as string,
      isArray: isArray === "t",
      ...digitsOf(type as string, Number(modifier)),
    }));
  }
}

function digitsOf(type: string, modifier: number): Pick<ColumnType, "precision" | "scale"> {
  if (/^time(?:stamp)?(?:tz)?$/.test(type)) return { precision: null, scale: modifier < 0 ? 6 : modifier };
  if (type !== "numeric" || modifier < 4) return { precision: null, scale: null };
  // The scale is a signed 11-bit number.
  return { precision: (modifier - 4) >> 16, scale: (((modifier - 4) & 0x7ff) ^ 0x400) - 0x400 };
}

function chunks(rows: readonly SqlRow[], size: number): SqlRow[][] {
  return Array.from({ length: Math.ceil(rows.length / size) }, (_, at) => rows.slice(at * size, (at + 1) * size));
}
