/** Tables with ENVELOPE = 'DEBEZIUM' against PostgreSQL's own answers, through generated histories. */
import type { Schema } from "@vitrine/connect/plugin";
import { seededRandom } from "@vitrine/core";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import pg from "pg";
import { expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient, killConnectWorker } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { SHOP_QUERIES, SHOP_SCHEMA, SHOP_TABLES, SHOP_VIEWS, shopChange } from "../../fixtures/connect/shop-history.ts";
import { jsonLines, post, runSql } from "../../fixtures/http/sql-client.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { type Printed, startDebezium } from "../../references/comparisons/cdc/debezium.ts";

const POLL = { timeout: 90_000, interval: 250 };
const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const AVRO = "io.confluent.connect.avro.AvroConverter";
const JSON_CONVERTER = "org.apache.kafka.connect.json.JsonConverter";

/** By the prefix of their topics and tables. */
const CONNECTORS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  plain: {},
  embedded: {
    "key.converter": JSON_CONVERTER,
    "key.converter.schemas.enable": "true",
    "value.converter": JSON_CONVERTER,
    "value.converter.schemas.enable": "true",
    "tombstones.on.delete": "false",
  },
  avro: { "key.converter": AVRO, "value.converter": AVRO, "schema.name.adjustment.mode": "avro" },
};

const declaration = (prefix: string, table: string) =>
  `CREATE TABLE ${prefix}_${table} WITH (KAFKA_TOPIC = '${prefix}.public.${table}', ENVELOPE = 'DEBEZIUM');`;

