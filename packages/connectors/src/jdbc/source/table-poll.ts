/** One poll of one table: its new rows as records, a batch at a time. */
import type { ConnectValue, Position, Schema, SourceContext, SourceRecord } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import type { Column, Cursor, Database, SqlRow } from "../database.ts";
import { EXACT_HEADER, type ExactValue, exactHeader } from "../exact-values.ts";
import { epochUsOf } from "../time-zone.ts";
import { type ColumnReader, columnReader, readerForValues } from "./column-reader.ts";
import { PollLimit } from "./poll-limit.ts";
import { PollQuery } from "./poll-query.ts";
import { type RowPosition, checksumOf, isSamePosition, offsetOf, positionOf } from "./row-position.ts";
import type { PolledTable } from "./select-tables.ts";
import type { SourceConfig } from "./source-settings.ts";

/** Rows with one position are returned together, so that no offset falls among them, up to this many batches. */
const TIED_BATCHES_MAX = 100;

/** What outlasts a poll and a connection. */
export interface TableState {
  readonly table: PolledTable;
  /** Every row up to and including this offset has been returned. Empty: none. */
  offset: Position;
  /** `timestamp.initial`, once it is resolved. */
  initialUs?: bigint;
  limit?: PollLimit;
  /** Why rows wait or may be missed, as of the last poll. */
  problem?: string | null;
  /** The readers of untyped columns, by name. */
  readonly inferred: Map<string, ColumnReader>;
  hasWarnedOfTruncation: boolean;
}

export interface PollContext {
  readonly database: Database;
  readonly config: SourceConfig;
  readonly log: SourceContext["log"];
}

/** Ends without rows if the table has been dropped. */
export async function* pollTable(state: TableState, context: PollContext): AsyncGenerator<SourceRecord[], void> {
  const { database, config } = context;
  const described = await describe(state.table, context);
  state.problem = null;
  if (described === null) return;
  const { from, columns, tableId } = described;
  const query = new PollQuery(database, config, state.table, from, columns);
  if (query.positionColumns > 0) await checkIdentity(state, query, tableId, context);
  const nowUs = await currentTimeUs(database);
  const start = startOf(state, query, nowUs, config);
  let end = config.mode === "incrementing" ? null : nowUs;
  if (database.dialect === "postgresql" && query.positionColumns > 0) {
    if (!state.limit?.isFor(database, tableId)) state.limit = new PollLimit(database, config, tableId);
    ({ end, problem: state.problem } = await state.limit.next(query, start, nowUs));
    if (end === null) return;
  }
  const { sql, values } = query.after(start, end);
  const cursor = await database.openCursor(sql, values);
  for await (const { rows, next } of batchesOf(cursor, query, config["batch.max.rows"])) {
    const contentOf = rowReader(cursor, rows, query.positionColumns, columns, state, context);
    const positions = [...rows, ...(next === undefined ? [] : [next])].map((row) => query.positionOf(row));
    let { offset } = state;
    const records = rows.map((row, index): SourceRecord => {
      const [position, following] = [positions[index]!, positions[index + 1]];
      if (query.positionColumns > 0 && (following === undefined || !isSamePosition(position, following)))
        offset = offsetOf(position, tableId, checksumOf(row));
      const { topic, partition } = state.table;
      return { topic, ...contentOf(row), sourcePartition: partition, sourceOffset: offset };
    });
    state.offset = offset;
    // The consumer may pause here for a long time, so the last batch leaves no transaction open.
    if (next === undefined) {
      await cursor.close();
      return yield records;
    }
    yield records;
  }
  await cursor.close();
}

/** `next`, the first row of the next batch, shows whether the last one of this batch completes its position. */
async function* batchesOf(
  cursor: Cursor,
  query: PollQuery,
  count: number,
): AsyncGenerator<{ readonly rows: readonly SqlRow[]; readonly next: SqlRow | undefined }, void> {
  let isDrained = false;
  const fetch = async () => {
    const fetched = isDrained ? [] : await cursor.fetch(count);
    isDrained = fetched.length < count;
    return fetched;
  };
  for (let rows = await fetch(); rows.length > 0;) {
    let next = await fetch();
    const last = query.positionOf(rows.at(-1)!);
    while (query.positionColumns > 0 && next.length > 0 && rows.length < count * TIED_BATCHES_MAX) {
      const other = next.findIndex((row) => !isSamePosition(last, query.positionOf(row)));
      rows = rows.concat(other === -1 ? next : next.slice(0, other));
      next = other === -1 ? await fetch() : next.slice(other);
      if (other !== -1) break;
    }
    yield { rows, next: next[0] };
    rows = next;
  }
}

interface Described {
  readonly from: string;
  readonly columns: readonly Column[];
  readonly tableId: string;
}

async function describe({ parts }: PolledTable, { database, config }: PollContext): Promise<Described | null> {
  if (parts !== null) {
    const table = await database.table(parts);
    return table && { from: table.sqlName, columns: table.columns, tableId: await database.tableIdentity(table) };
  }
  const text = config.query.replace(/[\s;]+$/, "");
  // The line break ends a trailing comment.
  const from = `(${text}\n) AS query`;
  const cursor = await database.openCursor(`SELECT * FROM ${from} LIMIT 0`);
  await cursor.close();
  const columns = cursor.columns.map((column): Column => ({
    ...column,
    isNullable: true,
    hasDefault: false,
    generated: "no",
  }));
  for (const [name, same] of Map.groupBy(columns, (column) => column.name))
    if (same.length > 1) throw new Error(`it returns ${same.length} columns named ${name}; rename them with AS`);
  return { from, columns, tableId: `query/${checksumOf([text])}` };
}

