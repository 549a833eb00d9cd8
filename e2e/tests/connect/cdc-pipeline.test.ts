/** PostgreSQL → CDC source → topic → JDBC sink → PostgreSQL, on a real cluster. */
import { seededRandom } from "@vitrine/core";
import pg from "pg";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { CdcDatabase } from "../../fixtures/connect/cdc-database.ts";
import { ConnectClient, killConnectWorker } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { ORDINARY_SCHEMA, changeRows, digestsOf } from "../../references/comparisons/jdbc/ordinary-schema.ts";

const POLL = { timeout: 120_000, interval: 500 };
const KEYLESS_TABLES = ["keyless_types", "audit", "seats", "key_nothing", "early_visits", "late_visits", "old_notes"];

withProgram("postgres", (program) => {
  test("a copy equals its source database after the worker is killed under load", async () => {
    await using stack = new AsyncDisposableStack();
    const postgres = stack.use(await startPostgres(program));
    const openDatabase = async (...statements: readonly string[]) => {
      const { name } = await CdcDatabase.create(postgres, ORDINARY_SCHEMA, ...statements);
      const url = `postgresql://vitrine@127.0.0.1:${postgres.port}/${name}`;
      const client = stack.adopt(new pg.Client(url), (opened) => opened.end());
      await client.connect();
      return { name, url, client };
    };
    const source = await openDatabase(...KEYLESS_TABLES.map((table) => `ALTER TABLE ${table} REPLICA IDENTITY FULL`));
    const copy = await openDatabase("TRUNCATE types, keyless_types, teams, staff, audit, seats");
    const cluster = stack.use(await startCluster({ args: ["--brokers", "1"] }));
    const connect = new ConnectClient(cluster.ready.connect);
    const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
    const expectEqualTables = async () =>
      expect.poll(() => digestsOf(copy.client), POLL).toEqual(await digestsOf(source.client));

    await connect.create("out", {
      "connector.class": "PostgresConnector",
      "snapshot.mode": "replica",
      "database.hostname": "127.0.0.1",
      "database.port": String(postgres.port),
      "database.user": "vitrine",
      "database.dbname": source.name,
      "topic.prefix": "shop",
      "topic.creation.default.partitions": "1",
    });
    await connect.create("in", {
      "connector.class": "JdbcSink",
      "insert.mode": "replica",
      "connection.url": copy.url,
      topics: "shop",
    });
    await changeRows(source.client, random, 50);
    await expectEqualTables();

    // The kill follows a write to the copy at once, before its offset is committed. Without a key, a repeat would show.
    await source.client.query("INSERT INTO audit SELECT 'mark' FROM generate_series(1, 100)");
    const countMarks = async () => (await copy.client.query("SELECT FROM audit WHERE operation = 'mark'")).rowCount;
    const killAtMarks = async () => {
      await expect.poll(countMarks, { ...POLL, interval: 5 }).toBeGreaterThan(0);
      killConnectWorker(cluster);
    };
    await Promise.all([changeRows(source.client, random, 100), killAtMarks()]);
    await changeRows(source.client, random, 50);
    await expectEqualTables();
    for (const name of ["out", "in"]) await connect.untilStates(name, "RUNNING RUNNING");
  });
});
