/**
 * PostgreSQL → CDC source → topics → JDBC sinks → PostgreSQL and SQLite, on a real cluster and with each kind of
 * converter. After a seeded workload, DDL, restarts and a crash, every copy must equal its source table.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@vitrine/core";
import SqliteFile from "better-sqlite3";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { TYPE_SETUP } from "../../references/comparisons/cdc/column-samples.ts";
import { type Copy, tableContents } from "../../references/comparisons/jdbc/table-contents.ts";
import {
  CHOSEN_KEYS,
  DDL_WHILE_BEHIND,
  ORDERED_TABLES,
  TABLES,
  changes,
  sampleRows,
} from "../../references/comparisons/jdbc/workload.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, startPostgres } from "../../fixtures/connect/other-servers.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

type Settings = Readonly<Record<string, string>>;

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const CHANGES_PER_PHASE = 200;

const both = (converter: string): Settings => ({ "key.converter": converter, "value.converter": converter });

/** Renames topics to the pattern's first group. */
const routing = (regex: string): Settings => ({
  transforms: "route",
  "transforms.route.type": "org.apache.kafka.connect.transforms.RegexRouter",
  "transforms.route.regex": regex,
  "transforms.route.replacement": "$1",
});

const CONVERTERS = new Map<string, Settings>([
  ["defaults", {}],
  ["json", both("org.apache.kafka.connect.json.JsonConverter")],
  ["avro", both("io.confluent.connect.avro.AvroConverter")],
]);
const KINDS = ["existing", "created", "sqlite"] as const;

