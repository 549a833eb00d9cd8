/** A real database for tests of the PostgreSQL CDC source. Each test finds it empty. */
import type { Client } from "pg";
import { beforeEach, onTestFinished, vi } from "vitest";
import { Connections } from "../src/postgres/database/connection.ts";
import { lsnNumber } from "../src/postgres/database/lsn.ts";
import { type Settings, configOf } from "./cdc-samples.ts";
import { usePostgres } from "./postgres-server.ts";

/** No background transaction takes locks, and an idle server flushes its log at once. */
const SERVER_SETTINGS = ["autovacuum = off", "jit = off", "wal_writer_delay = 5"];

const RESET = `
  SELECT format('SELECT pg_drop_replication_slot(%L)', slot_name) FROM pg_replication_slots
  UNION ALL SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication
  UNION ALL SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace WHERE nspname !~ '^(pg|information)_'
  UNION ALL SELECT 'DROP OWNED BY reader; DROP ROLE reader' FROM pg_roles WHERE rolname = 'reader'`;

export const READER = { "database.user": "reader" };

/** Creates tables that have the row 1. */
export const tables = (...names: readonly string[]) =>
  names.map((name) => `CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1)`).join(";");

/** `p`, with the row 1 in `p1` and an empty `p2`. */
export const PARTITIONED = `
  CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
  CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2); INSERT INTO p VALUES (1)`;

export const KEYLESS = "CREATE TABLE log (id int); ALTER TABLE log REPLICA IDENTITY FULL; INSERT INTO log VALUES (1)";

export const eventually = (holds: () => unknown) => vi.waitUntil(holds, { interval: 2, timeout: 30_000 });

export function useDatabase() {
  const server = usePostgres();
  let admin: Client;
  const db = {
    /** Runs each text in its own transaction. Returns the first column of the last one's rows. */
    async run(...statements: readonly string[]): Promise<unknown[]> {
      let rows: unknown[][] | undefined;
      for (const text of statements) ({ rows } = await admin.query<unknown[]>({ text, rowMode: "array" }));
      return (rows ?? []).map(([first]) => first);
    },
    untilRow: (query: string) => eventually(async () => (await db.run(query)).length > 0),
    untilNoRow: (query: string) => eventually(async () => (await db.run(query)).length === 0),
    nameOf: async (name: string) => ({ oid: await db.oidOf(name), schema: "public", name }),
    oidOf: async (name: string) => Number((await db.run(`SELECT '${name}'::regclass::oid`))[0]),
    lsn: async () => lsnNumber(String((await db.run("SELECT pg_current_wal_lsn()"))[0])),
    published: () => db.run("SELECT tablename FROM pg_publication_tables ORDER BY 1"),
    config: (settings: Settings = {}) => configOf({ "database.port": String(server.port), ...settings }),
    connections(settings: Settings = {}): Connections {
      const connections = new Connections(db.config(settings));
      onTestFinished(() => connections.close());
      return connections;
    },
    /** A connection as the connector makes them. */
    open: (settings: Settings = {}) => db.connections(settings).open(),
    /** Leaves a transaction open, and returns the function that commits it. */
    async begin(statement: string): Promise<() => Promise<unknown>> {
      const client = await server.connect();
      await client.query(`BEGIN; ${statement}`);
      return () => client.query("COMMIT");
    },
    disconnectOthers: () =>
      db.untilNoRow(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE client_port > 0 AND pid <> pg_backend_pid()",
      ),
    async restart(): Promise<void> {
      await server.restart();
      admin = await server.connect();
    },
    /** Replaces the server settings of an earlier call. */
    async configure(...settings: readonly string[]): Promise<void> {
      const [loaded] = await db.run("SELECT pg_conf_load_time()::text");
      const statements = [...SERVER_SETTINGS, ...settings].map((setting) => `ALTER SYSTEM SET ${setting}`);
      await db.run("ALTER SYSTEM RESET ALL", ...statements, "SELECT pg_reload_conf()");
      await db.untilRow(`SELECT WHERE pg_conf_load_time() <> '${String(loaded)}'`);
    },
  };
  beforeEach(async ({ skip }) => {
    admin = await server.connect();
    skip(Number((await db.run("SHOW server_version_num"))[0]) < 150_000, "PostgreSQL is older than version 15");
    await db.disconnectOthers();
    await db.configure();
    await db.run(
      ...((await db.run(RESET)) as string[]),
      "CREATE SCHEMA public; CREATE ROLE reader LOGIN REPLICATION; GRANT ALL ON SCHEMA public TO reader",
    );
  });
  return db;
}
