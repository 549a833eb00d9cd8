/** The connector statements, over the responses that Kafka Connect's REST API documents for three connectors. */
import { expect, test } from "vitest";
import { ANYONE } from "../../test/service-harness.ts";
import { parse } from "../planner/test-catalog.ts";
import { sessionOf } from "../server/caller.ts";
import { rowExpansion, scriptExpansion } from "./body-expansion.ts";
import { ConnectorStatements } from "./connectors.ts";
import type { ConnectFetch, RestContext } from "./context.ts";

const connectorOf = (type: string, className: string, state: string, ...tasks: string[]) => ({
  info: { type, config: { "connector.class": className } },
  status: { connector: { state }, tasks: tasks.map((one) => ({ state: one })) },
});
const CONNECTORS = {
  "to/s3": connectorOf("sink", "S3Sink", "RUNNING", "FAILED", "RUNNING", "RUNNING"),
  clicks: connectorOf("source", "FileSource", "RUNNING", "FAILED"),
  orders: connectorOf("source", "JdbcSource", "PAUSED", "PAUSED", "PAUSED"),
};
const RESPONSES = new Map<string, unknown>([
  ["/connectors?expand=info&expand=status", CONNECTORS],
  ["/connectors/to%2Fs3", CONNECTORS["to/s3"].info],
  ["/connectors/to%2Fs3/status", CONNECTORS["to/s3"].status],
  ["/connectors/to%2Fs3/topics", { "to/s3": { topics: ["b", "c"] } }],
  [
    "/connector-plugins",
    [
      { class: "a.MyS3Sink", type: "source", version: "1" },
      { class: "a.S3Sink", type: "sink", version: "2" },
    ],
  ],
]);

function start() {
  const changes: unknown[][] = [];
  const connect: ConnectFetch = async (_principal, path, { method, body = "null" }) => {
    if (method !== "GET") changes.push([method, path, JSON.parse(body as string)]);
    if (method === "POST" || RESPONSES.has(path)) return Response.json(RESPONSES.get(path) ?? {});
    return Response.json({ error_code: 404, message: "no such connector" }, { status: 404 });
  };
  const sources = ["a", "b"].map((topic) => ({ name: topic.toUpperCase(), topic, kind: "STREAM" }));
  const context = { connect, service: { overview: async () => ({ sources }) } } as unknown as RestContext;
  const session = sessionOf(ANYONE, new AbortController().signal);
  return { changes, statements: new ConnectorStatements(context, session, { line: 1, column: 1, offset: 0 }) };
}

test("lists are sorted and filtered by direction, and a description has the sources on its topics", async () => {
  const { statements } = start();
  const connectors = [
    { name: "clicks", type: "source", className: "FileSource", state: "WARNING (0/1 tasks RUNNING)" },
    { name: "orders", type: "source", className: "JdbcSource", state: "PAUSED (0/2 tasks RUNNING)" },
    { name: "to/s3", type: "sink", className: "S3Sink", state: "RUNNING (2/3 tasks RUNNING)" },
  ];
  expect(await statements.list("CONNECTORS")).toMatchObject({ connectors });
  expect(await statements.list("SINK CONNECTORS")).toMatchObject({ connectors: connectors.slice(2) });
  expect(await statements.describe("to/s3")).toEqual({
    "@type": "connector_description",
    connectorClass: "S3Sink",
    status: CONNECTORS["to/s3"].status,
    sources: [{ name: "B", topic: "b", type: "STREAM" }],
    topics: ["b", "c"],
  });
});

test("only valid statements reach Connect, with their own name and properties", async () => {
  const { statements, changes } = start();
  const create = (head: string) =>
    statements.create(parse(`CREATE ${head} WITH ('topics' = 'a', 'connector.class' = 'S3Sink')`));
  await expect(create("SOURCE CONNECTOR copy")).rejects.toThrow("S3Sink is a SINK connector");
  await expect(create("SINK CONNECTOR `to/s3`")).rejects.toThrow("already exists");
  await expect(statements.describe("..")).rejects.toThrow("not a valid connector name");
  await expect(statements.describe("typo")).rejects.toMatchObject({ code: "notFound" });
  const entities = [
    await create("SINK CONNECTOR IF NOT EXISTS `to/s3`"),
    await create("SINK CONNECTOR copy"),
    await statements.drop(parse("DROP CONNECTOR IF EXISTS typo")),
    await statements.drop(parse("DROP CONNECTOR `to/s3`")),
  ];
  const types = ["warning_entity", "connector_info", "warning_entity", "drop_connector"];
  expect(entities.map((entity) => entity["@type"])).toEqual(types);
  expect(changes).toEqual([
    ["POST", "/connectors", { name: "COPY", config: { topics: "a", "connector.class": "S3Sink" } }],
    ["DELETE", "/connectors/to%2Fs3", null],
  ]);
});

test("BM8 a script is charged for each word and symbol, and in JSON only for those in strings", () => {
  const heapBytesOf = (text: string) => scriptExpansion(Buffer.from(text)).measure().heapBytes;
  const tokenBytes = heapBytesOf("a b") - heapBytesOf("abc");
  const script = "SELECT größe_1, -2 FROM t;";
  expect(heapBytesOf(script)).toBe(Buffer.byteLength(script) + 8 * tokenBytes);
  const json = ` {"sql": "${script}", "n": [1, 2, 3]}`;
  expect(heapBytesOf(json)).toBe(rowExpansion(Buffer.from(json)).measure().heapBytes + 10 * tokenBytes);
});
