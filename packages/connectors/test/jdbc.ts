/** Databases, records and sink tasks for the tests of the JDBC connectors. Each is closed with its test. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseSettings } from "@vitrine/connect";
import type { ConfigOf, ConnectValue, Schema, SettingDefs, SinkConnector, SinkRecord } from "@vitrine/connect/plugin";
import SqliteFile from "better-sqlite3";
import { expect, onTestFinished, vi } from "vitest";
import { parseConnectionUrl } from "../src/jdbc/connection-url.ts";
import type { Database } from "../src/jdbc/database.ts";
import { openDatabase } from "../src/jdbc/open-database.ts";
import type { TestPostgres } from "./postgres-server.ts";

export type Settings = Readonly<Record<string, string>>;

export interface TestDatabase {
  /** It ends with a parameter, so that others can follow. */
  readonly url: string;
  run(sql: string): Promise<void>;
  /** Each row as text, such as `1|a|null`. */
  rows(sql: string): Promise<string[]>;
}

const rowText = (row: unknown) => (row as unknown[]).map(String).join("|");

export async function sqliteDatabase(setup = ""): Promise<TestDatabase> {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-jdbc-"));
  const file = new SqliteFile(join(directory, "shop.db"), { timeout: 0 });
  onTestFinished(() => {
    file.close();
    rmSync(directory, { recursive: true });
  });
  file.defaultSafeIntegers().exec(`PRAGMA synchronous = off; ${setup}`);
  return {
    url: `sqlite:${file.name}?synchronous=off`,
    run: async (sql) => void file.exec(sql),
    rows: async (sql) => file.prepare(sql).raw().all().map(rowText),
  };
}

/** Drops the schemas that tests use, which is much faster than creating a database. */
export async function postgresDatabase(server: TestPostgres, setup = ""): Promise<TestDatabase> {
  const client = await server.connect();
  await client.query(`DROP SCHEMA IF EXISTS public, other, _vitrine CASCADE; CREATE SCHEMA public;
    GRANT USAGE ON SCHEMA public TO PUBLIC; SET timezone = 'UTC'; ${setup}`);
  const types = { getTypeParser: () => String };
  return {
    url: `postgresql://vitrine@127.0.0.1:${server.port}/postgres?sslmode=disable`,
    run: (sql) => client.query(sql).then(() => undefined),
    rows: async (text) => (await client.query({ text, types, rowMode: "array" })).rows.map(rowText),
  };
}

/** For `describe.each`. */
export const bothDialects = (server: TestPostgres) => [
  { dialect: "SQLite", create: sqliteDatabase },
  { dialect: "PostgreSQL", create: (setup?: string) => postgresDatabase(server, setup) },
];

const FROM_SESSIONS = "FROM pg_stat_activity WHERE application_name = 'vitrine-connect'";
/** The state of each connection that a connector has to PostgreSQL. */
export const sessionsOf = (db: TestDatabase) => db.rows(`SELECT state ${FROM_SESSIONS}`);
export const endSessions = (db: TestDatabase) => db.run(`SELECT pg_terminate_backend(pid, 30000) ${FROM_SESSIONS}`);

export async function open(url: string, access: "read" | "write" = "write"): Promise<Database> {
  const database = await openDatabase({ address: parseConnectionUrl(url), user: null, password: null }, access);
  onTestFinished(() => database.close());
  return database;
}

export function configOf<Defs extends SettingDefs>(defs: Defs, settings: Settings): ConfigOf<Defs> {
  const all = { "connection.url": "sqlite:unopened.db", mode: "bulk", ...settings };
  const { config, errors } = parseSettings(defs, new Map(Object.entries(all)));
  if (errors.size > 0) throw new Error(`invalid: ${[...errors.keys()].join()}`);
  return config;
}

/** Stops `performance.now()`, and returns the function that advances it. */
export function stopClock(): (elapsedMs: number) => void {
  let nowMs = 1_000_000;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  return (elapsedMs) => void (nowMs += elapsedMs);
}

