/** Settings, tables and changes for tests of the PostgreSQL CDC source. */
import { parseSettings } from "@vitrine/connect";
import type { SourceRecord } from "@vitrine/connect/plugin";
import { expect } from "vitest";
import type { TableColumn } from "../src/postgres/database/catalog.ts";
import type { Relation, RowChange, Transaction } from "../src/postgres/database/pgoutput.ts";
import { captureRules } from "../src/postgres/records/capture-rules.ts";
import { envelopeFormat } from "../src/postgres/records/envelope.ts";
import type { Row } from "../src/postgres/records/row-format.ts";
import { tableShape } from "../src/postgres/records/table-shape.ts";
import { POSTGRES_SETTINGS } from "../src/postgres/settings.ts";
import type { ColumnType } from "../src/postgres/types/value-kind.ts";

export type Settings = Readonly<Record<string, string>>;

/** A connector that 0.6.0 stored. */
export const EARLIER = { "vitrine.defaults": "0.6" };

export function configOf(settings: Settings = {}) {
  const required = { "database.hostname": "127.0.0.1", "database.user": "vitrine", "database.dbname": "postgres" };
  const all = { ...required, "topic.prefix": "shop", ...settings };
  const { config, errors } = parseSettings(POSTGRES_SETTINGS, new Map(Object.entries(all)));
  expect([...errors]).toEqual([]);
  return config;
}

export function contextOf(settings: Settings = {}) {
  const [config, warnings] = [configOf(settings), [] as string[]];
  const warn = (message: string) => void warnings.push(message);
  const context = {
    config,
    envelope: envelopeFormat(config),
    sourcePartition: { server: "shop" },
    headers: [],
    warn,
    slotName: () => "debezium",
  };
  return { config, context, warnings, rules: captureRules(config) };
}

/** `int4`, `time(3)`, `numeric(5,2)`, `varchar(8)`, `enum` or `text[]`. Modifiers are encoded as in PostgreSQL. */
export function typeOf(text: string): ColumnType {
  const plain = { name: "", modifier: -1, isDomain: false };
  if (text.endsWith("[]")) return { ...plain, element: typeOf(text.slice(0, -2)) };
  if (text === "enum") return { ...plain, labels: ["calm", "glad"] };
  const [name = "", size, scale] = text.split(/[(,)]/);
  if (size === undefined) return { ...plain, name };
  if (name === "numeric") return { ...plain, name, modifier: ((Number(size) << 16) | (Number(scale) & 0x7ff)) + 4 };
  return { ...plain, name, modifier: Number(size) + (name.endsWith("char") ? 4 : 0) };
}

export const TABLE_NAME = { oid: 100, schema: "public", name: "t" };

/** Each column is `NAME TYPE [NOT NULL] [DEFAULT EXPRESSION]`. */
export function shapeOf(definitions: readonly string[], settings: Settings = {}, key: readonly string[] = ["id"]) {
  const columns = definitions.map((text): TableColumn => {
    const [name, type] = text.split(" ");
    const defaultExpression = text.split(" DEFAULT ")[1] ?? null;
    return { name: name!, type: typeOf(type!), isRequired: text.includes("NOT NULL"), defaultExpression };
  });
  const { config, rules } = contextOf(settings);
  return tableShape({ ...TABLE_NAME, columns, key }, rules, config);
}

export const relationOf = (names = ["id", "note"], identity = ["id"], typeOid = 25): Relation => ({
  ...TABLE_NAME,
  identity: "d",
  columns: names.map((name) => ({ name, typeOid, typeModifier: -1, isIdentity: identity.includes(name) })),
});

export const changeOf = (changed: Partial<RowChange> = {}, transaction: Partial<Transaction> = {}): RowChange => ({
  op: "c",
  relation: relationOf(),
  transaction: { id: 7, commitLsn: 0x20n, commitTimeUs: 5_000_999, previousLsn: null, origin: null, ...transaction },
  change: 1,
  lsn: 0x18n,
  before: null,
  after: null,
  ...changed,
});

export const eventOf = ({ value }: SourceRecord) =>
  value.value as { op: string; before: Row | null; after: Row | null; source: Row & { table: string } };

/** `c t 1`: the operation, the table and the id. */
export function summaryOf(record: SourceRecord): string {
  const { op, source, before, after } = eventOf(record);
  return [op, source.table, (after ?? before)?.["id"] as number | undefined].join(" ").trim();
}

/** Matches a message that names these values in this order. */
export const naming = (...values: readonly string[]): unknown =>
  expect.stringMatching(new RegExp(values.map((value) => RegExp.escape(value)).join(".*")));
