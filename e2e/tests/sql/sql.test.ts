/** The HTTP API of the SQL service, on its own port and through the gateway. */
import { once } from "node:events";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type Json, jsonLines, post, postHttp2, runSql } from "../../fixtures/http/sql-client.ts";
import { SseReader } from "../../fixtures/http/sse.ts";

const EARLIEST = { "auto.offset.reset": "earliest" };
const KSQL_JSON = "application/vnd.ksql.v1+json";
const LARGE = "9007199254740993";

let cluster: RunningCluster;
let ksql: string;

const statements = async (text: string) =>
  (await post(cluster, `${ksql}/ksql`, { ksql: text })).json() as Promise<Json[]>;
const pushQueries = async () =>
  ((await statements("SHOW QUERIES;"))[0]!["queries"] as Json[]).filter(({ queryType }) => queryType === "PUSH");

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  ({ ksql } = cluster.ready);
  await runSql(
    cluster,
    `CREATE STREAM orders (id STRING KEY, n BIGINT, price DECIMAL(5, 2), \`__proto__\` STRING)
       WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
     INSERT INTO orders VALUES ('a', ${LARGE}, 1.50, '=1+1');
     INSERT INTO orders VALUES ('b', -2, NULL, 'Zoë, "x"');
     SET 'auto.offset.reset' = 'earliest';
     CREATE TABLE totals AS SELECT id, COUNT(*) AS total FROM orders GROUP BY id`,
  );
});
afterAll(() => cluster?.stop());

