/** The queries of an incremental snapshot (IS2). */
import type { Client } from "pg";
import { Catalog } from "../database/catalog.ts";
import { LOCK_NOT_AVAILABLE, LOCK_WAIT_MS, codeOf, isTransient, quoted } from "../database/connection.ts";
import { lsnNumber } from "../database/lsn.ts";
import type { RelationColumn } from "../database/pgoutput.ts";
import { type PublishedTable, publishedTables } from "../database/published-tables.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import { type TableShape, tableShape } from "../records/table-shape.ts";
import type { PostgresSourceConfig } from "../settings.ts";
import { type Chunk, visibilityOf } from "./chunk-window.ts";
import type { Cursor, TableRequest } from "./progress.ts";

export interface ReadChunk extends Chunk {
  readonly shape: TableShape;
  /** Every transaction that the query saw committed before it. */
  readonly lsn: bigint;
  /** null: the table ends with this chunk. */
  readonly cursor: Cursor | null;
}

const CHUNK_ROWS_MAX = 100_000;

const COLUMNS = `
  SELECT attname, atttypid, atttypmod, EXISTS (
           SELECT FROM pg_index
            WHERE indrelid = $1 AND indisreplident AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]))
    FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`;

export class ChunkReader {
  readonly #client: Client;
  readonly #catalog: Catalog;
  readonly #rules: CaptureRules;
  readonly #config: PostgresSourceConfig;
  /** Transactions before this id may have been streamed to an earlier session without being visible yet (IS4). */
  #barrier: bigint | null = null;

  constructor(client: Client, rules: CaptureRules, config: PostgresSourceConfig) {
    this.#client = client;
    this.#catalog = new Catalog(client);
    this.#rules = rules;
    this.#config = config;
  }

