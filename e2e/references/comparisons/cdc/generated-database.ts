/** A database that receives seeded migrations and writes, and knows what a correct copy of it holds. */
import { type Random, randomBelow } from "@vitrine/core";
import pg from "pg";
import { type Choices, type LiveColumn, type LiveTable, type Template, WRITES } from "./generated-statements.ts";

export type CopiedRow = Readonly<Record<string, string | null>>;

export const SCHEMA = `
  CREATE SCHEMA shop; CREATE SCHEMA other; CREATE SCHEMA marks;
  CREATE TABLE marks.mark (id int PRIMARY KEY);
  CREATE TYPE shop.mood AS ENUM ('calm', 'glad'); CREATE TYPE shop.pair AS (a int, b text);
  CREATE TABLE shop.t_a (id int PRIMARY KEY, a text, b int, mood shop.mood);
  CREATE TABLE shop.t_b (id int PRIMARY KEY, a varchar(50) NOT NULL, pair shop.pair);
  CREATE TABLE shop.t_c (id int PRIMARY KEY, b int, mood shop.mood) PARTITION BY RANGE (id);
  CREATE TABLE shop.t_c1 PARTITION OF shop.t_c FOR VALUES FROM (-1000) TO (20);
  CREATE TABLE shop.t_c2 PARTITION OF shop.t_c FOR VALUES FROM (20) TO (1000)`;

const TABLES = `
  SELECT c.oid::regclass::text AS name, relkind = 'p' AS "isPartitioned",
         (SELECT conname FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p') AS "primaryKey",
         ARRAY(SELECT inhrelid::regclass::text FROM pg_inherits WHERE inhparent = c.oid AND relkind = 'p' ORDER BY 1)
           AS partitions,
         (SELECT json_agg(json_build_object('name', attname, 'type', format_type(atttypid, atttypmod),
                                            'isWritable', attgenerated = '') ORDER BY attnum)
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns
    FROM pg_class c WHERE relkind IN ('r', 'p') AND NOT relispartition AND relname LIKE 't\\_%' ORDER BY 1`;

/** Tables without a primary key are left out: their records cannot address the rows of a copy. */
const PUBLISHED = `
  SELECT c.oid::regclass::text AS name, relkind = 'p' AS "isPartitioned", rowfilter AS filter,
         ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = c.oid AND attname = ANY (attnames)
                  AND (attgenerated = '' OR current_setting('server_version_num')::int >= 180000)) AS columns
    FROM pg_publication_tables JOIN pg_class c ON c.oid = format('%I.%I', schemaname, tablename)::regclass
   WHERE schemaname = 'shop' AND EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary) ORDER BY 1`;

const UNPUBLISHED = `
  SELECT c.oid::regclass::text AS name FROM pg_class c, pg_publication
   WHERE relnamespace = 'shop'::regnamespace AND relkind IN ('r', 'p')
     AND CASE WHEN pubviaroot THEN NOT relispartition ELSE relkind = 'r' END
     AND c.oid NOT IN (SELECT relid FROM pg_get_publication_tables(pubname))`;

const KEYS = 40;
/** One for each partition. Without a row that outlasts it, VACUUM FULL cannot be told from a truncate (CP11). */
const LASTING_KEYS = [-500, 500];

export class GeneratedDatabase {
  /** The accepted statements, for a failure's message. */
  readonly history: string[] = [];
  readonly #client: pg.Client;
  readonly #random: Random;
  #count = 0;

  constructor(client: pg.Client, random: Random) {
    this.#client = client;
    this.#random = random;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[randomBelow(this.#random, items.length)]!;
  }

  async migrate(template: Template): Promise<void> {
    for (const statement of [template(await this.#choices())].flat())
      if (statement === WRITES) await this.write();
      else if (await this.attempt(statement)) this.history.push(statement.replaceAll(/\s+/g, " "));
      else return;
  }

  /** Returns whether PostgreSQL accepted it. */
  async attempt(statement: string): Promise<boolean> {
    try {
      await this.#client.query(statement);
      return true;
    } catch (error) {
      if (error instanceof pg.DatabaseError && error.severity === "ERROR") return false;
      throw error;
    }
  }

  async write(): Promise<void> {
    const labels = await this.#labels();
    for (const { name, columns } of await this.tables()) {
      const [key, ...others] = columns.filter(({ isWritable }) => isWritable);
      const id = () => randomBelow(this.#random, KEYS);
      const values = () => others.map((column) => this.#valueOf(column, labels));
      const names = others.map((column) => column.name);
      for (const one of [id(), id(), id(), ...LASTING_KEYS])
        await this.attempt(
          `INSERT INTO ${name} (${[key!.name, ...names].join()}) VALUES (${[one, ...values()].join()})`,
        );
      const next = () =>
        `${key!.name} = (SELECT min(${key!.name}) FROM ${name} WHERE ${key!.name} BETWEEN ${id()} AND 99)`;
      await this.attempt(`UPDATE ${name} SET (${names.join()}) = ROW (${values().join()}) WHERE ${next()}`);
      await this.attempt(`UPDATE ${name} SET ${key!.name} = ${id()} WHERE ${next()}`);
      await this.attempt(`DELETE FROM ${name} WHERE ${next()}`);
    }
  }

  async tables(): Promise<LiveTable[]> {
    return (await this.#client.query<LiveTable>(TABLES)).rows;
  }

  async unpublished(): Promise<string[]> {
    return (await this.#client.query<{ name: string }>(UNPUBLISHED)).rows.map(({ name }) => name);
  }

  /** The published columns and rows of each table, as text. */
  async contents(): Promise<{ name: string; columns: string[]; rows: CopiedRow[] }[]> {
    type Published = { name: string; isPartitioned: boolean; filter: string | null; columns: string[] };
    const contents = [];
    for (const { name, isPartitioned, filter, columns } of (await this.#client.query<Published>(PUBLISHED)).rows) {
      const list = columns.map((column) => `${column}::text`).join();
      const from = `${isPartitioned ? "" : "ONLY"} ${name} WHERE ${filter ?? "true"}`;
      contents.push({ name, columns, rows: (await this.#client.query<CopiedRow>(`SELECT ${list} FROM ${from}`)).rows });
    }
    return contents;
  }

  #valueOf({ type }: LiveColumn, labels: readonly string[]): string {
    const value = 1_000 + randomBelow(this.#random, 1_000_000);
    if (type === "shop.mood") return `'${this.pick(labels)}'`;
    if (type === "shop.pair") return `jsonb_populate_record(NULL::shop.pair, '{"a": ${value}, "b": "x"}')`;
    return `'${value}'`;
  }

  async #labels(): Promise<string[]> {
    const { rows } = await this.#client.query<{ label: string }>("SELECT unnest(enum_range(NULL::shop.mood)) AS label");
    return rows.map(({ label }) => label);
  }

  async #choices(): Promise<Choices> {
    const tables = await this.tables();
    const table = this.pick(tables);
    const [key, ...others] = table.columns;
    const column = others.length === 0 ? { name: "missing", type: "int" } : this.pick(others);
    const partitioned = tables.find(({ isPartitioned }) => isPartitioned);
    return {
      table: table.name,
      key: key!.name,
      primaryKey: table.primaryKey ?? "missing",
      column: column.name,
      columnType: column.type,
      reusedColumn: this.pick(["a", "b", "c"]),
      partitioned: partitioned?.name ?? "missing",
      partition: partitioned?.partitions.length ? this.pick(partitioned.partitions) : "missing",
      label: this.pick(await this.#labels()),
      n: (this.#count += 1),
      writes: WRITES,
    };
  }
}
