/** INSERT INTO ... VALUES and `/inserts-stream`. */
import { closest } from "@vitrine/core";
import { KafkaError, type Producer, type ProducerRecord } from "@vitrine/kafka-client";
import type { CatalogState } from "../catalog/catalog-state.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { createCodec } from "../formats/create-codec.ts";
import { withoutBlocking } from "../formats/registry-access.ts";
import { timesHeadersOf } from "../formats/type-header.ts";
import { SqlError } from "../language/errors.ts";
import { START } from "../language/lexer.ts";
import { formatName } from "../language/names.ts";
import type { StatementOf } from "../language/statement.ts";
import { type InsertedRow, planInsertValues } from "../planner/plan-insert.ts";
import { columnsOf, listNames } from "../planner/sources.ts";
import { accessTo, requireAccess } from "./authorization.ts";
import { planningCatalog } from "./planning-catalog.ts";
import type { StatementContext } from "./statement-context.ts";
import { toSqlError } from "./to-sql-error.ts";
import { checkWritable } from "./topics.ts";

export interface InsertOutput {
  readonly producer: Producer;
  /** Lets the pull queries that follow see the write. */
  readonly onWritten: (topic: string) => void;
}

/** It has no side effects; encoding may register a schema. */
export async function prepareInsert(statement: StatementOf<"insertValues">, context: StatementContext) {
  const planned = planInsertValues(statement, await planningCatalog(context, { written: statement.name }));
  checkWritable(planned.target.topic, statement.name.at);
  if (context.host.engine.isReadOnly)
    throw new SqlError("the cluster is attached read-only, so only queries can run", undefined, "forbidden");
  return planned;
}

async function encoderFor(
  target: SourceDefinition,
  { state, host }: StatementContext,
): Promise<(row: InsertedRow) => ProducerRecord> {
  const { topic } = target;
  if (state.sources.get(target.name)?.plan?.root.kind === "changes")
    throw new SqlError(`${formatName(target.name)} follows a database table, so it is read-only; insert into that one`);
  const registry = await withoutBlocking(host.registry, target);
  const keys = createCodec({
    format: target.keyFormat,
    columns: columnsOf(target, "key"),
    topic,
    isKey: true,
    registry,
  });
  const columns = columnsOf(target, "value");
  const values = createCodec({ format: target.valueFormat, columns, topic, isKey: false, registry });
  // Elsewhere the header would make a sink create date columns, which reject the numbers of the topic's other writers.
  const plans = Array.from(state.queries.values(), ({ definition }) => definition.plan);
  const headers = plans.some((plan) => plan.hasTimesHeader && plan.sink.topic === topic) ? timesHeadersOf(target) : [];
  return ({ key, value, timestampMs }) => ({
    topic,
    headers,
    key: key === null ? null : keys.encode(key),
    value: values.encode(value),
    timestampMs: timestampMs ?? Date.now(),
  });
}

function awaitQuota(records: readonly ProducerRecord[], { host, session }: StatementContext): Promise<void> {
  const sizeBytes = () => records.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0);
  return host.quotas.admitInsert(session.caller.principal, sizeBytes, session.signal);
}

/** Returns the number of rows. If any row is invalid, none is written. */
export async function insertValues(
  statement: StatementOf<"insertValues">,
  context: StatementContext,
  { producer, onWritten }: InsertOutput,
) {
  const { target, rows } = await prepareInsert(statement, context);
  const encode = await encoderFor(target, context);
  const records = rows.map((row) => encode(row));
  await awaitQuota(records, context);
  const { failures } = await producer.produceAll(records);
  onWritten(target.topic);
  const [failure] = failures.values();
  if (failure === undefined) return rows.length;
  const outcome = failure.sideEffects === "none" ? "were not written" : "may not have been written";
  const message = `${failures.size} of ${rows.length} rows ${outcome}: ${failure.message}`;
  throw new KafkaError({ ...failure, message });
}

export async function openInserts(
  written: string,
  context: StatementContext,
  { producer, onWritten }: InsertOutput,
  currentState: () => CatalogState,
): Promise<(json: string) => Promise<void>> {
  const name = { name: normalName(written, (exact) => context.state.sources.has(exact)), written, at: START };
  const { target } = await prepareInsert({ kind: "insertValues", name, columns: [], rows: [], at: START }, context);
  const readRow = rowReaderFor(target);
  const encode = await encoderFor(target, context);
  const access = accessTo(target, "WRITE");
  /** Keeps throttled rows in order. */
  let admitted = Promise.resolve();
  return async (json) => {
    try {
      requireAccess(context.session.caller, access);
      if (currentState().sources.get(target.name)?.definition !== target)
        throw new SqlError(`${formatName(target.name)} was dropped or changed; send a new request`);
      const record = encode(readRow(json));
      admitted = admitted.then(() => awaitQuota([record], context));
      await admitted;
      await producer.produce(record);
      onWritten(target.topic);
    } catch (error) {
      throw toSqlError(error);
    }
  };
}

/** A name in a JSON document may be quoted as in SQL. Otherwise its case matters only if it matches exactly. */
export function normalName(written: string, exists: (name: string) => boolean): string {
  return /^([`"])(.+)\1$/s.exec(written)?.[2] ?? (exists(written) ? written : written.toUpperCase());
}

function rowReaderFor(target: SourceDefinition): (json: string) => InsertedRow {
  const keyColumns = columnsOf(target, "key");
  const columns = [...keyColumns, ...columnsOf(target, "value")];
  const names = new Set(columns.map(({ name }) => name));
  const format = { name: "JSON", isWrapped: true } as const;
  const codec = createCodec({ format, columns, topic: target.topic, isKey: false, registry: null });
  return (json) => {
    const row = codec.decode(Buffer.from(json), []);
    const unknown = Object.keys(JSON.parse(json) ?? {}).find(
      (field) => !names.has(field) && !names.has(field.toUpperCase()),
    );
    if (unknown !== undefined) {
      const near = closest(unknown, names);
      const fix = near === undefined ? `its columns are ${listNames([...names])}` : `did you mean ${near}?`;
      throw new SqlError(`${formatName(target.name)} has no writable column ${unknown}; ${fix}`);
    }
    const key = row.slice(0, keyColumns.length);
    const hasKey = key.some((value) => value !== null);
    if (!hasKey && target.kind === "TABLE")
      throw new SqlError(`the primary key is NULL; give a value for ${listNames(keyColumns.map(({ name }) => name))}`);
    return { key: hasKey ? key : null, value: row.slice(keyColumns.length), timestampMs: null };
  };
}
