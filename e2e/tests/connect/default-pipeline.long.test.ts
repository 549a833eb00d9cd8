/**
 * PostgreSQL → CDC source → a JDBC copy, a file and SQL tables, with no settings but addresses and names. Each seed
 * orders all migrations and disruptions differently, and after each the three copies must equal the database.
 * `VITRINE_TEST_SEED` selects other seeds.
 */
import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Random, seededRandom } from "@vitrine/core";
import pg from "pg";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient, killConnectWorker } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import {
  changeRows,
  comparable,
  migrations,
  needlessPlaceholders,
  pick,
  replay,
  type Row,
  SCHEMA,
  TABLES,
} from "../../fixtures/connect/default-pipeline-history.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { jsonLines, post } from "../../fixtures/http/sql-client.ts";

const POLL = { timeout: 90_000, interval: 300 };
const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);

async function openPipeline(program: string, stack: AsyncDisposableStack, partitions: number) {
  const { port } = stack.use(await startPostgres(program));
  const urlOf = (database: string) => `postgresql://vitrine@127.0.0.1:${port}/${database}`;
  const open = async (database: string) => {
    const client = stack.adopt(new pg.Client(urlOf(database)), (opened) => opened.end());
    await client.connect();
    return client;
  };
  const [database, secondWriter] = [await open("postgres"), await open("postgres")];
  for (const statement of [...SCHEMA, "CREATE DATABASE copy"]) await database.query(statement);
  const copy = await open("copy");
  const file = join(stack.use(mkdtempDisposableSync(join(tmpdir(), "vitrine-pipeline-"))).path, "changes.ndjson");
  const cluster = stack.use(await startCluster({ args: ["--brokers", "1"] }));
  const connect = new ConnectClient(cluster.ready.connect);
  const topics = TABLES.map((table) => `shop.public.${table}`).join();
  const configs: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    shop: {
      "connector.class": "PostgresConnector",
      "database.hostname": "127.0.0.1",
      "database.port": String(port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
      "topic.prefix": "shop",
      ...(partitions > 1 && { "topic.creation.default.partitions": String(partitions) }),
    },
    copy: {
      "connector.class": "JdbcSink",
      topics,
      "connection.url": urlOf("copy"),
      "table.name.format": "${source.table}",
    },
    file: { "connector.class": "FileStreamSink", topics, file, format: "ndjson" },
  };
  /** Repeats the request while the worker restarts, or a task is still stopping. */
  const request = (method: string, path: string, body?: unknown) =>
    expect
      .poll(async () => {
        const reply = await connect.request(method, `/connectors${path}`, body);
        return reply.status < 300 || reply;
      }, POLL)
      .toBe(true);
  const rowsOf = async (client: pg.Client, table: string) =>
    (await client.query<{ row: Row }>(`SELECT to_jsonb(t) AS row FROM ${table} t`)).rows.map(({ row }) => row);
  const lines = () => (existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : []);
  const select = async (table: string) => {
    const response = await post(cluster, "/sql", `SELECT * FROM ${table}`);
    if (!response.ok) throw new Error(await response.text());
    return Array.fromAsync(jsonLines(response));
  };
  return {
    cluster,
    database,
    request,
    lines,
    names: Object.keys(configs),
    create: (name: string) => request("PUT", `/${name}/config`, configs[name]),
    change: (random: Random) => changeRows([database, secondWriter], random, 30),
    async expectEqual(history: readonly string[]) {
      for (const table of TABLES) {
        const expected = comparable(await rowsOf(database, table));
        const readers = {
          "the JDBC copy": () => rowsOf(copy, table),
          // A file interleaves the partitions, so it does not show which rows precede a truncate.
          ...(partitions === 1 && { "the file": async () => replay(lines(), table) }),
          "the SQL table": () => select(table),
        };
        for (const [what, read] of Object.entries(readers))
          await expect
            .poll(async () => comparable(await read()), POLL)
            .toEqual(expected)
            .catch(async (error: Error) => {
              const statuses = JSON.stringify((await connect.request("GET", "/connectors?expand=status")).body);
              error.message = `${what} of ${table}: ${error.message}\n${history.join("\n")}\n${statuses}`;
              throw error;
            });
      }
    },
  };
}

