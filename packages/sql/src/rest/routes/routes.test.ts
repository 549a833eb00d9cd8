/** The routes of one SQL server on a real broker. Every name, count and value differs from its neighbours. */
import { Admin } from "@vitrine/kafka-client";
import { createParser } from "eventsource-parser";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../connect/test/one-broker.ts";
import { skipWaits } from "../../../../connect/test/skipped-waits.ts";
import { createUnevenLogs, seededDraws } from "../../../../connect/test/uneven-logs.ts";
import { startService, until } from "../../../test/service-harness.ts";
import { DELIMITED, KSQL_JSON } from "../ksql-encodings.ts";
import { createSqlServer } from "../server.ts";

skipWaits();

const node = await startBroker(FEW_COORDINATORS);
const { engine } = node;
const logs = await createUnevenLogs(engine, seededDraws(1), { orders: 3 });
const records = logs.flatMap((log) => log.records);
const cleanups: (() => unknown)[] = [];
const { service } = startService(engine, "routes", {}, (cleanup) => void cleanups.push(cleanup as () => unknown));
const errors: unknown[] = [];
const onError = (error: unknown) => void errors.push(error);
const app = await createSqlServer({ service, engine, registry: null, connect: null, access: {}, onError });
afterAll(async () => {
  await app.close();
  for (const cleanup of cleanups) await cleanup();
  await node.stop();
  expect(errors).toEqual([]);
});

async function send(url: string, body?: string | object, accept = "*/*", status = 200): Promise<string> {
  const payload = typeof body === "object" ? JSON.stringify(body) : body;
  const response = await app.inject({ url, headers: { accept }, ...(payload && { method: "POST", payload }) });
  expect(response.statusCode, response.payload).toBe(status);
  return response.payload;
}

const parsed = (text: string) => JSON.parse(text) as Record<string, unknown>[];
const parsedLines = (text: string) => text.trimEnd().split("\n").map(parsed);
const ksql = async (script: string, more = {}) => parsed(await send("/ksql", { ksql: script, ...more }));

const created = await ksql(
  `CREATE STREAM sales (id STRING KEY, turn INT) WITH (KAFKA_TOPIC = '\${topic}', VALUE_FORMAT = 'JSON');
  CREATE TABLE totals WITH (KAFKA_TOPIC = 'sums') AS SELECT id, SUM(turn) AS total FROM sales GROUP BY id;
  CREATE STREAM notes (id INT KEY, price DECIMAL(7, 2), tags MAP<STRING, ARRAY<BIGINT>>)
    WITH (KAFKA_TOPIC = 'written', VALUE_FORMAT = 'JSON', PARTITIONS = 2);`,
  { sessionVariables: { topic: "orders" }, streamsProperties: { "auto.offset.reset": "earliest" } },
);
const { queryId } = created[1]!["commandStatus"] as { queryId: string };

