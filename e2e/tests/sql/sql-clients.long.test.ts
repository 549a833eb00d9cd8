/** Unmodified ksqlDB clients from npm and PyPI, over HTTP/1.1 and HTTP/2. */
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import type KsqldbClient from "ksqldb-client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type Json, post, runSql } from "../../fixtures/http/sql-client.ts";
import { ROOT } from "../../tools/run-command.ts";

/** The methods of `ksqldb-js` that are used here; it has no declarations. */
interface KsqldbJs {
  createStream(name: string, columns: string[], topic: string): Promise<unknown>;
  createStreamAs(name: string, columns: string[], from: string, properties: object, where: string): Promise<string>;
  insertStream(name: string, rows: object[]): Promise<Json[]>;
  push(sql: string, onChunk: (chunk: string) => void): Promise<string>;
  pull(sql: string): Promise<unknown[]>;
  ksql(sql: string): Promise<Json>;
  terminate(queryId: string): Promise<Json>;
  inspectQueryStatus(commandId: string): Promise<{ data: unknown }>;
  inspectServerInfo(): Promise<{ data: unknown }>;
  inspectClusterStatus(): Promise<{ data: { clusterStatus: Json } }>;
  isValidProperty(name: string): Promise<{ data: unknown }>;
  terminateCluster(topics: string[]): Promise<unknown>;
}

const require = createRequire(import.meta.url);
const python = findPython();

let cluster: RunningCluster;
const openKsqldbJs = () =>
  new (require("ksqldb-js") as new (config: object) => KsqldbJs)({ ksqldbURL: cluster.ready.ksql });

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1", "--topic", "py-in:1"] });
});
afterAll(() => cluster?.stop());

test("ksqldb-client, over HTTP/2", async () => {
  const { hostname: host, port } = new URL(cluster.ready.ksql);
  const client = new (require("ksqldb-client") as new (options: object) => KsqldbClient.default)({ host, port });
  await client.connect();
  const created = await client.executeStatement(
    "CREATE STREAM clicks (id INT KEY, tags ARRAY<STRING>) WITH (KAFKA_TOPIC='clicks', FORMAT='JSON', PARTITIONS=1);",
  );
  expect(created).toMatchObject({ status: 200, data: { rows: [{ commandStatus: { status: "SUCCESS" } }] } });
  await client.executeStatement("CREATE TABLE counts AS SELECT id, COUNT(*) AS n FROM clicks GROUP BY id;");
  const rows: unknown[] = [];
  let queryId: string | undefined;
  const pushed = client.streamQuery("SELECT * FROM clicks EMIT CHANGES;", (data) => {
    ({ queryId } = data.metadata);
    rows.push(...(data.rows ?? []));
  });
  await expect.poll(() => queryId).toBeDefined();
  expect((await client.insertInto("clicks", { id: 1, tags: ["a"] })).data.rows).toEqual([{ status: "ok", seq: 0 }]);
  // This client parses each DATA frame as one row, also in a burst.
  const burst = Array.from({ length: 200 }, () => '{"id":2}').join("\n");
  await (await post(cluster, "/sql/inserts-stream", `{"target":"clicks"}\n${burst}`)).text();
  await expect.poll(() => rows.length).toBe(201);
  expect(rows[0]).toEqual({ ID: 1, TAGS: ["a"] });
  expect((await client.terminatePushQuery(queryId!)).status).toBe(200);
  expect((await pushed).status).toBe(200);
  const lookup = async () => (await client.query("SELECT n FROM counts WHERE id = 2;")).data?.rows;
  await expect.poll(lookup).toEqual([{ N: 200 }]);
  expect(await client.listTables()).toMatchObject([{ name: "COUNTS", keyFormat: "JSON", isWindowed: false }]);
  expect(await client.listQueries()).toMatchObject([{ queryType: "PERSISTENT", sinkKafkaTopics: ["COUNTS"] }]);
  expect((await client.describeSource("clicks")).sourceConstraints).toEqual(["COUNTS"]);
  expect(await client.query("SELECT x FROM counts;")).toMatchObject({ status: 400, error: { error_code: 40001 } });
  await client.disconnect();
});

