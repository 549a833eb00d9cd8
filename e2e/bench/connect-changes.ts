/** The CDC pipeline: PostgreSQL inserts, through a topic, into a SQLite table. */
import { join } from "node:path";
import { documentedConfigurations } from "@vitrine/connectors/documented";
import SqliteFile from "better-sqlite3";
import pg from "pg";
import { waitFor } from "../fixtures/cluster/cluster.ts";
import { startPostgres } from "../fixtures/connect/other-servers.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import type { PipelineResult, PipelineContext } from "./connect-pipeline.ts";

const WARM = 30_000;
const ROWS = 200_000;
const TOTAL = WARM + ROWS;
const AT_ONCE = 1_000;
const TOPIC = "shop.public.orders";
/** The key of a change is an object. */
const KEYS = { "key.converter": "Json", "key.converter.schemas.enable": "false" };

const documented = (name: string) =>
  documentedConfigurations().find((configuration) => configuration["connector.class"] === name)!;

export async function changesToSqlite(context: PipelineContext, program: string): Promise<PipelineResult> {
  const { cluster, replication, connect, directory } = context;
  await using server = await startPostgres(program);
  const client = new pg.Client({ connectionString: `postgresql://vitrine@127.0.0.1:${server.port}/postgres` });
  await client.connect();
  const table = join(directory, "shop.db");
  const insert = async (from: number, until: number) => {
    for (let at = from; at < until; at += AT_ONCE)
      await client.query(
        `INSERT INTO orders SELECT i, 'customer ' || i % 997, i * 1.25, now(), i % 3 = 0 FROM generate_series(${at}, ${at + AT_ONCE - 1}) i`,
      );
  };
  try {
    await client.query(
      "CREATE TABLE orders (id int PRIMARY KEY, customer text, total numeric(12,2), at timestamptz, paid boolean)",
    );
    await createTopic(cluster, TOPIC, { partitions: 3, replication });
    await connect.create("table", {
      ...documented("JdbcSink"),
      ...KEYS,
      topics: TOPIC,
      "connection.url": `sqlite:${table}`,
      "table.name.format": "orders",
    });
    await connect.create("changes", {
      ...documented("PostgresConnector"),
      ...KEYS,
      "database.port": String(server.port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
    });
    await insert(0, WARM);
    await untilRows(table, WARM);
    const startedMs = performance.now();
    await insert(WARM, TOTAL);
    await untilRows(table, TOTAL);
    const tookMs = performance.now() - startedMs;
    await waitFor(async () => (await connect.progress("table")).written >= TOTAL, { what: "the last figures" });
    return {
      records: TOTAL,
      perSecond: (ROWS * 1_000) / tookMs,
      lost: TOTAL - rowsIn(table),
      // The sink upserts, so duplicates show only in its read count.
      duplicated: (await connect.progress("table")).read - TOTAL,
    };
  } finally {
    await client.end();
  }
}

async function untilRows(table: string, count: number): Promise<void> {
  await waitFor(() => rowsIn(table) >= count, { what: `${count} rows in SQLite`, timeoutMs: 180_000, everyMs: 100 });
}

function rowsIn(table: string): number {
  try {
    const file = new SqliteFile(table, { readonly: true });
    try {
      return file.prepare<[], number>("SELECT count(*) FROM orders").pluck().get() ?? 0;
    } finally {
      file.close();
    }
  } catch {
    // The table does not exist yet, or the sink has locked it.
    return 0;
  }
}