async function openShop(program: string, stack: AsyncDisposableStack) {
  const { port } = stack.use(await startSourceServer(program));
  const database = stack.adopt(new pg.Client(`postgresql://vitrine@127.0.0.1:${port}/postgres`), (one) => one.end());
  await database.connect();
  for (const statement of [...SHOP_SCHEMA, "CREATE PUBLICATION shop FOR ALL TABLES"]) await database.query(statement);
  const cluster = stack.use(await startCluster({ args: ["--brokers", "1"] }));
  const random = seededRandom(SEED);
  const select = async (query: string) => {
    const response = await post(cluster, "/sql", query);
    if (!response.ok) return { rows: await response.text(), doubts: null };
    const rows = (await Array.fromAsync(jsonLines(response))).map((row) => Object.values(row));
    return { rows, doubts: response.headers.get("vitrine-upstream") };
  };
  return {
    database,
    cluster,
    select,
    configOf: (prefix: string) => ({
      "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
      "database.hostname": "127.0.0.1",
      "database.port": String(port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
      "topic.prefix": prefix,
      "slot.name": prefix,
      "publication.name": "shop",
      "publication.autocreate.mode": "disabled",
    }),
    async change(count: number) {
      for (let done = 0; done < count; done++) await database.query(shopChange(random));
    },
    async declare(prefix: string) {
      for (const table of SHOP_TABLES)
        await expect.poll(async () => (await post(cluster, "/sql", declaration(prefix, table))).status, POLL).toBe(200);
      await runSql(cluster, SHOP_VIEWS.replaceAll("@", `${prefix}_`));
    },
    async expectEqual(prefixes: readonly string[], step: string) {
      for (const { postgres, vitrine } of SHOP_QUERIES) {
        const { rows } = await database.query({ text: postgres, rowMode: "array" });
        for (const prefix of prefixes)
          await expect
            .poll(() => select(vitrine.replaceAll("@", `${prefix}_`)), { ...POLL, message: `${prefix}, ${step}` })
            .toEqual({ rows, doubts: null });
      }
    },
  };
}

async function control(cluster: RunningCluster, method: string, path: string, body?: object): Promise<void> {
  const response = await cluster.fetch(path, { method, ...(body && { body: JSON.stringify(body) }) });
  expect(response.ok, await response.text()).toBe(true);
}

/** As Connect's JSON converter writes it. The printed form has numbers as strings, and bytes in hex. */
function jsonOf(schema: Schema, value: unknown): string {
  if (value === null) return "null";
  if (schema.type === "bytes") return JSON.stringify(Buffer.from(value as string, "hex").toString("base64"));
  if (schema.type !== "struct") return /^(?:int|float)/.test(schema.type) ? (value as string) : JSON.stringify(value);
  const members = schema.fields!.map(
    ({ field, schema: own }) => `"${field}":${jsonOf(own, Reflect.get(value as object, field))}`,
  );
  return `{${members.join()}}`;
}

function withSchema({ schema, value }: Printed): string | null {
  const embedded = ({ fields, default: _default, ...rest }: Schema): object => ({
    ...rest,
    fields: fields?.map(({ field, schema: own }) => ({ ...embedded(own), field })),
  });
  if (schema === null || value === null) return null;
  return `{"schema":${JSON.stringify(embedded(schema))},"payload":${jsonOf(schema, value)}}`;
}

withProgram("postgres", (program) => {
  test("XD1 tables, a join and an aggregate equal PostgreSQL's in every format", { timeout: 600_000 }, async () => {
    await using stack = new AsyncDisposableStack();
    const shop = await openShop(program, stack);
    const { cluster, database } = shop;
    const connect = new ConnectClient(cluster.ready.connect);
    const prefixes = Object.keys(CONNECTORS);
    const snapshotAfter = async (statement: string) => {
      for (const name of prefixes) {
        await connect.request("PUT", `/connectors/${name}/stop`);
        await connect.untilStates(name, "STOPPED ");
        const dropSlot = () => database.query(`SELECT pg_drop_replication_slot('${name}')`).then(Boolean, String);
        await expect.poll(dropSlot, POLL).toBe(true);
      }
      await database.query(statement);
      for (const name of prefixes) {
        expect((await connect.request("DELETE", `/connectors/${name}/offsets`)).status).toBe(200);
        await connect.request("PUT", `/connectors/${name}/resume`);
      }
    };
    for (const [name, settings] of Object.entries(CONNECTORS))
      await connect.create(name, { ...shop.configOf(name), "topic.creation.default.partitions": "3", ...settings });
    for (const prefix of prefixes) await shop.declare(prefix);
    await shop.expectEqual(prefixes, "the snapshot");
    await shop.change(80);
    await shop.expectEqual(prefixes, "changes");

    await shop.change(20);
    killConnectWorker(cluster);
    process.kill(childrenOf(cluster.ready.pid).find(({ command }) => command.includes("sql-main"))!.pid, "SIGKILL");
    await shop.change(20);
    await shop.expectEqual(prefixes, "kills");

    for (const prefix of prefixes) await control(cluster, "DELETE", `/topics/${prefix}.public.orders/records`);
    await shop.change(20);
    await shop.expectEqual(prefixes, "retention");

    await snapshotAfter("DELETE FROM orders WHERE id % 3 = 0");
    await shop.expectEqual(prefixes, "a new snapshot");

    await database.query("ALTER TABLE orders ADD COLUMN points int DEFAULT 5");
    await database.query("UPDATE orders SET points = 7 WHERE id = (SELECT min(id) FROM orders)");
    const { rows } = await database.query<{ sum: string }>("SELECT sum(points) FROM orders");
    for (const prefix of prefixes)
      await expect
        .poll(() => shop.select(`SELECT SUM(points) FROM ${prefix}_orders`), POLL)
        .toEqual({ rows: [[Number(rows[0]!.sum)]], doubts: null });
    await shop.expectEqual(prefixes, "an added column");

    await database.query("ALTER TABLE orders DROP COLUMN points");
    await database.query("UPDATE orders SET total = total + 1");
    await shop.expectEqual(prefixes, "a dropped column");
  });

  test("XF24 times compare alike in every format with a schema", { timeout: 300_000 }, async () => {
    await using stack = new AsyncDisposableStack();
    const shop = await openShop(program, stack);
    const connect = new ConnectClient(shop.cluster.ready.connect);
    const formats = {
      AVRO,
      JSON_SR: "io.confluent.connect.json.JsonSchemaConverter",
      PROTOBUF: "io.confluent.connect.protobuf.ProtobufConverter",
    };
    const where = (row: string) => `WHERE ${row}placed >= TIMESTAMP '2026-03-03 00:00:00'
      AND ${row}due < DATE '2026-01-19' AND ${row}slot <> TIME '10:30:09'`;
    const { rows } = await shop.database.query({
      text: `SELECT id FROM orders ${where("")} ORDER BY 1`,
      rowMode: "array",
    });
    const expectRows = (select: string, expected: unknown) =>
      expect.poll(async () => (await shop.select(select)).rows, { ...POLL, message: select }).toEqual(expected);
    for (const [format, converter] of Object.entries(formats)) {
      const prefix = format.toLowerCase();
      const settings = { "value.converter": converter, "schema.name.adjustment.mode": "avro" };
      await connect.create(prefix, { ...shop.configOf(prefix), ...settings });
      const topic = `${prefix}.public.orders`;
      await expectRows(`SELECT after->id FROM \`${topic}\` ${where("after->")} ORDER BY 1`, rows);
      await expectRows(`SELECT after->id FROM \`${topic}\` WHERE after->slot / 1000000 = 37801`, [[1]]);
      const declare = `CREATE OR REPLACE STREAM ${prefix}_events WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = '${format}');`;
      await runSql(shop.cluster, declare + declare);
      await expectRows(`SELECT after->id FROM ${prefix}_events ${where("after->")} ORDER BY 1`, rows);
    }
  });

  test("XD16 a skipped truncate and a paused connector fail the readers", { timeout: 300_000 }, async () => {
    await using stack = new AsyncDisposableStack();
    const shop = await openShop(program, stack);
    const { cluster, database } = shop;
    const connect = new ConnectClient(cluster.ready.connect);
    const defaults = { ...shop.configOf("plain"), "skipped.operations": "t" };
    await connect.create("plain", defaults);
    await shop.declare("plain");
    await shop.expectEqual(["plain"], "the snapshot");

    await database.query(`CREATE TEMPORARY TABLE kept AS SELECT * FROM orders ORDER BY id LIMIT 2;
      TRUNCATE orders; INSERT INTO orders SELECT * FROM kept`);
    const countOf = async (table: string) => (await shop.select(`SELECT COUNT(*) FROM plain_${table}`)).rows;
    await expect.poll(() => countOf("orders"), POLL).toContain("connector plain lists a problem");
    expect(await countOf("tags")).toEqual([[6]]);
    const progress = JSON.stringify((await connect.request("GET", "/connectors?expand=progress")).body);
    const repair = { "snapshot.repair.ids": /add (\d+) to snapshot\.repair\.ids/.exec(progress)![1]! };
    await connect.request("PUT", "/connectors/plain/config", { ...defaults, ...repair });
    await shop.expectEqual(["plain"], "the repair");

    const isStale = async () => (await post(cluster, "/sql", "SELECT * FROM plain_tags")).status === 409;
    await connect.request("PUT", "/connectors/plain/pause");
    await expect.poll(isStale, POLL).toBe(true);
    await connect.request("PUT", "/connectors/plain/resume");
    await expect.poll(isStale, POLL).toBe(false);
  });

  test("XD17 CP26 an empty first snapshot and a dropped table fail the readers", { timeout: 300_000 }, async () => {
    await using stack = new AsyncDisposableStack();
    const shop = await openShop(program, stack);
    const { cluster, database } = shop;
    const connect = new ConnectClient(cluster.ready.connect);
    const tables = ["emptied", "dropped", "filled"];
    for (const table of tables) await database.query(`CREATE TABLE ${table} (id int PRIMARY KEY)`);
    await database.query("INSERT INTO emptied VALUES (1); INSERT INTO dropped VALUES (1)");
    await connect.create("plain", shop.configOf("plain"));
    const expectTable = (table: string, rows: unknown) =>
      expect.poll(() => shop.select(`SELECT * FROM plain_${table}`), POLL).toEqual({ rows, doubts: null });
    for (const table of tables) {
      // The first snapshot has found it empty, which is no error.
      if (table === "filled") await database.query("INSERT INTO filled VALUES (1)");
      const declare = async () => (await post(cluster, "/sql", declaration("plain", table))).text();
      await expect.poll(declare, POLL).toContain("Created query");
      await expectTable(table, [[1]]);
    }

    await database.query("DROP TABLE dropped");
    await expectTable("dropped", expect.stringContaining("no longer captures public.dropped"));
    await expectTable("filled", [[1]]);

    await connect.request("PUT", "/connectors/plain/stop");
    await connect.untilStates("plain", "STOPPED ");
    await expect
      .poll(() => database.query("SELECT pg_drop_replication_slot('plain')").then(Boolean, String), POLL)
      .toBe(true);
    await database.query("DELETE FROM emptied; INSERT INTO filled VALUES (2)");
    // The connector is STOPPED a moment before its task has ended.
    let reset: { readonly status: number; readonly body: unknown } | undefined;
    const resetOffsets = async () =>
      JSON.stringify((reset = await connect.request("DELETE", "/connectors/plain/offsets")).body);
    await expect.poll(resetOffsets, POLL).not.toContain("is still stopping");
    expect(reset?.status, JSON.stringify(reset?.body)).toBe(200);
    await connect.request("PUT", "/connectors/plain/resume");
    await expectTable("emptied", expect.stringContaining("has found public.emptied empty"));
    await expectTable("dropped", expect.stringContaining("no longer captures public.dropped"));
    await expectTable("filled", [[1], [2]]);

    await database.query("TRUNCATE emptied");
    await expectTable("emptied", []);
  });

  describeWith(javaProgram("debezium/CaptureChanges.java"), "with Debezium", ({ classPath }) => {
    test("XD1 the tables equal PostgreSQL's, also after a new snapshot", { timeout: 600_000 }, async () => {
      await using stack = new AsyncDisposableStack();
      const shop = await openShop(program, stack);
      const kafka = new Kafka({ brokers: [shop.cluster.ready.brokers[0]!.kafka], logLevel: logLevel.NOTHING });
      const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
      await stack.adopt(producer, (one) => one.disconnect()).connect();
      for (const table of SHOP_TABLES)
        await control(shop.cluster, "PUT", `/topics/real.public.${table}`, { partitions: 3 });
      const capture = async (slot: string, during: () => Promise<unknown>) => {
        const config = {
          ...shop.configOf("real"),
          name: "real",
          "plugin.name": "pgoutput",
          "slot.name": slot,
          "skipped.operations": "none",
        };
        await using debezium = startDebezium(classPath, [config]);
        const isStreaming = `SELECT FROM pg_replication_slots WHERE slot_name = '${slot}' AND active_pid IN (
          SELECT pid FROM pg_stat_replication WHERE state = 'streaming')`;
        await expect.poll(async () => (await shop.database.query(isStreaming)).rowCount, POLL).toBe(1);
        await during();
        await shop.database.query(`CREATE TABLE ${slot} (id int PRIMARY KEY); INSERT INTO ${slot} VALUES (1)`);
        const records = debezium.records.get("real")!;
        await expect.poll(() => (debezium.check(), records.at(-1)?.topic), POLL).toBe(`real.public.${slot}`);
        for (const table of SHOP_TABLES) {
          const topic = `real.public.${table}`;
          for (const { key, value, headers } of records.filter((record) => record.topic === topic)) {
            const named = Object.fromEntries(headers.map(([name, header]) => [name, JSON.stringify(header.value)]));
            await producer.send({
              topic,
              messages: [{ key: withSchema(key), value: withSchema(value), headers: named }],
            });
          }
        }
      };
      // The table is declared afterwards, so it reads the partitions one after another.
      await capture("first", () => shop.change(120));
      await shop.declare("real");
      await shop.expectEqual(["real"], "changes");
      await shop.database.query("DELETE FROM orders WHERE id % 3 = 0");
      await capture("second", () => shop.database.query("UPDATE orders SET total = total + 1 WHERE id % 2 = 0"));
      await shop.expectEqual(["real"], "a new snapshot");
    });
  });
});
