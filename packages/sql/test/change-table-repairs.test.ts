/** A table with an ENVELOPE follows its source, or fails its readers with a fix that ends the error. */
import { TYPE_HEADERS } from "@vitrine/core";
import { Producer } from "@vitrine/kafka-client";
import { expect, test, vi } from "vitest";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import { totalsOfQuery } from "../src/rebuild/offsets.ts";
import { linesOf, startCluster, untilLines, untilRebuilt } from "./rebuild-harness.ts";
import { startService, until } from "./service-harness.ts";

skipWaits();

vi.setConfig({ testTimeout: 60_000 });

const TOPIC = "shop.public.t";
const CREATE = `CREATE TABLE t WITH (KAFKA_TOPIC = '${TOPIC}', ENVELOPE = 'DEBEZIUM');`;
const NEW_SNAPSHOT = "take a new snapshot";

type Fields = { readonly id: number } & Readonly<Record<string, unknown>>;

interface EventOptions {
  /** Those that the values do not show. */
  readonly types?: Readonly<Record<string, string>>;
  readonly source?: object;
  readonly partition?: number;
  readonly hasKey?: boolean;
  readonly keyFields?: readonly string[];
}

/** A SQL service, and the events that a connector would send it. */
async function startShop() {
  const started = await startCluster();
  const { client, admin, engine, cluster } = started;
  const producer = new Producer(engine);
  let [lsn, clockMs] = [0, 0];
  const nextMs = () => until(() => (expect(Date.now()).toBeGreaterThan(clockMs), (clockMs = Date.now())));
  const send = async (op: string, row: Fields | null, options: EventOptions = {}) => {
    const { types: named = {}, partition = 0, hasKey = row !== null, keyFields = ["id"] } = options;
    const timestampMs = await nextMs();
    const typeOf = (name: string) => named[name] ?? (typeof row![name] === "string" ? "string" : "int32");
    const header = (key: string, names: readonly string[]) => ({
      key,
      value: Buffer.from(names.map((name) => `${name}=${typeOf(name)}`).join("&")),
    });
    const source = { version: "1.0", schema: "public", table: "t", lsn: ++lsn, ts_ms: timestampMs, ...options.source };
    const record = {
      key: hasKey ? Buffer.from(JSON.stringify(row, [...keyFields])) : null,
      value: Buffer.from(JSON.stringify({ op, after: op === "d" ? null : row, source, ts_ms: timestampMs })),
      headers: row === null ? [] : [header(TYPE_HEADERS.key, keyFields), header(TYPE_HEADERS.value, Object.keys(row))],
      timestampMs,
    };
    const topic = await admin.ensureTopic({ name: TOPIC, partitions: 1, replicationFactor: 1, configs: {} });
    const outcome = await producer.send({ topic, partition, acks: "all", timeoutMs: 5_000 }, [record]);
    expect(outcome.ok).toBe(true);
  };
  return {
    ...started,
    send,
    nextMs,
    async snapshot(rows: readonly Fields[], options: EventOptions = {}) {
      const position = { lsn: ++lsn, ts_ms: await nextMs() };
      for (const [at, row] of rows.entries()) {
        const snapshot = at === rows.length - 1 ? "last" : at === 0 ? "first" : "true";
        await send("r", row, { ...options, source: { ...options.source, ...position, snapshot } });
      }
    },
    untilError: (part: string, table = "t") =>
      until(async () => {
        const error = await client.failure(`SELECT * FROM ${table}`);
        expect(error).toContain(part);
        return error;
      }),
    untilExact: (lines: readonly string[], table = "t") => untilLines(client, `SELECT * FROM ${table}`, lines),
    /** Runs the statements that an error quotes. */
    async follow(error: string) {
      const statements = Array.from(error.matchAll(/`([^`]+;)`/g), ([, statement]) => statement);
      await client.run(statements.join(" "));
    },
    /** REBUILD goes by what the query has committed. */
    untilCommitted: (total: string) =>
      until(async () => {
        const queries = await client.queries();
        const totals = await Promise.all(queries.map(({ applicationId }) => totalsOfQuery(admin, applicationId!)));
        expect(totals.flatMap((one) => [...one.keys()]).join()).toContain(total);
      }),
    async report(tables: readonly (readonly [string, number | null])[]) {
      const progress = { captured: { tables, listedAtMs: await nextMs() } };
      await cluster.write("connect-status", [
        { key: `status-topic-${TOPIC}:connector-shop`, value: {} },
        { key: "status-task-shop-0", value: { state: "RUNNING", worker_id: "w:1", "vitrine.progress": progress } },
      ]);
    },
  };
}

const row = (id: number, more = {}): Fields => ({ id, n: 10 * id, ...more });

test("XD18 a recreated topic is an error, and prevents a rebuild, until it has a whole snapshot", async () => {
  const shop = await startShop();
  const { client, admin } = shop;
  await shop.snapshot([row(1), row(2)]);
  await client.run(`${CREATE} CREATE TABLE copy AS SELECT * FROM t;`);
  await shop.untilExact(["1 10", "2 20"], "copy");
  const [query] = await client.queries();
  await client.run(`PAUSE ${query!.id}`);
  await shop.send("d", row(1));
  await admin.deleteTopic(TOPIC);
  await until(async () => expect((await client.queries())[0]!.error).toContain("no longer exists"));
  // The end of a snapshot whose beginning was in the old topic.
  await shop.send("r", row(2), { source: { snapshot: "last", lsn: 1, ts_ms: 1 } });
  await shop.send("c", row(3));
  await client.run(`RESUME ${query!.id}`);
  await until(async () => expect(await linesOf(client.accepting(), "SELECT * FROM t")).toContain("3 30"));
  expect(await shop.untilError("was deleted and created again", "copy")).toContain(NEW_SNAPSHOT);
  expect(await client.failure("REBUILD t")).toMatch(/deleted and created again.*take a new snapshot/);

  await shop.snapshot([row(2), row(3)]);
  await shop.untilExact(["2 20", "3 30"], "copy");
  await shop.untilCommitted("cdc:reset_read");
  await client.run("REBUILD t");
  await untilRebuilt(client);
  await shop.untilExact(["2 20", "3 30"], "copy");
});

test("XD17 rows from before an empty snapshot, or of a dropped table, are an error", async () => {
  const shop = await startShop();
  await shop.send("c", row(1));
  await shop.client.run(CREATE);
  await shop.report([["public.t", null]]);
  await shop.untilExact(["1 10"]);
  await shop.report([["public.t", await shop.nextMs()]]);
  await shop.untilError("has found public.t empty");
  await shop.send("t", null);
  await shop.send("c", row(2));
  await shop.untilExact(["2 20"]);
  await shop.report([["public.other", null]]);
  await shop.follow(await shop.untilError("no longer captures public.t"));
  expect(await shop.client.sourceNames()).toEqual([]);
});

test("XD16 a deleted connector is an error, until it returns, another takes over or the query ends", async () => {
  const shop = await startShop();
  const { client, cluster, engine } = shop;
  const producer = new Producer(engine);
  const remove = async (...keys: string[]) => {
    for (const key of keys) await producer.produce({ topic: "connect-status", key, value: null });
  };
  const run = (name: string) =>
    cluster.write("connect-status", [{ key: `status-connector-${name}`, value: { state: "RUNNING" } }]);
  const use = (name: string) =>
    cluster.write("connect-status", [{ key: `status-topic-${TOPIC}:connector-${name}`, value: {} }]);
  await shop.send("c", row(1));
  // A sink that runs must not hide the deletion.
  await shop.admin.alterOffsets("connect-archive", [
    { topic: TOPIC, partition: 0, offset: 0, leaderEpoch: -1, metadata: "" },
  ]);
  for (const name of ["archive", "shop"]) for (const write of [run, use]) await write(name);
  await client.run(`${CREATE} CREATE TABLE copy AS SELECT * FROM t`);
  await shop.untilExact(["1 10"], "copy");
  await remove("status-connector-shop", `status-topic-${TOPIC}:connector-shop`);
  await shop.untilError("connector shop was deleted", "copy");

  // Compaction removes the tombstones, so a later server finds no trace of the connector.
  await shop.admin.deleteRecords({ topic: "connect-status", partition: 0 }, 6);
  await client.run(`${CREATE.replace("CREATE", "CREATE OR REPLACE")} REBUILD t`);
  await untilRebuilt(client);
  const later = startService(engine, "rebuild");
  await until(async () => expect(await later.client.failure("SELECT * FROM t")).toContain("shop was deleted"));
  await later.service.close();

  // Connect lists a topic only after its next record.
  await cluster.write("connect-status", [{ key: "status-connector-shop", value: { state: "FAILED" } }]);
  await until(async () => expect(await client.failure("SELECT * FROM t")).toMatch(/connector shop.*fail/i));
  await run("shop");
  await shop.untilExact(["1 10"]);
  await remove("status-connector-shop");
  await shop.untilError("was deleted");
  await run("successor");
  await use("successor");
  await shop.untilExact(["1 10"]);
  await remove("status-connector-successor");
  await shop.follow(await shop.untilError("was deleted"));
  await shop.untilExact(["1 10"]);
});

test("XD23 the table follows added, dropped, renamed and widened columns", async () => {
  const shop = await startShop();
  const { client } = shop;
  await shop.snapshot([row(1, { a: 1 }), row(2, { a: 2 })]);
  await client.run(`${CREATE} CREATE TABLE total AS SELECT 1 AS id, SUM(n) AS n FROM t GROUP BY 1`);
  await shop.untilExact(["1 10 1", "2 20 2"]);
  await shop.send("u", row(2, { n: 21, a: 2, b: 5 }));
  await shop.untilExact(["1 10 1 null", "2 21 2 5"]);
  await shop.send("u", row(2, { n: 22, b: 5 }));
  await shop.untilExact(["1 10 null", "2 22 5"]);
  await shop.snapshot([row(1, { c: null }), row(2, { c: 5 })]);
  await untilLines(client, "SELECT id, c FROM t", ["1 null", "2 5"]);
  await shop.send("u", row(1, { c: "BOI=" }), { types: { c: "Decimal:2" } });
  await shop.untilExact(["1 10 12.5", "2 20 5"]);
  // A column that came and went.
  const [query] = await client.queries();
  await client.run(`PAUSE ${query!.id}`);
  await shop.send("u", row(1, { c: 1, d: 1 }));
  await shop.send("u", row(2, { n: 23, c: 2 }));
  await client.run(`RESUME ${query!.id}`);
  await shop.untilExact(["1 10 1", "2 23 2"]);
  await shop.untilExact(["1 33"], "total");
  expect((await client.queries()).map(({ state }) => state)).toEqual(["RUNNING", "RUNNING"]);
});

test("XD26 the totals over a widened column stay exact", async () => {
  const shop = await startShop();
  const { client } = shop;
  await shop.snapshot([row(1, { price: 1.25 }), row(2, { price: 2.5 })], { types: { price: "Decimal:2" } });
  await client.run(`${CREATE} CREATE TABLE total AS SELECT 1 AS id, SUM(price) AS price FROM t GROUP BY 1;
    CREATE TABLE copy AS SELECT * FROM total; CREATE TABLE other AS SELECT id, n FROM t`);
  await shop.untilExact(["1 3.75"], "copy");
  const otherApplication = async () => (await client.queries()).find(({ id }) => id.includes("OTHER"))!.applicationId;
  const before = await otherApplication();
  await shop.send("u", row(1, { price: 1.251 }), { types: { price: "Decimal:3" } });
  await shop.untilExact(["1 3.751"], "copy");
  expect(await otherApplication()).toBe(before);
});

test("XD26 a stream is not rebuilt for a widened column, and its error has the fix", async () => {
  const shop = await startShop();
  const { client, cluster } = shop;
  await shop.snapshot([row(1, { price: 1.25 })], { types: { price: "Decimal:2" } });
  await cluster.write("sales", [{ key: "1", value: { item: 1 } }]);
  await client.run(`${CREATE} CREATE STREAM sales (item BIGINT) WITH (KAFKA_TOPIC = 'sales', VALUE_FORMAT = 'JSON');
    CREATE STREAM priced AS SELECT t.id AS id, price FROM sales JOIN t ON item = t.id`);
  await shop.untilExact(["1 1.25"], "priced");
  await shop.send("u", row(1, { price: 1.251 }), { types: { price: "Decimal:3" } });
  const error = await shop.untilError("column PRICE of T was widened", "priced");
  await client.run(/run (REBUILD \w+)\.( |$)/.exec(error)![1]!);
  await untilRebuilt(client);
  await cluster.write("sales", [{ key: "1", value: { item: 1 } }]);
  await until(async () => expect(await linesOf(client, "SELECT * FROM priced")).toContain("1 1.251"));
});

test("XD23 a dropped column that a query reads is an error until it no longer does", async () => {
  const shop = await startShop();
  const { client } = shop;
  await shop.snapshot([row(1, { a: 1 })]);
  await client.run(`${CREATE} CREATE TABLE copy AS SELECT id, a FROM t`);
  await shop.untilExact(["1 1"], "copy");
  await shop.send("u", row(1));
  await shop.untilError("the source lacks a column", "copy");
  await until(async () => expect((await client.queries())[0]).toMatchObject({ state: "ERROR" }));
  expect(await linesOf(client.accepting(), "SELECT * FROM copy")).toEqual(["1 1"]);
  expect(await client.failure(CREATE.replace("TABLE t", "OR REPLACE TABLE t (id BIGINT, n BIGINT)"))).toContain(
    "a persistent query reads it",
  );
  await client.run("DROP TABLE copy CASCADE");
  await shop.untilExact(["1 10"]);
});

test("XD10 with Debezium, a column that was added is an error until a new snapshot", async () => {
  const shop = await startShop();
  const options = { source: { version: "3.0.0.Final" } };
  await shop.snapshot([row(1), row(2)], options);
  await shop.client.run(CREATE);
  await shop.send("u", row(2, { b: 5 }), options);
  expect(await shop.untilError("before it was added")).toContain(NEW_SNAPSHOT);
  await shop.snapshot([row(1, { b: 5 }), row(2, { b: 5 })], options);
  await shop.untilExact(["1 10 5", "2 20 5"]);
});

test("XD2 XD10 a value that does not fit is an error, never NULL, until its column has another type", async () => {
  const shop = await startShop();
  await shop.send("c", row(1, { d: 0 }), { types: { d: "Date" } });
  await shop.send("c", row(2, { d: "infinity" }));
  await shop.client.run(CREATE);
  const error = await shop.untilError("such as STRING");
  await untilLines(shop.client.accepting(), "SELECT * FROM t", ["1 10 0"]);
  await shop.follow(error.replace("D DATE", "D STRING"));
  await shop.untilExact(["1 10 1970-01-01", "2 20 infinity"]);
});

test("XD8 a truncate of one of the topic's tables leaves the rows of the other", async () => {
  const shop = await startShop();
  const [east, west] = [{ source: { table: "east" } }, { source: { table: "west" } }];
  await shop.snapshot([row(1), row(2)], east);
  await shop.snapshot([row(3)], west);
  await shop.client.run(CREATE);
  await shop.untilExact(["1 10", "2 20", "3 30"]);
  await shop.send("t", null, east);
  await shop.untilExact(["3 30"]);
  await shop.send("c", row(3), east);
  await shop.untilError("a row with the same key");
});

test("XD2 a key with microseconds is a STRING", async () => {
  const shop = await startShop();
  const types = { id: "MicroTimestamp", at: "MicroTimestamp" };
  for (const id of [1_700_000_000_000_001, 1_700_000_000_000_000]) await shop.send("c", { id, at: id }, { types });
  await shop.client.run(CREATE);
  await shop.untilExact(["2023-11-14T22:13:20.000 1700000000000", "2023-11-14T22:13:20.000001 1700000000000"]);
});

test("XD11 events without a key are an error until a snapshot with keys", async () => {
  const shop = await startShop();
  await shop.send("c", row(1));
  await shop.client.run(CREATE);
  await shop.send("c", row(2), { hasKey: false });
  expect(await shop.untilError("its primary key again")).not.toContain("COALESCE");
  await shop.snapshot([row(1), row(2)]);
  await shop.untilExact(["1 10", "2 20"]);
});

test("XD22 after the primary key has changed, the errors lead to an exact table", async () => {
  const shop = await startShop();
  const { client } = shop;
  const newKey = { keyFields: ["id", "n"] };
  await shop.snapshot([row(1), row(2)]);
  await client.run(CREATE);
  await shop.untilExact(["1 10", "2 20"]);
  await shop.send("c", row(1, { n: 11 }), newKey);
  const outdated = await shop.untilError("whose key is not (ID)");
  expect(outdated).not.toContain("unreadable");
  await shop.follow(outdated);
  await client.run(CREATE);
  const incomplete = await shop.untilError("whose key is not (ID, N)");
  expect(incomplete).toContain(NEW_SNAPSHOT);
  expect(incomplete).not.toContain("DROP");
  await shop.snapshot([row(1), row(1, { n: 11 }), row(2)], newKey);
  await shop.untilExact(["1 10", "1 11", "2 20"]);
  await client.run("REBUILD t");
  await untilRebuilt(client);
  await shop.untilExact(["1 10", "1 11", "2 20"]);
});

test("XD19 a rebuild that could lose a large value is rejected until a new snapshot", async () => {
  const shop = await startShop();
  const { client, admin } = shop;
  await shop.snapshot([row(1, { note: "long" })]);
  await client.run(CREATE);
  await shop.untilExact(["1 10 long"]);
  await admin.createPartitions(TOPIC, 2);
  await admin.reloadMetadata([TOPIC]);
  await shop.send("u", row(1, { n: 11, note: "__debezium_unavailable_value" }), { partition: 1 });
  await shop.untilExact(["1 11 long"]);
  await shop.untilCommitted("cdc:split_ms");
  expect(await client.failure("REBUILD t")).toMatch(/more partitions.*take a new snapshot/);
  await shop.snapshot([row(1, { n: 12, note: "long" })], { partition: 1 });
  await until(() => client.run("REBUILD t"));
  await untilRebuilt(client);
  await shop.untilExact(["1 12 long"]);
});

test("XD21 after the table's own topic has got partitions, a new join has all its rows", async () => {
  const shop = await startShop();
  const { client, admin } = shop;
  const ids = [1, 2, 3, 4, 5, 6];
  await shop.snapshot(ids.map((id) => row(id)));
  await client.run(`${CREATE} ${CREATE.replace("TABLE t", "TABLE u")}`);
  for (const table of ["T", "U"]) {
    await shop.untilExact(
      ids.map((id) => `${id} ${10 * id}`),
      table,
    );
    await admin.createPartitions(table, 3);
  }
  await admin.reloadMetadata(["T", "U"]);
  await client.run("CREATE TABLE j AS SELECT t.id AS id, u.n AS n FROM t LEFT JOIN u ON t.id = u.id");
  await shop.untilExact(
    ids.map((id) => `${id} ${10 * id}`),
    "j",
  );
});