/** Starts over if the offset belongs to a table that has been replaced or emptied since (IO142). */
async function checkIdentity(
  state: TableState,
  query: PollQuery,
  tableId: string,
  context: PollContext,
): Promise<void> {
  const { database, config, log } = context;
  const { table_id: storedId, row_checksum: checksum } = state.offset;
  if (storedId === undefined) return;
  const position = positionOf(state.offset);
  const isSuspect =
    storedId !== tableId || (config.mode === "incrementing" && (await reusesIds(state, query, database)));
  if (!isSuspect) return;
  const { sql, values } = query.at(position);
  const cursor = await database.openCursor(sql, values);
  let isPresent = false;
  for (let rows = await cursor.fetch(1); rows.length > 0; rows = await cursor.fetch(config["batch.max.rows"]))
    isPresent ||= rows.some((row) => checksumOf(row) === checksum);
  await cursor.close();
  if (!isPresent)
    log("warn", `${state.table.label} was replaced, emptied or altered since its last row was read; reading it again`);
  state.offset = isPresent ? { ...state.offset, table_id: tableId } : {};
}

/** Without AUTOINCREMENT, SQLite assigns the ids of the last rows again once they are deleted. */
async function reusesIds({ table, offset }: TableState, query: PollQuery, database: Database): Promise<boolean> {
  if (database.dialect !== "sqlite" || table.parts === null) return false;
  const [[greatest = null] = []] = await database.query(query.greatest());
  if (typeof greatest === "bigint" && greatest >= (positionOf(offset).incrementing ?? greatest)) return false;
  const reusing = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = ? AND sql NOT LIKE '%AUTOINCREMENT%'";
  return (await database.query(reusing, table.parts)).length > 0;
}

/** By the clock that writes the timestamps. */
async function currentTimeUs(database: Database): Promise<bigint> {
  const sql = database.dialect === "sqlite" ? "SELECT strftime('%Y-%m-%d %H:%M:%f')" : "SELECT now()";
  return epochUsOf((await database.query(sql))[0]![0]!, "UTC");
}

function startOf(state: TableState, query: PollQuery, nowUs: bigint, config: SourceConfig): RowPosition {
  const stored = positionOf(state.offset);
  const initialMs = config["timestamp.initial"];
  if (stored.timestampUs !== null || initialMs === null) return stored;
  state.initialUs ??= query.columnTimeUs(initialMs === -1 ? nowUs : BigInt(initialMs) * 1000n);
  return { ...stored, timestampUs: state.initialUs };
}

/** Converters cache by schema object, so an unchanged schema is reused. */
const lastSchemas = new WeakMap<TableState, { readonly text: string; readonly schema: Schema }>();

function rowReader(
  cursor: Cursor,
  rows: readonly SqlRow[],
  skipped: number,
  definitions: readonly Column[],
  state: TableState,
  { database, config, log }: PollContext,
): (row: SqlRow) => Pick<SourceRecord, "value" | "headers"> {
  /** The current row's truncated values. */
  const truncated: ExactValue[] = [];
  const onTruncation = (field: string, exact: string) => {
    truncated.push([field, exact]);
    if (!state.hasWarnedOfTruncation)
      log(
        "warn",
        `the microseconds of ${state.table.label} are only in the header ${EXACT_HEADER}; to have them in the value, set timestamp.granularity=micros_long`,
      );
    state.hasWarnedOfTruncation = true;
  };
  const required = new Set(definitions.filter(({ isNullable }) => !isNullable).map(({ name }) => name));
  const fields = cursor.columns.slice(skipped).map((column, index) => {
    const { name } = column;
    const at = skipped + index;
    const declared = columnReader(database.dialect, column, {
      config,
      onTruncation: (exact) => onTruncation(name, exact),
    });
    if (declared === null)
      state.inferred.set(
        name,
        readerForValues(
          rows.map((row) => row[at]!),
          state.inferred.get(name),
        ),
      );
    return { name, at, ...(declared ?? state.inferred.get(name)!) };
  });
  const schema: Schema = {
    type: "struct",
    ...(state.table.parts === null ? {} : { name: state.table.parts.at(-1)! }),
    fields: fields.map(({ name, schema: own }) => ({
      field: name,
      schema: required.has(name) ? own : { ...own, optional: true },
    })),
  };
  const text = JSON.stringify(schema);
  if (lastSchemas.get(state)?.text !== text) lastSchemas.set(state, { text, schema });
  const valueOf = (row: SqlRow) =>
    objectOf(
      fields.map(({ name, at, read }): [string, ConnectValue] => {
        const value = row[at] ?? null;
        try {
          return [name, value === null ? null : read(value)];
        } catch (error) {
          const reason = `${String(value).slice(0, 60)} in the column ${name}: ${(error as Error).message}`;
          throw new Error(`${reason}; correct the row, or cast the column to text in a view or in query`, {
            cause: error,
          });
        }
      }),
    );
  const shared = lastSchemas.get(state)!.schema;
  return (row) => {
    const value = valueOf(row);
    const headers = truncated.length === 0 ? [] : [exactHeader(value, truncated.splice(0))];
    return { value: { schema: shared, value }, headers };
  };
}
