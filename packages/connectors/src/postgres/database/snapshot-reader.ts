/** Reads the existing rows of the captured tables, all as of one moment (IO50). */
import type { SourceRecord } from "@vitrine/connect/plugin";
import type { Client } from "pg";
import { RetriableError } from "../../retriable-error.ts";
import { type CaptureRules, qualifiedName } from "../records/capture-rules.ts";
import { Catalog, listTables } from "./catalog.ts";
import { READ_START, type RecordContext, type TableRecords } from "../records/change-records.ts";
import { tableRecords } from "../records/replica-records.ts";
import { isReplica } from "../settings.ts";
import { referencedFirst } from "./table-order.ts";
import { codeOf, quoted, sqlName, UNDEFINED_TABLE } from "./connection.ts";
import type { SnapshotMark } from "../records/envelope.ts";
import type { TableName, Tuple } from "./pgoutput.ts";
import { type TableSelection, publishedTables } from "./published-tables.ts";
import { type LogPosition, offsetOf } from "../position.ts";
import { tableShape } from "../records/table-shape.ts";

export interface SnapshotPlan {
  readonly rules: CaptureRules;
  readonly context: RecordContext;
  /** Only its tables, columns and rows are read. null: no stream follows. */
  readonly publication: string | null;
  /** Where streaming starts afterwards. */
  readonly position: LogPosition;
  /** The oids of the tables whose rows follow a truncate. */
  readonly truncated?: ReadonlySet<number>;
  /** Gets the qualified name of each table that has no row, of which no record tells. */
  readonly onEmpty?: (table: string) => void;
}

interface Piece {
  readonly records: TableRecords;
  readonly rows: readonly Tuple[];
}

/** `exported`: the snapshot of a new slot; null: the current state. */
export async function beginSnapshot(client: Client, exported: string | null): Promise<void> {
  await client.query("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY");
  if (exported !== null) await client.query(`SET TRANSACTION SNAPSHOT ${client.escapeLiteral(exported)}`);
}

/** Yields batches of records after `beginSnapshot`. Only the last record's offset marks the snapshot as complete. */
export async function* readSnapshot(client: Client, plan: SnapshotPlan): AsyncGenerator<SourceRecord[]> {
  const { position } = plan;
  const [running, complete] = [{ ...offsetOf(position), snapshot: true }, offsetOf(position)];
  const timeUs = Date.now() * 1000;
  const batch = (previous: TableRecords | null, { records, rows }: Piece, next: Piece | null) =>
    rows.map((row, at) => {
      const [isFirst, isLast] = [at === 0, at === rows.length - 1];
      let snapshot: SnapshotMark = "true";
      if (isLast && next === null) snapshot = "last";
      else if (isFirst && previous === null) snapshot = "first";
      else if (isLast && next?.records !== records) snapshot = "last_in_data_collection";
      else if (isFirst && previous !== records) snapshot = "first_in_data_collection";
      const source = { lsn: position.lsn, timeUs, transaction: null, snapshot };
      return records.read(row, source, snapshot === "last" ? complete : running);
    });
  let previous: TableRecords | null = null;
  let held: Piece | null = null;
  for await (const piece of readPieces(client, plan)) {
    if (held !== null) yield batch(previous, held, piece);
    previous = held?.records ?? null;
    held = piece;
  }
  // Before the last batch, so that a paused task does not hold back vacuum.
  await client.query("COMMIT");
  if (held !== null) yield batch(previous, held, null);
}

/** A table that is rewritten after the snapshot's moment, as by ALTER TABLE, would look empty. */
export async function lockTables(client: Client, tables: readonly TableName[]): Promise<void> {
  const changed = new RetriableError("a table was dropped or rewritten while the snapshot started");
  try {
    // Unlike LOCK TABLE, this needs only column privileges.
    for (const table of tables) await client.query(`SELECT FROM ${sqlName(table)} LIMIT 0`);
  } catch (error) {
    throw codeOf(error) === UNDEFINED_TABLE ? changed : error;
  }
  // The catalog's rows are as of the snapshot, the function's result is current.
  const { rows } = await client.query(
    `SELECT FROM pg_class
      WHERE relkind = 'r' AND relfilenode IS DISTINCT FROM pg_relation_filenode(oid)
        AND (oid = ANY ($1) OR pg_partition_root(oid)::oid = ANY ($1))`,
    [tables.map(({ oid }) => oid)],
  );
  if (rows.length > 0) throw changed;
}

async function selectTables(client: Client, { context, publication }: SnapshotPlan): Promise<TableSelection[]> {
  if (publication !== null) return publishedTables(client, publication);
  const tables = await listTables(client, context.config["publish.via.partition.root"]);
  return tables.map((table) => ({ ...table, columns: null, filter: null }));
}

async function* readPieces(client: Client, plan: SnapshotPlan): AsyncGenerator<Piece> {
  const { rules, context } = plan;
  const { config } = context;
  const catalog = new Catalog(client);
  const all = await selectTables(client, plan);
  const tables = all.filter((table) => rules.isCaptured(table) && rules.isInSnapshot(table));
  await lockTables(client, tables);
  for (const table of await referencedFirst(client, tables)) {
    const description = await catalog.describe(table, table.columns);
    const records = tableRecords(tableShape(description, rules, config), context);
    if (isReplica(config) || plan.truncated?.has(table.oid)) yield { records, rows: [READ_START] };
    const { key, value } = records.shape;
    const used = new Set([...key, ...value].map(({ index }) => index));
    const names = description.columns.map(({ name }) => name);
    const columns = names.filter((_, index) => used.has(index)).map(quoted);
    // The rows of an inheriting table are its own, as in the stream, and the lists may exclude it.
    const from = `${table.isPartitioned ? "" : "ONLY "}${sqlName(table)}`;
    const [own, where] = [rules.snapshotSelect(table), table.filter === null ? "" : ` WHERE ${table.filter}`];
    let select = own ?? `SELECT ${columns.join(", ")} FROM ${from}${where}`;
    if (own !== undefined && where !== "") select = `SELECT * FROM (${own.trimEnd().replace(/;$/, "")}\n) own${where}`;
    await client.query(`DECLARE vitrine_snapshot NO SCROLL CURSOR FOR ${select}`);
    const text = `FETCH ${config["snapshot.fetch.size"]} FROM vitrine_snapshot`;
    const fetchRows = () => client.query<(string | null)[]>({ text, rowMode: "array" });
    for (let isFirst = true, fetching = fetchRows(); ; isFirst = false) {
      const { rows, fields } = await fetching;
      // A statement of the user's own may leave rows out.
      if (rows.length === 0 && isFirst && own === undefined) plan.onEmpty?.(qualifiedName(table));
      if (rows.length === 0) break;
      const sources = names.map((name) => fields.findIndex((field) => field.name === name));
      const missing = key.find(({ index }) => sources[index] === -1);
      if (missing !== undefined)
        throw new Error(`the snapshot statement of ${qualifiedName(table)} must select the key ${missing.column}`);
      // PostgreSQL reads the next rows while these are converted. The task may stop before it asks for them.
      (fetching = fetchRows()).catch(() => undefined);
      const isInOrder = fields.length === names.length && sources.every((source, at) => source === at);
      yield { records, rows: isInOrder ? rows : rows.map((row) => sources.map((source) => row[source] ?? null)) };
    }
    await client.query("CLOSE vitrine_snapshot");
  }
}