withProgram("postgres", (program) => {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-copies-"));
  const connectors: string[] = [];
  let server: OtherServer;
  let cluster: RunningCluster;
  let connect: ConnectClient;
  let client: pg.Client;
  let tables: string[];

  const copyOf = (format: string, kind: Copy["kind"]): Copy =>
    kind === "sqlite" ? { kind, path: join(directory, `${format}.db`) } : { kind, schema: `${format}_${kind}` };

  async function openClient(): Promise<void> {
    client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: "postgres" });
    await client.connect();
    await client.query("SET search_path = shop, public; SET timezone = 'UTC'");
  }

  async function run(statements: readonly string[]): Promise<void> {
    for (const statement of statements)
      await client.query(statement).catch((error: pg.DatabaseError) => {
        // The workload picks keys blindly.
        if (error.code !== "23505" && error.code !== "23503") throw error;
      });
  }

  async function create(name: string, config: Settings): Promise<void> {
    await connect.create(name, config);
    connectors.push(name);
  }

  async function createSource(
    format: string,
    topics: readonly string[],
    partitions: number,
    own: Settings,
  ): Promise<void> {
    for (const name of topics)
      await createTopic(cluster, `${format}.shop.${name}`, {
        partitions: name === "ordered" ? 1 : partitions,
        replication: 1,
      });
    await create(format, {
      "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
      "database.hostname": "127.0.0.1",
      "database.port": String(server.port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
      "topic.prefix": format,
      "slot.name": format,
      "publication.name": format,
      "publication.autocreate.mode": "filtered",
      "schema.include.list": "shop",
      "message.key.columns": CHOSEN_KEYS,
      ...own,
    });
  }

  async function createSink(format: string, settings: Settings, copy: Copy): Promise<void> {
    const common = { "topics.regex": `${format}\\..*` };
    const url =
      copy.kind === "sqlite"
        ? `jdbc:sqlite:${copy.path}?journal_mode=wal&synchronous=off`
        : `jdbc:postgresql://127.0.0.1:${server.port}/postgres?user=vitrine&currentSchema=${copy.schema},public`;
    if (copy.kind === "sqlite") new SqliteFile(copy.path).exec(ORDERED_TABLES.join(";")).close();
    else await client.query(`CREATE SCHEMA ${copy.schema}`);
    if (copy.kind === "existing")
      await client.query(`SET LOCAL search_path = ${copy.schema}, public; ${TABLES.join(";")}`);
    const own =
      copy.kind === "existing"
        ? {
            "connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector",
            "collection.name.format": "${source.table}",
          }
        : {
            "connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector",
            "table.name.format": "${source.table}",
          };
    await create(`${format}-${copy.kind}`, { "connection.url": url, ...common, ...own, ...settings });
  }

  /** The traces of the failed tasks among these connectors. */
  async function failures(names: readonly string[]): Promise<string[]> {
    const replies = await Promise.all(names.map((name) => connect.request("GET", `/connectors/${name}/status`)));
    const tasks = replies.flatMap(({ body }) => (body as { tasks: { state: string; trace?: string }[] }).tasks);
    return tasks.filter(({ state }) => state === "FAILED").map(({ trace = "" }) => trace.slice(0, 1_000));
  }

  async function untilStreaming(count: number): Promise<void> {
    const streaming = "SELECT FROM pg_stat_replication WHERE state IN ('catchup', 'streaming')";
    const isDone = async () =>
      (await client.query(streaming)).rowCount === count || (await failures([...CONVERTERS.keys()])).length > 0;
    await waitFor(isDone, { what: `${count} sources to stream`, timeoutMs: 240_000, everyMs: 250 });
    expect(await failures([...CONVERTERS.keys()])).toEqual([]);
  }

  beforeAll(async () => {
    server = await startPostgres(program);
    cluster = await startCluster({ args: ["--brokers", "1"] });
    connect = new ConnectClient(cluster.ready.connect);
    // Values that their schema cannot hold, such as a decimal NaN, arrive as text with a schema of their own.
    await fetch(`${cluster.ready.schema_registry.replace(/\/$/, "")}/config`, json("PUT", { compatibility: "NONE" }));
    await openClient();
    await run([`SET LOCAL search_path = public; ${TYPE_SETUP}`, "CREATE SCHEMA shop", ...TABLES]);
    const listed = await client.query<{ name: string }>(
      "SELECT tablename AS name FROM pg_tables WHERE schemaname = 'shop'",
    );
    tables = listed.rows.map(({ name }) => name);

    const random = seededRandom(SEED);
    await run([...sampleRows(0), ...changes(random, CHANGES_PER_PHASE)]);
    for (const [format, converters] of CONVERTERS) {
      // The connector does not publish a table without a replica identity. This one only gets inserts.
      await run([`CREATE PUBLICATION ${format} FOR TABLE key_nothing WITH (publish_via_partition_root)`]);
      const topics = ["ordered", ...tables.filter((name) => !name.startsWith("ordered"))];
      await createSource(format, topics, 3, { ...routing("(.*\\.ordered)_.*"), ...converters });
      for (const kind of KINDS) await createSink(format, converters, copyOf(format, kind));
    }
    await untilStreaming(CONVERTERS.size);
    await run([...sampleRows(100), ...changes(random, CHANGES_PER_PHASE)]);

    for (const name of connectors) await connect.request("PUT", `/connectors/${name}/stop`);
    await untilStreaming(0);
    await run([...DDL_WHILE_BEHIND, ...changes(random, CHANGES_PER_PHASE)]);
    // PostgreSQL crashes while the sources catch up. The sinks are stopped: a repeated commit can violate a unique key.
    for (const name of CONVERTERS.keys()) await connect.request("PUT", `/connectors/${name}/resume`);
    await untilStreaming(CONVERTERS.size);
    await client.end();
    await server.end("SIGKILL");
    // It does not start until the old server's processes have exited.
    await waitFor(() => server.start().then(() => true), {
      what: "PostgreSQL to recover",
      timeoutMs: 120_000,
      everyMs: 250,
    });
    await openClient();
    for (const name of connectors) await connect.request("PUT", `/connectors/${name}/resume`);
    await untilStreaming(CONVERTERS.size);
    await run(changes(random, CHANGES_PER_PHASE));
  });

  afterAll(async () => {
    await client?.end();
    await cluster?.stop();
    await server?.[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true, force: true });
  });

  async function expectEqual(table: string, copy: Copy, pipeline: readonly string[]): Promise<void> {
    const expected = await tableContents(client, table, copy, false);
    expect(expected, table).not.toEqual([]);
    const differences = async () => {
      const actual = await tableContents(client, table, copy, true);
      if (actual.length !== expected.length) return [`${actual.length} rows instead of ${expected.length}`];
      return actual.flatMap((row, at) =>
        row.flatMap((cell, column) => {
          const wanted = expected[at]![column]!;
          return cell === wanted ? [] : [`${row[0]}: ${cell.slice(0, 100)} instead of ${wanted.slice(0, 100)}`];
        }),
      );
    };
    let found: string[] = [];
    const isSettled = async () => {
      found = await differences().catch((error: Error) => [error.message]);
      return found.length === 0 || (await failures(pipeline)).length > 0;
    };
    const what = () => `the copy of ${table} to be equal: ${found.slice(0, 20).join("; ")}`;
    await waitFor(isSettled, { what, everyMs: 300, timeoutMs: 120_000 });
    expect(await failures(pipeline)).toEqual([]);
  }

  const cases = [...CONVERTERS.keys()].flatMap((format) => KINDS.map((kind) => [format, kind] as const));
  test.each(cases)("with the converters %s, the copy in %s tables equals the source", async (format, kind) => {
    for (const table of tables) await expectEqual(table, copyOf(format, kind), [format, `${format}-${kind}`]);
  });

  test("with ExtractNewRecordState and the default converters, the copy equals the source", async () => {
    const copied = ["key_typed", "large_default"];
    await createSource("flat", copied, 3, {
      "table.include.list": copied.map((table) => `shop.${table}`).join(),
      transforms: "unwrap",
      "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
    });
    const copy = copyOf("flat", "created");
    await createSink(
      "flat",
      { ...routing("flat\\.shop\\.(.*)"), "table.name.format": "${topic}", "tasks.max": "2" },
      copy,
    );
    await untilStreaming(CONVERTERS.size + 1);
    await run(changes(seededRandom(SEED + 1), CHANGES_PER_PHASE));
    for (const table of copied) await expectEqual(table, copy, ["flat", "flat-created"]);

    await run([`TRUNCATE ${copied.join()}`, ...changes(seededRandom(SEED + 2), CHANGES_PER_PHASE)]);
    for (const table of copied) await expectEqual(table, copy, ["flat", "flat-created"]);
  });
});