test("/sql returns exact values as NDJSON, SSE and CSV", async () => {
  expect(cluster.output).toContain(`  SQL        ${ksql}`);
  const bytesOf = async (url: string, accept = "*/*") =>
    (await post(cluster, url, "SELECT * FROM orders", { headers: { accept } })).arrayBuffer();
  const textOf = async (url: string, accept?: string) => Buffer.from(await bytesOf(url, accept)).toString();
  expect(await textOf("/v1/sql")).toBe(
    `{"ID":"a","N":${LARGE},"PRICE":1.50,"__proto__":"=1+1"}\n{"ID":"b","N":-2,"PRICE":null,"__proto__":"Zoë, \\"x\\""}\n`,
  );
  expect(await textOf(`${ksql}/sql?format=csv`)).toBe(
    `\uFEFF"ID","N","PRICE","__proto__"\r\n"a",${LARGE},1.50,"'=1+1"\r\n"b",-2,,"Zoë, ""x"""\r\n`,
  );
  const events = await textOf("/sql", "text/event-stream");
  expect(events).toMatch(
    /^event: columns\ndata: {"query_id":"\w+","kind":"pull","columns":\[{"name":"ID","type":"STRING"/,
  );
  expect(events).toContain(`event: rows\ndata: {"rows":[["a",${LARGE},1.50,"=1+1"]`);
  expect(events).toMatch(/event: end\ndata: {"rows":2}\n\n$/);
  const lookup = { sql: "SELECT total FROM totals WHERE id = '${id}'", variables: { id: "a" } };
  await expect.poll(() => runSql(cluster, JSON.stringify(lookup))).toEqual([{ TOTAL: 1 }]);
});

test.each(
  [
    ["/sql", "SHOW STREAMS;\n  SELECT nothing FROM orders", { status: 400, line: 2, column: 10, error_code: 40001 }],
    [
      "/sql",
      "CREATE TYPE t AS INT; DROP STREAM none",
      { side_effects: "possible", results: [{ "@type": "currentStatus" }] },
    ],
    ["/sql", "SELECT 1; SHOW STREAMS", { status: 400, detail: expect.stringContaining("only the last") }],
    ["/sql", " -- nothing", { status: 400, error_code: 40000 }],
    ["/sql", '{"sql":"SELECT 1","variable":{}}', { detail: expect.stringContaining('did you mean "variables"') }],
    ["/sql?format=xml", "SELECT 1", { status: 400, detail: expect.stringContaining("ndjson, sse, csv") }],
    ["/sql", "x".repeat(5_000_000), { status: 413 }],
    ["/sql/catalog", "", { status: 405 }],
    ["/sql/ksql", '{"ksql":"SELECT 1;"}', { "@type": "statement_error", error_code: 40002, entities: [] }],
    ["/sql/ksql", '{"ksql":"SHOW TABLES; SHOW X;"}', { statementText: "SHOW X;", entities: [{ "@type": "tables" }] }],
    ["/sql/ksql", '{"ksql":"ASSERT TOPIC orders WITH (PARTITIONS=2) TIMEOUT 1 MILLISECOND;"}', { error_code: 41700 }],
    ["/sql/ksql", "{", { "@type": "generic_error", error_code: 40000 }],
    ["/sql/query", '{"ksql":"SHOW STREAMS;"}', { "@type": "statement_error", error_code: 40001 }],
    ["/sql/inserts-stream", '{"target":"none"}', { error_code: 40001 }],
  ].map(([url, body, error]) => ({ url: url as string, body: body as string, error: error as Json })),
)("error %#: $url", async ({ url, body, error }) => {
  const response = await post(cluster, url, body);
  expect(await response.json()).toMatchObject(error);
  expect(response.status).toBeGreaterThanOrEqual(400);
});

test("XC42 XQ10 every format fails for an incomplete result, and shows that an accepted one is", async () => {
  const sql = "SELECT id, CAST(IF(n = -2, id, '1') AS INT) AS q FROM orders;";
  const properties = { "accept.incomplete.results": "true" };
  const accepted = { ksql: sql, streamsProperties: properties };
  // A total has no row before its error, which would start the response.
  const total = "SELECT SUM(CAST(IF(n = -2, id, '1') AS INT)) FROM orders;";
  const requests = [
    ["/sql?format=csv", total],
    ["/sql/query", { ksql: total }],
    ["/sql/query-stream", { sql: total }],
  ] as const;
  for (const [url, body] of requests) {
    const failed = await post(cluster, url, body);
    expect([failed.status, await failed.text()]).toEqual([400, expect.stringMatching(/not a valid.*SET 'accept/)]);
  }

  const csv = await post(cluster, "/sql?format=csv", `SET 'accept.incomplete.results' = 'true'; ${sql}`);
  expect(await csv.text()).toMatch(/"b",\r\n"# Incomplete result: [^\r]*not a valid INTEGER[^\r]*",\r\n$/);
  const messages = await post(cluster, "/sql/query", accepted, { headers: { accept: KSQL_JSON } });
  expect(await messages.text()).toMatch(/,\n{"finalMessage":"Incomplete result: .*"}]\n$/);

  const sorted = await post(cluster, "/sql/query-stream", { sql: sql.replace(";", " ORDER BY id;"), properties });
  expect(sorted.headers.get("vitrine-incomplete")).toBe("error");
  await sorted.text();
  // The last row fails after the headers were sent, because the server reads fewer than 2,000 rows ahead.
  const late = "SELECT CAST(IF(EXPLODE(GENERATE_SERIES(1, 2500)) = 2500, 'x', '1') AS INT);";
  const sent = httpRequest(sorted.url, { method: "POST" }).end(JSON.stringify({ sql: late, properties }));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  await once(response.resume(), "end");
  expect(response.trailers).toEqual({ "vitrine-incomplete": "error" });

  const query = new URLSearchParams({ request: JSON.stringify(accepted) }).toString();
  const closed = await once(new WebSocket(`${ksql.replace("http", "ws")}/ws/query?${query}`), "close");
  expect(closed.map(String)).toEqual(["1000", "Incomplete result: error"]);
});

test("a push query streams through the gateway, and ends when its client disconnects", async () => {
  await runSql(
    cluster,
    "CREATE STREAM live (n INT) WITH (KAFKA_TOPIC = 'live', VALUE_FORMAT = 'JSON', PARTITIONS = 1)",
  );
  const lines = jsonLines(await post(cluster, "/sql", "SELECT * FROM live EMIT CHANGES"));
  await runSql(cluster, "INSERT INTO live VALUES (7)");
  expect((await lines.next()).value).toEqual({ N: 7 });
  expect(await pushQueries()).toHaveLength(1);
  await lines.return(undefined);
  await expect.poll(pushQueries).toEqual([]);
});

test("/ksql returns ksqlDB's entities", async () => {
  const results = await statements(
    `DESCRIBE totals EXTENDED; EXPLAIN SELECT n FROM orders EMIT CHANGES; SHOW TOPICS; DEFINE x = '1'; SHOW VARIABLES;
     DESCRIBE FUNCTION sum; ASSERT TOPIC orders WITH (PARTITIONS = 1); DROP STREAM IF EXISTS none; SHOW PROPERTIES;`,
  );
  expect(results).toMatchObject([
    {
      "@type": "sourceDescription",
      statementText: "DESCRIBE totals EXTENDED;",
      sourceDescription: {
        type: "TABLE",
        fields: [{ name: "ID", type: "KEY" }, { schema: { type: "BIGINT" } }],
        writeQueries: [{ sinks: ["TOTALS"], state: "RUNNING" }],
      },
      warnings: [],
    },
    { queryDescription: { sources: ["ORDERS"], fields: [{ name: "N" }] } },
    { "@type": "kafka_topics", topics: expect.arrayContaining([{ name: "orders", replicaInfo: [1] }]) },
    { variables: [{ value: "1" }] },
    { "@type": "describe_function", name: "SUM", type: "AGGREGATE" },
    { "@type": "assert_topic", topicName: "orders", exists: true },
    { statementText: "DROP STREAM IF EXISTS none;" },
    { "@type": "properties" },
  ]);
  expect(await cluster.json(`${ksql}/status/stream/ORDERS/create`)).toMatchObject({ status: "SUCCESS" });
  expect(await cluster.json("/sql/healthcheck")).toMatchObject({ isHealthy: true });
});

test("/query, /query-stream and /ws/query have their own encodings", async () => {
  const sql = "SELECT id FROM orders EMIT CHANGES LIMIT 2;";
  const request = { ksql: sql, streamsProperties: EARLIEST };
  const messages = await post(cluster, `${ksql}/query`, request, { headers: { accept: KSQL_JSON } });
  expect(messages.headers.get("content-type")).toBe(KSQL_JSON);
  const rows = [{ row: { columns: ["a"] } }, { row: { columns: ["b"] } }];
  expect(await messages.json()).toMatchObject([
    { header: { schema: "`ID` STRING" } },
    ...rows,
    { finalMessage: "Limit Reached" },
  ]);

  const { chunks } = await postHttp2(`${ksql}/query-stream`, JSON.stringify({ sql, properties: EARLIEST }));
  expect(chunks.map((chunk) => JSON.parse(chunk) as unknown)).toMatchObject([
    { columnTypes: ["STRING"] },
    ["a"],
    ["b"],
  ]);
  const printed = await postHttp2(`${ksql}/query-stream`, '{"sql":"PRINT orders FROM BEGINNING LIMIT 1;"}');
  expect(printed.chunks.at(-1)).toMatch(/^rowtime: .*, key: a, value: {.*}, partition: 0\n$/);

  const socket = new WebSocket(
    `${ksql.replace("http", "ws")}/ws/query?request=${encodeURIComponent(JSON.stringify(request))}`,
  );
  const received: unknown[] = [];
  socket.on("message", (data: Buffer) => received.push(JSON.parse(data.toString())));
  expect((await once(socket, "close"))[0]).toBe(1000);
  expect(received).toMatchObject([[{ name: "ID", schema: { type: "STRING" } }], ...rows]);
});

test("/inserts-stream acknowledges each row, and an invalid row fails alone", async () => {
  await runSql(
    cluster,
    "CREATE STREAM ins (n BIGINT) WITH (KAFKA_TOPIC = 'ins', VALUE_FORMAT = 'JSON', PARTITIONS = 1)",
  );
  const body = `{"target":"ins"}\r\n{"n":${LARGE}}\r\n\r\n{"n":[]}\n{"n":3}`;
  const { chunks } = await postHttp2(`${ksql}/inserts-stream`, body);
  const acks = [
    { status: "ok", seq: 0 },
    { status: "error", seq: 1 },
    { status: "ok", seq: 2 },
  ];
  expect(chunks.map((chunk) => JSON.parse(chunk) as unknown)).toMatchObject(acks);
  expect(await (await post(cluster, "/sql", "SELECT * FROM ins")).text()).toBe(`{"N":${LARGE}}\n{"N":3}\n`);
});

test("XV4 XV13 a script reads its own insert, and a subscription resumes and learns of a new definition", async () => {
  const create = "CREATE TABLE stock (id STRING PRIMARY KEY, n BIGINT)";
  await runSql(cluster, `${create} WITH (KAFKA_TOPIC = 'stock', VALUE_FORMAT = 'JSON', PARTITIONS = 2)`);
  const url = `${cluster.url}/sql/tables/stock/changes`;
  const next = (reader: SseReader, name: string) => reader.next(({ event }) => event === name, name);
  const insert = (id: string) => runSql(cluster, `INSERT INTO stock VALUES ('${id}', ${LARGE}); SELECT id FROM stock`);
  const first = await SseReader.open(url);
  await next(first, "caught-up");
  expect((await insert("a")).slice(1)).toEqual([{ ID: "a" }]);
  const { id } = await next(first, "rows");
  first.close();
  await insert("b");
  const second = await SseReader.open(`${url}?cursor=older`, { "last-event-id": id! });
  expect((await next(second, "rows")).data).toBe(`{"rows":[["b",${LARGE}]],"keys":["[\\"b\\"]"]}`);
  await runSql(cluster, "ALTER TABLE stock ADD COLUMN note STRING");
  expect(JSON.parse((await next(second, "error")).data)).toMatchObject({ retriable: true });
  const third = await SseReader.open(`${url}?cursor=${id!}`);
  expect((await next(third, "reset")).data).toContain("table_changed");
  third.close();
  expect((await cluster.fetch("/sql/tables/stok/changes")).status).toBe(404);
  expect((await cluster.fetch("/sql/tables/orders/changes")).status).toBe(400);
});

test("HTTP/2 requests pass the same guard and body limit", async () => {
  const statusOf = async (headers: Record<string, string>, body = "SELECT 1") =>
    (await postHttp2(`${ksql}/sql`, body, headers)).status;
  expect(await statusOf({})).toBe(200);
  expect(await statusOf({ ":authority": "other.example", host: "localhost" })).toBe(421);
  expect(await statusOf({ origin: "http://other.example" })).toBe(403);
  expect(await statusOf({}, " ".repeat(5_000_000))).toBe(413);
});

test("an editor gets errors, the catalog and a CREATE statement for a topic", async () => {
  const checked = await post(cluster, "/sql/check", { sql: "SELECT 1;\nSELECT n FROM odrers" });
  expect(await checked.json()).toMatchObject({ errors: [{ line: 2, column: 15, offset: 24 }] });
  expect(await cluster.json("/sql/catalog")).toMatchObject({ queries: [{ sink: "TOTALS", sources: ["ORDERS"] }] });
  await post(
    cluster,
    "/topics/7-up.v1/values?key=k",
    { size: 1.5 },
    { headers: { "content-type": "application/json" } },
  );
  const inferred = await cluster.json<{ create_statement: string }>("/sql/topics/7-up.v1/columns");
  const lines = await runSql(cluster, `${inferred.create_statement} SELECT * FROM _7_up_v1`);
  expect(Object.values(lines.at(-1)!)).toEqual(["k", 1.5]);
});

test("if that is accepted, NDJSON reports skipped records also when there are rows", async () => {
  for (const body of ['{"n":1}', "not JSON"]) await cluster.fetch("/topics/mixed/values", { method: "POST", body });
  await runSql(cluster, "CREATE STREAM mixed (n INT) WITH (KAFKA_TOPIC = 'mixed', VALUE_FORMAT = 'JSON')");
  expect((await post(cluster, "/sql", "SELECT n FROM mixed")).status).toBe(409);
  const script = "SET 'accept.incomplete.results' = 'true'; SELECT n FROM mixed";
  const lines = (await (await post(cluster, "/sql", script)).text()).trimEnd().split("\n");
  expect(lines).toContain('{"N":1}');
  expect(JSON.parse(lines.at(-1)!)).toMatchObject({ "@notice": { reason: "unreadable", count: 1 } });
});

test("a persistent query creates only the internal topics that it uses", async () => {
  await expect.poll(() => runSql(cluster, "SELECT id FROM totals")).not.toEqual([]);
  const topics = (await statements("SHOW ALL TOPICS;"))[0]!["topics"] as { name: string }[];
  const suffixes = topics.filter(({ name }) => name.includes("CTAS_TOTALS")).map(({ name }) => name.split("-").at(-1));
  expect(suffixes.filter((suffix) => suffix !== "status" && suffix !== "topology")).toEqual(["changelog", "dlq"]);
});