test("ksqldb-js, over HTTP/1.1 and HTTP/2", async () => {
  const client = openKsqldbJs();
  await client.createStream("pets", ["name VARCHAR", "age INTEGER"], "pets");
  const persistent = await client.createStreamAs("old_pets", ["name"], "pets", {}, "age > 9");
  const chunks: string[] = [];
  const transient = await client.push("SELECT name FROM pets EMIT CHANGES;", (chunk) => chunks.push(chunk));
  const pets = [
    { name: "Rex", age: 12 },
    { name: "Tom", age: 1 },
  ];
  expect(await client.insertStream("pets", pets)).toMatchObject([{ seq: 0 }, { seq: 1 }]);
  await expect.poll(() => chunks.slice(1)).toEqual(['["Rex"]\n', '["Tom"]\n']);
  await expect.poll(() => client.pull("SELECT * FROM old_pets;")).toMatchObject([{}, ["Rex"]]);
  const { data } = await client.inspectClusterStatus();
  expect(Object.values(data.clusterStatus)).toMatchObject([
    {
      hostAlive: true,
      activeStandbyPerQuery: { [persistent]: { activePartitions: [{ topic: "pets", partition: 0 }] } },
    },
  ]);
  // This client throws from an event handler if a stream ends with an error.
  for (const id of [transient, persistent])
    expect(await client.terminate(id)).toMatchObject({ commandStatus: { status: "SUCCESS" } });
  expect((await client.inspectQueryStatus("stream/`OLD_PETS`/create")).data).toMatchObject({ status: "TERMINATED" });
  expect((await client.inspectServerInfo()).data).toMatchObject({ KsqlServerInfo: { ksqlServiceId: "default_" } });
  expect((await client.isValidProperty("auto.offset.reset")).data).toBe(true);
  await expect(client.isValidProperty("ksql.service.id")).rejects.toMatchObject({ error_code: 40000 });
});

test("ksql-python-ng and ksqldb for Python", async ({ skip }) => {
  if (!python.ok) return skip(python.reason);
  const script = join(ROOT, "e2e/references/clients/ksql_clients.py");
  const { stdout } = await promisify(execFile)(python.program, [script, cluster.ready.ksql]);
  const rows = [
    ["Zoë", "9007199254740993"],
    [null, "1"],
  ];
  expect(JSON.parse(stdout)).toEqual({
    acks: [0, 1].map((seq) => ({ status: "ok", seq })),
    http1: rows,
    http2: rows,
    error_code: 40001,
    streams: ["PY_IN"],
    pull: [["Zoë"], [null]],
    has_properties: true,
  });
});

test("CREATE CONNECTOR rejects an unknown setting", async () => {
  const statement = `CREATE SOURCE CONNECTOR typo WITH ('connector.class' = 'DatagenConnector', 'kafka.topic' = 'typo',
    'quickstart' = 'users', 'colour' = 'blue');`;
  await expect(runSql(cluster, statement)).rejects.toThrow("colour is an unknown setting");
});

test("connector statements reach Kafka Connect, and ASSERT waits for its topic", async () => {
  const client = openKsqldbJs();
  const [plugins] = await runSql(cluster, "SHOW CONNECTOR PLUGINS");
  const { className } = (plugins!["connectorsPlugins"] as Json[]).find((one) =>
    /datagen/i.test(String(one["className"])),
  )!;
  const definition = `\`a b\` WITH ('connector.class' = '${String(className)}', 'kafka.topic' = 'made', 'quickstart' = 'users');`;
  await expect(client.ksql(`CREATE SINK CONNECTOR ${definition}`)).rejects.toThrow("use CREATE SOURCE CONNECTOR");
  expect(await client.ksql(`CREATE SOURCE CONNECTOR ${definition}`)).toMatchObject({ info: { name: "a b" } });
  expect(
    await runSql(
      cluster,
      `CREATE SOURCE CONNECTOR IF NOT EXISTS ${definition} ASSERT TOPIC made TIMEOUT 60 SECONDS;
       SHOW SINK CONNECTORS; SHOW SOURCE CONNECTORS; DESCRIBE CONNECTOR \`a b\`; DROP CONNECTOR \`a b\`;
       DROP CONNECTOR IF EXISTS \`a b\`; ASSERT NOT EXISTS SCHEMA SUBJECT 'none'`,
    ),
  ).toMatchObject([
    { "@type": "warning_entity" },
    { exists: true },
    { connectors: [] },
    { connectors: [{ name: "a b", type: "source", className }] },
    { connectorClass: className, status: { name: "a b" } },
    { connectorName: "a b" },
    { "@type": "warning_entity" },
    { "@type": "assert_schema", exists: false },
  ]);
});

test("/ksql/terminate ends the service and deletes the matching sink topics", async () => {
  await runSql(
    cluster,
    `CREATE STREAM last_in (n INT) WITH (KAFKA_TOPIC = 'LAST_IN', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
     CREATE STREAM last_out AS SELECT * FROM last_in`,
  );
  await openKsqldbJs().terminateCluster(["LAST.*"]);
  const statusOf = async (path: string) => (await cluster.fetch(path, { method: "HEAD" })).status;
  await expect.poll(() => statusOf("/topics/LAST_OUT")).toBe(404);
  expect(await statusOf("/topics/LAST_IN")).toBe(200);
});
