/** Runs the workload on one PostgreSQL server while connectors capture it. */
import { readFileSync } from "node:fs";
import pg from "pg";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { type OtherServer, startPostgres } from "../../../fixtures/connect/other-servers.ts";
import { CHANGES, RUNS, SETUP } from "./workload.ts";

const MANUAL_PAGE = new URL("../../../../apps/docs/connect/databases.md", import.meta.url);

/** Runs each statement in its own transaction and returns the rows of the last. */
export async function execute(server: OtherServer, ...statements: readonly string[]): Promise<unknown[]> {
  const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: "postgres" });
  await client.connect();
  try {
    let rows: unknown[] = [];
    for (const statement of statements) ({ rows } = await client.query(statement));
    return rows;
  } finally {
    await client.end();
  }
}

/** A server with room for many replication slots. */
export async function startSourceServer(program: string): Promise<OtherServer> {
  const server = await startPostgres(program);
  const settings = ["max_replication_slots = 60", "max_wal_senders = 40", "timezone = 'UTC'", "lc_monetary = 'C'"];
  await execute(server, ...settings.map((setting) => `ALTER SYSTEM SET ${setting}`));
  await server.end("SIGINT");
  await server.start();
  return server;
}

export const createTables = (server: OtherServer) => execute(server, ...SETUP);

/** The settings that the manual gives for Debezium's format. */
const DEBEZIUM_FORMAT = JSON.parse(
  /## Debezium's format\n[^`]*```json\n([^`]*)```/.exec(readFileSync(MANUAL_PAGE, "utf8"))![1]!,
) as Record<string, string>;

/** The same settings for both implementations; only the slots differ. */
export function configsFor(server: OtherServer, implementation: string): Record<string, string>[] {
  return [...RUNS].map(([name, settings]) => ({
    name,
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
    "plugin.name": "pgoutput",
    "database.hostname": "127.0.0.1",
    "database.port": String(server.port),
    "database.user": "vitrine",
    "database.dbname": "postgres",
    "topic.prefix": name,
    "slot.name": `${implementation}_${name}`,
    "publication.name": "everything",
    "publication.autocreate.mode": "disabled",
    "decimal.handling.mode": "precise",
    "time.precision.mode": "adaptive",
    ...DEBEZIUM_FORMAT,
    ...settings,
  }));
}

/** Waits until this many connectors have finished their snapshots, then makes the changes. */
export async function changeTables(server: OtherServer, connectors: number, check: () => void): Promise<void> {
  const streaming = "SELECT 1 FROM pg_stat_replication WHERE state IN ('catchup', 'streaming')";
  const isStreaming = async () => (await execute(server, streaming)).length === connectors;
  await waitFor(isStreaming, { what: "the snapshots to end", timeoutMs: 240_000, everyMs: 200 }, check);
  await execute(server, ...CHANGES);
}
