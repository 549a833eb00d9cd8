/** Applies changing documents to a real broker, Schema Registry and SQL server, as successive starts do. */
import { join } from "node:path";
import type { ReadReply } from "@vitrine/api";
import { createHttpServer } from "@vitrine/http-api";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { SchemaRegistry } from "@vitrine/schema-registry";
import { schemaValuesOnDemand } from "@vitrine/schema-registry/on-demand";
import { createRegistryServer } from "@vitrine/schema-registry/rest";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../packages/connect/test/one-broker.ts";
import { createSqlServer } from "../../../../packages/sql/src/rest/server.ts";
import { startService, stream } from "../../../../packages/sql/test/service-harness.ts";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { withInitLock } from "../container/member/init-lock.ts";
import type { Progress } from "../up/progress.ts";
import { applyDeclared } from "./apply-declared.ts";
import type { Hold } from "./client-hold.ts";
import { initApi } from "./init-api.ts";
import { InsertLog } from "./insert-log.ts";
import { loadDeclared } from "./load-declared.ts";
import { StartupHold } from "./startup-hold.ts";

const node = await startBroker(FEW_COORDINATORS);
afterAll(() => node.stop());
const { engine } = node;

function listen(app: Awaited<ReturnType<typeof createSqlServer>>): Promise<string> {
  afterAll(() => app.close());
  afterAll(() => app.server.closeAllConnections());
  return app.listen({ port: 0, host: "127.0.0.1" });
}

const { service } = startService(engine, "init", {}, (close) => afterAll(() => (close as () => Promise<void>)()));
const onError = (error: unknown) => expect.fail(String(error));
const services = {
  ksql: await listen(await createSqlServer({ service, engine, registry: null, connect: null, access: {}, onError })),
  schema_registry: await listen(
    createRegistryServer({ registry: new SchemaRegistry(engine), clusterId: "c", access: {} }),
  ),
};
const url = await listen(
  await createHttpServer({
    cluster: sharedCluster(engine),
    role: "gateway",
    guard: { clusterId: engine.clusterId, token: null },
    services: () => services,
    schemas: schemaValuesOnDemand(() => engine),
  }),
);
const [lines, warnings]: [string[], string[]] = [[], []];
const reporter = { line: (text: string) => lines.push(text.trim()), warn: (text: string) => warnings.push(text) };
const target = () => ({ url, access: { secret: "" }, dataDir: temporaryDirectory(), progress: reporter });
const api = initApi(url, { secret: "" });

async function load(document: object, files = {}) {
  return valueOf(
    await loadDeclared({ init: join(temporaryDirectory({ "init.json": document, ...files }), "init.json") }),
  );
}

async function apply(document: object, files = {}) {
  const error = await applyDeclared(await load(document, files), target());
  return { error, lines: lines.splice(0), warnings: warnings.splice(0) };
}

async function read(topic: string, value_format: string) {
  const query = { offset: "earliest", value_format };
  return (await api.json<ReadReply>("GET", `/topics/${topic}/records`, { query })).records;
}

test("IN11 to IN15: each row is inserted once, a changed source fails, and an error names its line", async () => {
  const run = (...script: string[]) => apply({ sql: { file: "setup.sql" } }, { "setup.sql": script.join("\n") });
  const [sales, refunds] = [stream("sales"), stream("refunds")];
  const first = ["DEFINE n = '2';", sales, refunds, "INSERT INTO sales VALUES ('a', 1),", "('b', ${n}), ('a', 1);"];
  expect(await run(...first, "INSERT INTO refunds VALUES ('a', 1);")).toEqual({
    error: null,
    lines: [
      "Created SALES in SQL",
      "Created REFUNDS in SQL",
      "Inserted 3 rows into SALES",
      "Inserted 1 row into REFUNDS",
    ],
    warnings: [],
  });
  const changed = refunds.replace("v INT", "v INT, w INT");
  const rows = "insert into sales values ('c', 3), ('a', 1), ('b', 2), ('a', 1), ('a', 1);";
  expect((await run(sales, changed, rows)).error).toContain("setup.sql:2: REFUNDS exists and differs");
  expect(await run(sales.toLowerCase().replace("'json'", "'JSON'"), refunds, rows)).toEqual({
    error: null,
    lines: ["Inserted 2 rows into SALES"],
    warnings: [],
  });
  expect((await run(sales, "INSERT INTO sales VALUES ('d', 4),", "('e', 'text');")).error).toContain("setup.sql:3: ");
  expect((await read("sales", "text")).map(({ key }) => key).join("")).toBe("abacad");
});