test("lists and descriptions have each source's own topic, formats, columns, queries and offsets", async () => {
  const formats = { keyFormat: "KAFKA", valueFormat: "JSON" };
  const query = { id: queryId, sinks: ["TOTALS"], sinkKafkaTopics: ["sums"], queryType: "PERSISTENT" };
  expect(await ksql("SHOW STREAMS; SHOW TABLES; SHOW QUERIES; DESCRIBE notes;")).toMatchObject([
    {
      statementText: "SHOW STREAMS;",
      streams: [
        { name: "NOTES", topic: "written", ...formats },
        { name: "SALES", topic: "orders", ...formats },
      ],
    },
    { statementText: "SHOW TABLES;", tables: [{ name: "TOTALS", topic: "sums", type: "TABLE", isWindowed: false }] },
    { queries: [query] },
    {
      sourceDescription: {
        key: "ID",
        fields: [
          { name: "ID", type: "KEY", schema: { type: "INTEGER" } },
          { name: "PRICE", schema: { type: "DECIMAL", parameters: { precision: 7, scale: 2 } } },
          { name: "TAGS", schema: { type: "MAP", memberSchema: { type: "ARRAY", memberSchema: { type: "BIGINT" } } } },
        ],
      },
    },
  ]);
  const offsets = logs.map(({ partition, start, end }) => {
    return { partition, logStartOffset: start, logEndOffset: end, consumerOffset: end };
  });
  const queryOffsetSummaries = [{ topicSummaries: [{ kafkaTopic: "orders", offsets }] }];
  await until(async () =>
    expect(await ksql("DESCRIBE sales EXTENDED; DESCRIBE totals EXTENDED;")).toMatchObject([
      { sourceDescription: { readQueries: [query], writeQueries: [], sourceConstraints: ["TOTALS"] } },
      {
        sourceDescription: {
          readQueries: [],
          writeQueries: [query],
          partitions: 3,
          replication: 1,
          queryOffsetSummaries,
        },
      },
    ]),
  );
  const { group } = (await new Admin(engine).listGroups()).groups.find((row) => row.group.includes(queryId))!;
  expect(await ksql(`EXPLAIN ${queryId};`)).toMatchObject([
    { queryDescription: { id: queryId, sources: ["SALES"], sinks: ["TOTALS"], consumerGroupId: group } },
  ]);
  expect(parsed(await send("/sql/catalog"))).toMatchObject({
    sources: expect.arrayContaining([expect.objectContaining({ name: "TOTALS", kind: "TABLE", topic: "sums" })]),
    queries: [{ id: queryId, application_id: group, sources: ["SALES"], sink: "TOTALS" }],
  });
  for (const { commandId, commandStatus } of created)
    expect(parsed(await send(`/status/${encodeURI(commandId as string)}`))).toEqual(commandStatus);
});

test("every encoding of a query has the model's rows", async () => {
  const turnOf = ({ value }: { value: string }) => (JSON.parse(value) as { turn: number }).turn;
  const rows = Array.from(Map.groupBy(records, ({ key }) => key))
    .map(([key, own]) => [key, own.reduce((sum, record) => sum + turnOf(record), 0)] as const)
    .toSorted(([a], [b]) => a.localeCompare(b));
  const sql = "SELECT id, total FROM totals ORDER BY id;";
  await until(async () =>
    expect(parsedLines(await send("/sql", sql))).toEqual(rows.map(([ID, TOTAL]) => ({ ID, TOTAL }))),
  );
  expect((await send("/sql?format=csv", sql)).trimEnd().split(/\r?\n/)).toEqual([
    '\ufeff"ID","TOTAL"',
    ...rows.map(([id, total]) => `"${id}",${total}`),
  ]);
  const header = { columnNames: ["ID", "TOTAL"], columnTypes: ["STRING", expect.stringContaining("INT")] };
  expect(parsedLines(await send("/query-stream", { sql }, DELIMITED))).toMatchObject([header, ...rows]);
  expect(parsed(await send("/query-stream", { sql }, "application/json"))).toMatchObject([header, ...rows]);
  expect(parsed(await send("/query", { ksql: sql }, KSQL_JSON)).slice(1)).toEqual(
    rows.map((columns) => ({ row: { columns } })),
  );

  const { partition, records: own } = logs[2]!;
  const push = `SELECT turn, id FROM sales WHERE ROWPARTITION = ${partition} EMIT CHANGES LIMIT 3;`;
  const streamsProperties = { "auto.offset.reset": "earliest" };
  expect(parsed(await send("/query", { ksql: push, streamsProperties }, KSQL_JSON))).toMatchObject([
    { header: { schema: "`TURN` INTEGER, `ID` STRING" } },
    ...own.slice(0, 3).map((record) => ({ row: { columns: [turnOf(record), record.key] } })),
    { finalMessage: "Limit Reached" },
  ]);
  const sent: string[] = [];
  const parser = createParser({ onEvent: ({ event, data }) => event === "rows" && sent.push(data) });
  parser.feed(await send("/sql?from=earliest&format=sse", push));
  expect(sent.flatMap((data) => (JSON.parse(data) as { rows: unknown[] }).rows)).toEqual(
    own.slice(0, 3).map((record) => [turnOf(record), record.key]),
  );
});