  publishedTables(only: number | null = null): Promise<PublishedTable[]> {
    return publishedTables(this.#client, this.#config["publication.name"], only);
  }

  /** The next chunk, or what it has to wait for; null: no rows are left. */
  async read(request: TableRequest): Promise<ReadChunk | { readonly waitsFor: string } | null> {
    if (!(await this.#isPastBarrier())) return { waitsFor: `the transactions before ${this.#barrier} to end` };
    let chunk: Omit<ReadChunk, "lsn"> | null;
    // With a snapshot older than the lock, a table that ALTER TABLE has rewritten would look empty.
    await this.#client.query(
      `BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY; SET LOCAL lock_timeout = ${LOCK_WAIT_MS}`,
    );
    try {
      chunk = await this.#select(request);
    } catch (error) {
      if (codeOf(error) === LOCK_NOT_AVAILABLE) return { waitsFor: "a lock on the table" };
      // If the connection is lost, the rollback throws. Otherwise streaming continues, so a stop signal can arrive.
      if (isTransient(error)) return { waitsFor: `a retry: ${(error as Error).message}` };
      throw error;
    } finally {
      await this.#client.query("ROLLBACK");
    }
    if (chunk === null) return null;
    // Only flushed log is streamed. Committing a transaction id makes an idle server flush the rest.
    const [row] = await this.#rows(`
      SELECT lsn, CASE WHEN pg_current_wal_flush_lsn() < lsn THEN pg_current_xact_id() END
        FROM pg_current_wal_insert_lsn() lsn`);
    return { ...chunk, lsn: lsnNumber(row![0]!) };
  }

  async #isPastBarrier(): Promise<boolean> {
    if (this.#barrier === null) {
      const [row] = await this.#rows("SELECT pg_is_in_recovery(), current_setting('synchronous_standby_names')");
      // A standby's snapshots do not list the open transactions.
      if (row![0] === "t") throw new Error("the server is a standby; connect to the primary");
      this.#barrier = row![1] === "" ? 0n : BigInt((await this.#rows("SELECT pg_current_xact_id()"))[0]![0]!);
    }
    if (this.#barrier === 0n) return true;
    return BigInt((await this.#rows("SELECT pg_snapshot_xmin(pg_current_snapshot())"))[0]![0]!) > this.#barrier;
  }

  async #select(request: TableRequest): Promise<Omit<ReadChunk, "lsn"> | null> {
    const [table] = await this.publishedTables(request.oid);
    if (table === undefined || !this.#rules.isCaptured(table))
      throw new Error("the table was dropped, or is no longer captured and published");
    const from = `${table.isPartitioned ? "" : "ONLY "}${quoted(table.schema)}.${quoted(table.name)}`;
    await this.#client.query(`SELECT FROM ${from} LIMIT 0`);
    const description = await this.#catalog.describe(table, table.columns);
    const shape = tableShape(description, this.#rules, this.#config);
    const names = description.columns.map(({ name }) => name);
    const substitute = request.surrogateKey === null ? this.#rules.customKey(table, names) : [request.surrogateKey];
    const key = description.key.length > 0 ? description.key : substitute;
    if (key.length === 0 || !key.every((name) => description.columns[names.indexOf(name)]?.isRequired))
      throw new Error('the table has no primary key; add one, or name a unique NOT NULL column as "surrogate-key"');
    const columns = await this.#columns(table, key);

    // Qualified, because ORDER BY prefers the names of output columns.
    const order = key.map((name) => `${quoted(table.name)}.${quoted(name)}`);
    const cursor = JSON.stringify(request.cursor?.columns) === JSON.stringify(key) ? request.cursor : null;
    // The offset shows this key, so it must be that of a published row.
    const published = `${from} WHERE ${table.filter ?? "true"}`;
    const largest = `SELECT ${order.join()} FROM ${published} ORDER BY ${order.join(" DESC, ")} DESC LIMIT 1`;
    const end = cursor?.end ?? (await this.#rows(largest))[0];
    if (end === undefined) return null;
    const bound = (operator: string, first: number) =>
      `(${order.join()}) ${operator} (${key.map((_, at) => `$${first + at}`).join()})`;
    const conditions = [bound("<=", 1)];
    if (cursor !== null) conditions.push(bound(">", key.length + 1));
    if (table.filter !== null) conditions.push(`(${table.filter})`);
    if (request.filter !== null) conditions.push(`(${request.filter}\n)`);
    const used = new Set([...shape.key, ...shape.value].map(({ index }) => index));
    const selected = columns.map(({ name, isIdentity }, at) =>
      used.has(at) || isIdentity || key.includes(name) ? quoted(name) : "NULL",
    );
    const size = Math.min(this.#config["incremental.snapshot.chunk.size"], CHUNK_ROWS_MAX);
    // One more row shows whether the table continues, and whether the key repeats at the chunk's end.
    const found = await this.#rows(
      `SELECT ${selected.join()}, (SELECT pg_current_snapshot()::text) FROM ${from}
        WHERE ${conditions.join(" AND ")} ORDER BY ${order.join()} LIMIT ${size + 1}`,
      [...end, ...(cursor?.last ?? [])],
    );
    if (found.length === 0) return null;
    const keys = found.map((row) => key.map((name) => row[names.indexOf(name)]!));
    if (new Set(keys.map((one) => JSON.stringify(one))).size < keys.length)
      throw new Error(`${key.join(", ")} is not unique; name a unique column as "surrogate-key"`);
    const isHidden = key
      .map((name) => `${qualifiedName(table)}.${name}`)
      .some((column) => !this.#rules.isColumnIncluded(column) || this.#rules.masksOf(column).length > 0);
    return {
      shape,
      relation: { ...table, identity: "i", columns },
      rows: found.slice(0, size).map((row) => row.slice(0, -1)),
      sees: visibilityOf(found[0]!.at(-1)!),
      cursor: found.length > size ? { columns: key, last: keys[size - 1]!, end, ...(isHidden && { isHidden }) } : null,
    };
  }

  /** A logged delete has only the columns of the replica identity's index, if there is one. */
  async #columns({ oid, columns }: PublishedTable, key: readonly string[]): Promise<RelationColumn[]> {
    const rows = (await this.#rows(COLUMNS, [oid])).filter(([name]) => columns.includes(name!));
    const hasIndex = rows.some((row) => row.at(-1) === "t");
    return rows.map(([name, type, modifier, inIndex]) => ({
      name: name!,
      typeOid: Number(type),
      typeModifier: Number(modifier),
      isIdentity: hasIndex ? inIndex === "t" : key.includes(name!),
    }));
  }

  async #rows(text: string, values: unknown[] = []): Promise<string[][]> {
    return (await this.#client.query<string[]>({ text, values, rowMode: "array" })).rows;
  }
}