test("IN13 an interrupted row is unconfirmed only if its own topic has grown since", async () => {
  for (const topic of ["grown", "idle"]) await node.write(topic, [{ value: 1 }]);
  const [before, after] = [new InsertLog(api), new InsertLog(api)];
  await before.load();
  await before.finish("finished", "done");
  for (const topic of ["grown", "idle"]) await before.begin(topic, topic);
  await node.write("grown", [{ value: 2 }]);
  await after.load();
  expect(["finished", "grown", "idle", "new"].map((key) => after.stateOf(key))).toEqual([
    "done",
    "unconfirmed",
    "failed",
    undefined,
  ]);
});

test("IN7 keys and values are encoded with their own schemas, and one invalid record stops them all", async () => {
  const record = (name: string, type: string) => ({ type: "record", name: "R", fields: [{ name, type }] });
  const schemas = [
    { subject: "people-key", schema: record("id", "int") },
    { subject: "people-value", schema: record("name", "string"), compatibility: "NONE" },
  ];
  const people = [{ key: { id: 1 }, value: { name: "a" } }, { key: { id: 2 }, value: null }, { value: { name: "c" } }];
  const withRecords = (records: object[]) => apply({ schemas, topics: [{ name: "people", records }] });
  expect(await withRecords([...people, { value: { name: 4 } }])).toMatchObject({
    error: expect.stringMatching(/records\[3\]: the value does not match its schema/),
    lines: ["Created topic people", "Registered schema 1 for people-key", "Registered schema 2 for people-value"],
  });
  expect(await withRecords(people)).toEqual({ error: null, lines: ["Wrote 3 seed records to people"], warnings: [] });
  expect((await read("people", "schema")).map(({ key_json, value }) => [key_json, value ?? null])).toEqual(
    people.map(({ key, value }) => [key, value]),
  );
});

test("IN18 with existing data, only writes to the topics that still need seed records wait", async () => {
  await node.write("used", [{ value: 1 }]);
  const topics = [...["new", "used"].map((name) => ({ name, records: [{ value: 1 }] })), { name: "plain" }];
  const holds: (Hold | null)[] = [];
  const declared = await load({ topics, queues: [{ name: "mail", topic: "jobs" }] });
  const hold = new StartupHold(declared, false, async (next) => void holds.push(next));
  await api.text("PUT", "/topics/new", { json: {} });
  await hold.releaseSeeded(target());
  await hold.release();
  const missing = ["new", "used", "plain", "jobs"];
  expect(holds.map((one) => one?.only)).toEqual([
    { missing, unseeded: ["new", "used"] },
    { missing, unseeded: ["new"] },
    undefined,
  ]);
});

test("CM9 a member waits for the one that asked for the lock first, and not for one that has released it", async () => {
  const events: string[] = [];
  const waiting = Promise.withResolvers<string>();
  const progress = { line: waiting.resolve } as unknown as Progress;
  await withInitLock(api, 3, progress, async () => events.push("3"));
  let second: Promise<unknown> | undefined;
  await withInitLock(api, 7, progress, async () => {
    second = withInitLock(api, 2, progress, async () => events.push("2"));
    events.push(await waiting.promise, "7");
  });
  await second;
  expect(events).toEqual(["3", expect.stringContaining("Waiting for node 7 "), "7", "2"]);
});