test("from=current starts a table with its rows, and a stream at its end", async () => {
  const first = (source: string) => `SELECT id FROM ${source} EMIT CHANGES LIMIT 1;`;
  expect(parsedLines(await send("/sql?from=current", first("totals")))).toContainEqual({ ID: expect.any(String) });
  const push = await app.inject({
    method: "POST",
    url: "/sql?from=current",
    payload: first("sales"),
    payloadAsStream: true,
  });
  for await (const chunk of push.stream()) {
    expect(String(chunk)).toContain("started_at_latest");
    break;
  }
});

test("each inserted row has its own acknowledgement, and an invalid one fails alone", async () => {
  const lines = [{ target: "notes" }, { id: 4, price: 1.25 }, { id: "four" }, { id: 5, tags: { a: [6] } }];
  const body = lines.map((line) => JSON.stringify(line)).join("\n");
  expect(parsedLines(await send("/inserts-stream", body, DELIMITED))).toMatchObject([
    { status: "ok", seq: 0 },
    { status: "error", seq: 1 },
    { status: "ok", seq: 2 },
  ]);
  const script = { sql: "SELECT * FROM notes WHERE id < ${max} ORDER BY id", variables: { max: "9" } };
  expect(parsedLines(await send("/sql", script))).toEqual([
    { ID: 4, PRICE: 1.25, TAGS: null },
    { ID: 5, PRICE: null, TAGS: { a: [6] } },
  ]);
});

test("a failed script names its statement and position, and has the results before it", async () => {
  const script = "SHOW TABLES;\n\n  DESCRIBE typo;\nDROP STREAM notes;";
  expect(parsed(await send("/ksql", { ksql: script }, "*/*", 400))).toMatchObject({
    statementText: "DESCRIBE typo;",
    entities: [{ "@type": "tables" }],
  });
  expect(parsed(await send("/sql/check", script))).toMatchObject({
    errors: [{ line: 3, column: 12, offset: script.indexOf("typo") }],
  });
  expect(
    await ksql("ASSERT TOPIC written WITH (PARTITIONS = 2, REPLICAS = 1); ASSERT NOT EXISTS TOPIC typo;"),
  ).toMatchObject([
    { topicName: "written", exists: true },
    { topicName: "typo", exists: false },
  ]);
  await send("/ksql", { ksql: "ASSERT TOPIC written WITH (PARTITIONS = 1) TIMEOUT 1 MILLISECOND;" }, "*/*", 417);
});

test("the server describes itself, and the tasks of each query", async () => {
  const ids = { kafkaClusterId: engine.clusterId, ksqlServiceId: "routes", serverStatus: "RUNNING" };
  expect(parsed(await send("/info"))).toMatchObject({ KsqlServerInfo: ids });
  expect(parsed(await send("/sql/v1/metadata/id"))).toMatchObject({
    scope: { clusters: { "kafka-cluster": engine.clusterId, "ksql-cluster": "routes" } },
  });
  expect(parsed(await send("/healthcheck"))).toMatchObject({ isHealthy: true });
  const activePartitions = [
    ...logs.map(({ topic, partition }) => ({ topic, partition })),
    ...logs.map(({ partition }) => ({ topic: expect.stringMatching(/-group-repartition$/), partition })),
  ];
  const tasks = { activeStores: [expect.any(String)], activePartitions, standByStores: [], standByPartitions: [] };
  await until(async () =>
    expect(parsed(await send("/clusterStatus"))).toMatchObject({
      clusterStatus: { "localhost:80": { activeStandbyPerQuery: { [queryId]: tasks } } },
    }),
  );
  expect(parsed(await send("/sql/ownership?user=ANONYMOUS"))).toEqual({ queries: [queryId] });
  expect(parsed(await send("/sql/ownership?user=ann"))).toEqual({ queries: [] });
});

test("only ksqlDB's routes accept unknown query parameters", async () => {
  expect(await send("/sql?form=earliest", "SHOW STREAMS", "*/*", 400)).toContain("did you mean");
  expect(await send("/sql/catalog?topic=sales", undefined, "*/*", 400)).toContain("accepts none");
  await send("/sql/catalog?faults=off");
  await send("/info?extra=1");
});

