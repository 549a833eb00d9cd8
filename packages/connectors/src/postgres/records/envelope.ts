/** Debezium's change event envelope: its schema and the fields beside `before` and `after`. */
import type { ConnectValue, Schema, SchemaField } from "@vitrine/connect/plugin";
import type { TableName, Transaction } from "../database/pgoutput.ts";
import type { Row } from "./row-format.ts";
import { type PostgresSourceConfig, topicPrefix } from "../settings.ts";
import { int64, logical } from "../types/value-kind.ts";

const SNAPSHOT_MARKS = ["true", "first", "first_in_data_collection", "last_in_data_collection", "last"] as const;
export type SnapshotMark = (typeof SNAPSHOT_MARKS)[number] | "incremental";

/** Where an event comes from. */
export interface EventSource {
  readonly lsn: bigint;
  readonly timeUs: number;
  /** null in a snapshot. */
  readonly transaction: Transaction | null;
  readonly snapshot: SnapshotMark | null;
}

export interface EnvelopeFormat {
  readonly schema: (name: string, row: Schema) => Schema;
  readonly value: (table: TableName, op: string, before: Row | null, after: Row | null, from: EventSource) => Row;
}

const VERSION = "1.0";
const INT64: Schema = { type: "int64" };
const STRING: Schema = { type: "string" };
const OPTIONAL_INT64: Schema = { type: "int64", optional: true };
const OPTIONAL_STRING: Schema = { type: "string", optional: true };

const fields = (schemas: Readonly<Record<string, Schema>>): SchemaField[] =>
  Object.entries(schemas).map(([field, schema]) => ({ field, schema }));

const SOURCE: Schema = {
  type: "struct",
  name: "io.debezium.connector.postgresql.Source",
  fields: fields({
    version: STRING,
    connector: STRING,
    name: STRING,
    ts_ms: INT64,
    snapshot: OPTIONAL_STRING,
    db: STRING,
    schema: STRING,
    table: STRING,
    txId: OPTIONAL_INT64,
    lsn: OPTIONAL_INT64,
  }),
};

const EXTENDED_SOURCE: Schema = {
  ...SOURCE,
  version: 1,
  fields: fields({
    version: STRING,
    connector: STRING,
    name: STRING,
    ts_ms: INT64,
    snapshot: {
      ...logical("string", "data.Enum"),
      optional: true,
      parameters: { allowed: [...SNAPSHOT_MARKS, "false", "incremental"].join(",") },
      default: "false",
    },
    db: STRING,
    sequence: OPTIONAL_STRING,
    ts_us: OPTIONAL_INT64,
    ts_ns: OPTIONAL_INT64,
    schema: STRING,
    table: STRING,
    txId: OPTIONAL_INT64,
    lsn: OPTIONAL_INT64,
    xmin: OPTIONAL_INT64,
    origin: OPTIONAL_STRING,
    origin_lsn: OPTIONAL_INT64,
  }),
};

const TRANSACTION: Schema = {
  type: "struct",
  optional: true,
  name: "event.block",
  version: 1,
  fields: fields({ id: STRING, total_order: INT64, data_collection_order: INT64 }),
};

export function envelopeFormat(config: PostgresSourceConfig): EnvelopeFormat {
  const [name, db] = [topicPrefix(config), config["database.dbname"]];
  const struct = (rest: Readonly<Record<string, Schema>>) => (schemaName: string, row: Schema) =>
    ({ type: "struct", name: schemaName, version: 2, fields: fields({ before: row, after: row, ...rest }) }) as const;
  if (!config["extended.envelope.enabled"])
    return {
      schema: struct({ source: SOURCE, op: STRING, ts_ms: OPTIONAL_INT64 }),
      value: (table, op, before, after, { lsn, timeUs, transaction, snapshot }) => ({
        before,
        after,
        source: {
          version: VERSION,
          connector: "postgresql",
          name,
          ts_ms: Math.floor(timeUs / 1000),
          snapshot: snapshot === "incremental" ? snapshot : String(snapshot !== null),
          db,
          schema: table.schema,
          table: table.name,
          txId: transaction?.id ?? null,
          lsn: int64(lsn),
        },
        op,
        ts_ms: Date.now(),
      }),
    };
  const times = { ts_ms: OPTIONAL_INT64, ts_us: OPTIONAL_INT64, ts_ns: OPTIONAL_INT64 };
  return {
    schema: struct({ source: EXTENDED_SOURCE, transaction: TRANSACTION, op: STRING, ...times }),
    value(table, op, before, after, { lsn, timeUs, transaction, snapshot }) {
      const origin = transaction?.origin ?? null;
      const source: ConnectValue = {
        version: VERSION,
        connector: "postgresql",
        name,
        ts_ms: Math.floor(timeUs / 1000),
        snapshot: snapshot ?? "false",
        db,
        sequence: JSON.stringify([transaction?.previousLsn?.toString() ?? null, lsn.toString()]),
        ts_us: timeUs,
        ts_ns: BigInt(timeUs) * 1000n,
        schema: table.schema,
        table: table.name,
        txId: transaction?.id ?? null,
        lsn: int64(lsn),
        xmin: null,
        origin: origin && origin.name,
        origin_lsn: origin && int64(origin.lsn),
      };
      const nowMs = Date.now();
      const nowNs = BigInt(nowMs) * 1_000_000n;
      return { before, after, source, transaction: null, op, ts_ms: nowMs, ts_us: nowMs * 1000, ts_ns: nowNs };
    },
  };
}