/** Expects an error that fails the task instead of being retried, and returns its message. */
export async function fatalMessage(call: unknown): Promise<string> {
  const error = await Promise.resolve(call).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(Error);
  expect(error).not.toHaveProperty("retriable", true);
  return (error as Error).message;
}

export const struct = (fields: Readonly<Record<string, Schema>>, more: Partial<Schema> = {}): Schema => ({
  type: "struct",
  fields: Object.entries(fields).map(([field, schema]) => ({ field, schema })),
  ...more,
});

export interface RecordOptions {
  readonly topic?: string;
  readonly topicId?: string;
  readonly partition?: number;
  readonly offset?: number;
  readonly headers?: Readonly<Record<string, ConnectValue>>;
  readonly schema?: Schema;
  readonly keySchema?: Schema;
  readonly lsn?: number;
  /** The event's `ts_ms`. */
  readonly sentMs?: number;
  /** The source table, in the schema `public`. */
  readonly table?: string;
}

export function record(key: ConnectValue, value: ConnectValue, options: RecordOptions = {}): SinkRecord {
  const { topic = "t", partition = 0, offset = 0, headers = {}, schema = null, keySchema = null } = options;
  return {
    topic,
    partition,
    key: { schema: keySchema, value: key },
    value: { schema, value },
    headers: Object.entries(headers).map(([name, content]) => ({ key: name, value: content })),
    timestampMs: 0,
    original: { topic, partition, offset, ...(options.topicId !== undefined && { topicId: options.topicId }) },
  };
}

type Fields = Readonly<Record<string, ConnectValue>>;

/** A change in Debezium's envelope, with the key field `id`. */
export function event(op: string, id: ConnectValue, fields: Fields = {}, options: RecordOptions = {}): SinkRecord {
  const after = op === "d" || op === "t" ? null : { id, ...fields };
  const { lsn = null, sentMs = null, table } = options;
  const source = { lsn, ...(table !== undefined && { schema: "public", table }) };
  return record(op === "t" ? null : { id }, { op, after, source, ts_ms: sentMs }, options);
}

/** The two halves of a key change. */
export const movedTo = (id: ConnectValue, newId: ConnectValue, options: RecordOptions = {}) =>
  event("d", id, {}, { ...options, headers: { "__debezium.newkey": { id: newId } } });
export const movedFrom = (oldId: ConnectValue, id: ConnectValue, fields: Fields, options: RecordOptions = {}) =>
  event("c", id, fields, { ...options, headers: { "__debezium.oldkey": { id: oldId } } });

export const typed = (types: string): RecordOptions => ({ headers: { "__vitrine.value.types": types } });

export const UPSERT = { "insert.mode": "upsert", "pk.mode": "record_key", "delete.enabled": "true" };

/** Unlike `startSink`, it passes records on as they are, so a test can repeat a call as the runtime does. */
export async function sinkTask<Defs extends SettingDefs>(
  connector: SinkConnector<Defs>,
  url: string,
  settings: Settings = {},
  maxTasks = 1,
  name = connector.name,
) {
  const config = configOf(connector.config, { "connection.url": url, ...settings });
  const [own] = await connector.plan!(config, maxTasks, undefined as never);
  const task = connector.task(config, own!);
  const sink = {
    task,
    rejected: [] as SinkRecord[],
    reasons: [] as string[],
    logged: [] as string[],
    onReport: async (): Promise<void> => undefined,
    put: async (...records: SinkRecord[]) => task.put(records),
  };
  await task.start!({
    connector: name,
    task: 0,
    signal: new AbortController().signal,
    log: (level, message) => void sink.logged.push(`${level}: ${message}`),
    reportConnection: () => undefined,
    reportProblems: () => undefined,
    async report(rejected, error) {
      sink.rejected.push(rejected);
      sink.reasons.push(error.message);
      await sink.onReport();
    },
  });
  onTestFinished(() => task.stop!());
  return sink;
}