test("an undeclared topic can be printed, and the suggested statement declares its columns", async () => {
  await node.write("2nd-hand", [
    { key: "ann", value: { item: "lamp", price: 5 } },
    { key: "bob", value: { item: "desk", price: 6.5 } },
    { key: "cy", value: { item: "rug", price: 7 } },
  ]);
  const printed = await send("/query", { ksql: "PRINT '2nd-hand' FROM BEGINNING INTERVAL 2 LIMIT 2;" });
  expect(printed.match(/key: \w+/g)).toEqual(["key: ann", "key: cy"]);
  const { columns, create_statement } = JSON.parse(await send("/sql/topics/2nd-hand/columns")) as Record<
    string,
    string
  >;
  expect(columns).toEqual([
    { name: "ROWKEY", type: "STRING", is_key: true },
    { name: "ITEM", type: "STRING", is_key: false },
    { name: "PRICE", type: "DOUBLE", is_key: false },
  ]);
  expect(
    parsedLines(await send("/sql", `${create_statement} SELECT * FROM _2nd_hand WHERE price = 6.5`)),
  ).toMatchObject([{ commandId: "stream/_2ND_HAND/create" }, { ROWKEY: "bob", ITEM: "desk", PRICE: 6.5 }]);
});

test("session statements and listings have ksqlDB's shapes", async () => {
  const script = `DEFINE a = '1'; DEFINE b = '2'; UNDEFINE A; SHOW VARIABLES; SET 'max.task.idle.ms' = '9';
    SHOW PROPERTIES; CREATE TYPE point AS STRUCT<x INT>; SHOW TYPES; DROP TYPE IF EXISTS typo;
    DESCRIBE FUNCTION reduce;`;
  const [variables, properties, , types, warning, reduce] = await ksql(script);
  expect(variables).toMatchObject({ variables: [{ name: "b", value: "2" }] });
  expect(properties).toMatchObject({
    overwrittenProperties: ["ksql.streams.max.task.idle.ms"],
    properties: expect.arrayContaining([
      { name: "ksql.streams.max.task.idle.ms", scope: "KSQL", value: "9", editable: true, level: "QUERY" },
      { name: "ksql.service.id", scope: "KSQL", value: "routes", editable: false, level: "SERVER" },
    ]),
  });
  expect(types).toMatchObject({ types: { POINT: { fields: [{ name: "X", schema: { type: "INTEGER" } }] } } });
  expect(warning).toMatchObject({ "@type": "warning_entity", message: "type TYPO does not exist" });
  const signatures = reduce!["functions"] as { arguments: unknown[] }[];
  expect(signatures.map((signature) => signature.arguments.length)).toEqual([3, 3]);
});

test.each([
  ["/sql", "SELECT 1 FROM sales; SHOW TABLES;", "*/*", 400, { detail: expect.stringContaining("only the last") }],
  ["/sql?format=xml", "SHOW TABLES;", "*/*", 400, { detail: expect.stringContaining('not "xml"') }],
  ["/sql", { sql: "SHOW TABLES;", variabels: {} }, "*/*", 400, { detail: expect.stringContaining('"variables"?') }],
  ["/sql", "SHOW TABLES;", "image/png", 406, { status: 406 }],
  ["/sql/tables/total/changes", undefined, "*/*", 404, { detail: expect.stringContaining("did you mean TOTALS?") }],
  ["/ksql", { ksql: "SELECT 1 FROM sales;" }, "*/*", 400, { error_code: 40002 }],
  ["/sql/ksql", undefined, "*/*", 405, { error_code: 40500 }],
  ["/query", { ksql: "SHOW TABLES;" }, "*/*", 400, { "@type": "statement_error", statementText: "SHOW TABLES;" }],
  ["/close-query", { queryId: "typo" }, "*/*", 400, { message: "query typo is not open on this server" }],
])("%s rejects %j", async (url, body, accept, status, expected) => {
  expect(parsed(await send(url, body, accept, status))).toMatchObject(expected);
});