type Pipeline = Awaited<ReturnType<typeof openPipeline>>;

/** Each runs `meanwhile`, which changes the database, at the moment that is worst for the pipeline. */
const DISRUPTIONS: Readonly<Record<string, (pipeline: Pipeline, meanwhile: () => Promise<void>) => Promise<void>>> = {
  nothing: (_pipeline, meanwhile) => meanwhile(),
  async "the worker is killed"({ cluster, lines }, meanwhile) {
    const count = lines().length;
    const kill = async () => {
      await expect.poll(() => lines().length, { ...POLL, interval: 5 }).toBeGreaterThan(count);
      killConnectWorker(cluster);
    };
    await Promise.all([meanwhile(), kill()]);
  },
  async "the source is stopped"({ request }, meanwhile) {
    await request("PUT", "/shop/stop");
    await meanwhile();
    await request("PUT", "/shop/resume");
  },
  async "the JDBC sink gets its records again"({ request }, meanwhile) {
    await request("PUT", "/copy/stop");
    await meanwhile();
    const partitions = TABLES.map((table) => ({ kafka_topic: `shop.public.${table}`, kafka_partition: 0 }));
    const offsets = partitions.map((partition) => ({ partition, offset: { kafka_offset: 5 } }));
    await request("PATCH", "/copy/offsets", { offsets });
    await request("PUT", "/copy/resume");
  },
  async "the source is deleted and recreated"({ request, create }, meanwhile) {
    await request("DELETE", "/shop");
    await meanwhile();
    await create("shop");
  },
  async "the sinks are deleted and recreated"({ request, create }, meanwhile) {
    for (const name of ["copy", "file"]) await request("DELETE", `/${name}`);
    await meanwhile();
    for (const name of ["copy", "file"]) await create(name);
  },
};

function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const rest = [...items];
  return items.map(() => rest.splice(rest.indexOf(pick(random, rest)), 1)[0]!);
}

withProgram("postgres", (program) => {
  test.each([
    [FIRST_SEED, 1],
    [FIRST_SEED + 1, 1],
    [FIRST_SEED + 2, 3],
  ])("all copies equal the database: seed %i, %i partitions", { timeout: 600_000 }, async (seed, partitions) => {
    await using stack = new AsyncDisposableStack();
    const pipeline = await openPipeline(program, stack, partitions);
    const { cluster, database } = pipeline;
    const random = seededRandom(seed);
    const history: string[] = [];
    for (const name of pipeline.names) await pipeline.create(name);
    await pipeline.change(random);
    for (const table of TABLES) {
      const declaration = `CREATE TABLE ${table} WITH (KAFKA_TOPIC = 'shop.public.${table}', ENVELOPE = 'DEBEZIUM')`;
      await expect.poll(async () => (await post(cluster, "/sql", declaration)).status, POLL).toBe(200);
    }
    await pipeline.expectEqual(history);

    const order = shuffled(random, [...migrations("", 0).keys()]);
    for (const [round, [name, disrupt]] of shuffled(random, Object.entries(DISRUPTIONS)).entries()) {
      const migration = migrations(pick(random, TABLES), round)[order[round % order.length]!]!;
      history.push(`${name}: ${migration}`);
      await disrupt(pipeline, async () => {
        await pipeline.change(random);
        await database.query(migration);
        await pipeline.change(random);
      });
      await pipeline.expectEqual(history);
    }
    const events = pipeline.lines().filter((line) => !line.includes('"op":"t"'));
    expect(new Set(events).size, "distinct events in the file").toBe(events.length);
    expect(needlessPlaceholders(pipeline.lines())).toEqual([]);

    for (const name of pipeline.names) await pipeline.request("DELETE", `/${name}`);
    expect((await database.query("SELECT slot_name FROM pg_replication_slots")).rows).toEqual([]);
    expect(JSON.stringify(await cluster.json("/groups"))).not.toMatch(/"connect-(?:copy|file)"/);
  });
});
