/** A result says so when it no longer follows its sources, or lacks a column. An exact one says nothing. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import type { Notice } from "../src/queries/query-result.ts";
import { MissingColumns } from "../src/topology/missing-columns.ts";
import { ANYONE, type Client, startService, until } from "./service-harness.ts";

skipWaits();

vi.setConfig({ testTimeout: 60_000 });

let cluster: OneBroker;
beforeAll(async () => {
  cluster = await startBroker({ "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" });
});
afterAll(() => cluster.stop());

const EARLIEST = "SET 'auto.offset.reset' = 'earliest';";
const on = (topic: string, format = "JSON") => `WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='${format}', PARTITIONS=2);`;
const rows = (count: number, row: (at: number) => string) => Array.from({ length: count }, (_, at) => row(at)).join();

async function marksOf(client: Client, table: string) {
  const result = await client.accepting().query(`SELECT * FROM ${table}`);
  result.close();
  return { stale: result.stale, upstream: result.upstream };
}

async function noticesOf(client: Client, sql: string): Promise<Notice[]> {
  const events = await Array.fromAsync((await client.query(sql)).events);
  return events.flatMap((event) => (event.type === "notice" ? event.notice : []));
}

/** Collects the events of a subscription other than its columns and rows. */
async function subscribe({ service }: ReturnType<typeof startService>, table: string, whenFinished = onTestFinished) {
  const closing = new AbortController();
  whenFinished(() => closing.abort());
  const session = { caller: ANYONE, properties: new Map(), variables: new Map(), signal: closing.signal };
  const { events } = await service.subscribe(table, null, session);
  const seen: string[] = [];
  void (async () => {
    for await (const { event, data } of events)
      if (event !== "rows" && event !== "columns") seen.push(`${event} ${data}`);
  })().catch(() => undefined);
  return seen;
}

// This test and the next mostly wait for the periodic checks of a server. They share no topic.
test.concurrent("XC40 a table after a failed query is stale for every reader, until the query runs again", async (context) => {
  const server = startService(cluster.engine, "failing", { permissionCheckIntervalMs: 50 }, context.onTestFinished);
  const { client } = server;
  await client.run(`${EARLIEST} CREATE STREAM sales (shop STRING KEY, n INT) ${on("sales")}
    CREATE STREAM returns (shop STRING KEY, n INT) ${on("returns")}
    CREATE STREAM large AS SELECT * FROM sales WHERE n > 1;
    CREATE TABLE by_shop AS SELECT shop, SUM(n) AS total FROM large GROUP BY shop;
    CREATE TABLE returned AS SELECT shop, SUM(n) AS total FROM returns GROUP BY shop;
    INSERT INTO sales VALUES ('north', 5);`);
  await until(async () => expect(await client.rows("SELECT total FROM by_shop")).toEqual([[5]]));
  const early = await subscribe(server, "by_shop", context.onTestFinished);
  const push = (await client.query("SELECT * FROM by_shop WHERE total < 0 EMIT CHANGES")).events[
    Symbol.asyncIterator
  ]();
  context.onTestFinished(() => void push.return?.());
  await until(() => expect(early).toEqual(["caught-up {}"]));
  expect((await marksOf(client, "by_shop")).stale).toBeUndefined();

  const beforeMs = Date.now();
  const admin = new Admin(cluster.engine);
  await admin.deleteTopic("sales");
  const cause = /stale since 20.*Query CSAS_LARGE_\d+ has failed: .*sales/;
  await until(async () => expect((await marksOf(client, "by_shop")).stale?.notice.message).toMatch(cause));
  const { sinceMs } = (await marksOf(client, "by_shop")).stale!;
  expect(sinceMs).toBeGreaterThanOrEqual(beforeMs);
  expect((await marksOf(client, "returned")).stale).toBeUndefined();
  const late = await subscribe(server, "by_shop", context.onTestFinished);
  const since = (event: string) => expect.stringMatching(`^${event} .*"since":${sinceMs}`) as string;
  await until(() => expect(early.slice(0, 2)).toEqual(["caught-up {}", since("stale")]));
  await until(() => expect(late.slice(0, 2)).toEqual([since("caught-up"), since("stale")]));
  await until(async () => expect((await push.next()).value?.notice?.message).toMatch(cause));

  await admin.ensureTopic({ name: "sales", partitions: 2, replicationFactor: 1, configs: {} });
  await until(async () => expect((await marksOf(client, "by_shop")).stale).toBeUndefined());
  for (const seen of [early, late]) await until(() => expect(seen.at(-1)).toBe("caught-up {}"));
});

test.concurrent("XD16 a table over change events follows the state and the problems of its own connector", async (context) => {
  const server = startService(cluster.engine, "connectors", {}, context.onTestFinished);
  const { client } = server;
  const status = (key: string, state: string, progress = {}) =>
    cluster.write("connect-status", [{ key, value: { state, worker_id: "w:1", "vitrine.progress": progress } }]);
  const uses = (connector: string, table: string) =>
    cluster.write("connect-status", [{ key: `status-topic-shop.public.${table}:connector-${connector}`, value: {} }]);
  for (const table of ["orders", "items"]) {
    const source = { schema: "public", table };
    await cluster.write(`shop.public.${table}`, [
      { key: '{"id":1}', value: { op: "c", after: { id: 1, n: 2 }, source } },
    ]);
    await client.run(`CREATE TABLE ${table} (id INT PRIMARY KEY, n INT)
      WITH (KAFKA_TOPIC = 'shop.public.${table}', ENVELOPE = 'DEBEZIUM')`);
    await uses("shop", table);
  }
  await client.run(`${EARLIEST} CREATE TABLE by_n AS SELECT n, COUNT(*) AS c FROM orders GROUP BY n`);
  const expectDoubts = (expected: readonly boolean[]) =>
    until(async () => {
      const marks = await Promise.all(["by_n", "items"].map((table) => marksOf(client, table)));
      expect(marks.map(({ stale }) => stale?.notice.message.includes("lists a problem") === true)).toEqual(expected);
    });

  await status("status-task-shop-0", "RUNNING", { problems: ["copies of public.orders may have wrong rows"] });
  await expectDoubts([true, false]);
  await status("status-task-shop-0", "RUNNING", { problems: ["copies of all captured tables may have wrong rows"] });
  await expectDoubts([true, true]);
  await status("status-task-shop-0", "RUNNING", { problems: ["the table public.logs is not captured"] });
  await expectDoubts([false, false]);

  // A running sink on the same topic must not hide that the source has failed.
  await uses("archive", "orders");
  await status("status-task-archive-0", "RUNNING");
  await new Admin(cluster.engine).alterOffsets("connect-archive", [
    { topic: "shop.public.orders", partition: 0, offset: 0, leaderEpoch: -1, metadata: "" },
  ]);
  const seen = await subscribe(server, "by_n", context.onTestFinished);
  const beforeMs = Date.now();
  await status("status-task-shop-0", "FAILED");
  await until(() => expect(seen.at(-1)).toMatch(/^stale .*Connector shop, which sends the changes, has failed/));
  const { sinceMs } = (await marksOf(client, "by_n")).stale!;
  expect(sinceMs).toBeGreaterThanOrEqual(beforeMs);

  await uses("successor", "orders");
  await status("status-task-successor-0", "RUNNING");
  await status("status-task-shop-0", "FAILED", { read: 1 });
  await until(() => expect(seen.at(-1)).toBe("caught-up {}"));
  expect((await marksOf(client, "items")).stale?.sinceMs).toBe(sinceMs);

  // A worker that shuts down leaves this state, until one has started the task again.
  await status("status-task-successor-0", "UNASSIGNED");
  await until(() => expect(seen.at(-1)).toMatch(/^stale .*successor, which sends the changes, waits for a Connect/));
});

test("XC40 every server knows since when a query is paused or terminated", async () => {
  const { client } = startService(cluster.engine, "paused");
  await client.run(`CREATE STREAM clicks (page STRING KEY, n INT) ${on("clicks")}
    CREATE TABLE by_page AS SELECT page, COUNT(*) AS n FROM clicks GROUP BY page;`);
  const { id } = (await client.queries())[0]!;
  const beforeMs = Date.now();
  await client.run(`PAUSE ${id}`);
  const { stale } = await marksOf(client, "by_page");
  expect(stale!.sinceMs).toBeGreaterThanOrEqual(beforeMs);
  const other = startService(cluster.engine, "paused");
  expect((await marksOf(other.client, "by_page")).stale).toEqual(stale);
  await client.run(/run (RESUME \w+)/.exec(stale!.notice.message)![1]!);
  expect((await marksOf(client, "by_page")).stale).toBeUndefined();

  await client.run(`TERMINATE ${id}`);
  expect((await marksOf(client, "by_page")).stale?.notice.message).toContain("that wrote BY_PAGE was terminated");
  expect((await marksOf(client, "clicks")).stale).toBeUndefined();
  const seen = await subscribe(other, "by_page");
  await until(() => expect(seen).toEqual(["caught-up {}", expect.stringMatching(/^notice .*terminated/)]));
});

test.each(["JSON", "AVRO"])("XT40 a renamed %s field is reported, also after a restart", async (format) => {
  const options = { registry: { url: "mock://renamed" } };
  const first = startService(cluster.engine, `renamed${format}`, options);
  const topic = `paid-${format}`;
  await first.client.run(`${EARLIEST} CREATE STREAM paid (k STRING KEY, amount INT, note STRING) ${on(topic, format)}
    CREATE TABLE sum_${format} AS SELECT k, SUM(amount) AS total, COUNT(note) AS notes, COUNT(*) AS n FROM paid GROUP BY k;
    INSERT INTO paid VALUES ${rows(20, (at) => `('${at % 4}', 1, ${at < 10 ? "'a'" : "NULL"})`)};`);
  const counted = (client: Client, count: number) =>
    until(async () => expect(await client.rows(`SELECT SUM(n) FROM sum_${format}`)).toEqual([[count]]));
  await counted(first.client, 20);
  expect((await marksOf(first.client, `sum_${format}`)).upstream).toBeUndefined();
  await first.service.close();

  const second = startService(cluster.engine, `renamed${format}`, options);
  const { client } = second;
  await client.run(`CREATE STREAM renamed (k STRING KEY, cents INT, note STRING) ${on(topic, format)}
    INSERT INTO renamed VALUES ${rows(8, (at) => `('${at % 4}', 1, 'b')`)};`);
  await counted(client, 28);
  const message = expect.stringContaining(`column AMOUNT is missing from the last 8 records of ${topic}, although`);
  const expected = { summary: "missing_column=8", notice: { message } };
  await until(async () => expect((await marksOf(client, `sum_${format}`)).upstream).toMatchObject(expected));
  const seen = await subscribe(second, `sum_${format}`);
  await until(() => expect(seen).toEqual(["caught-up {}", expect.stringMatching(/^notice .*AMOUNT is missing/)]));
  expect(await noticesOf(client, "SELECT SUM(amount) FROM paid")).toEqual([
    { reason: "missing_column", message, count: 8 },
  ]);
  expect(await noticesOf(client, "SELECT COUNT(note) FROM paid")).toEqual([]);
});

test("XT40 optional fields are almost never reported, and a removed one is", () => {
  const random = seededRandom(1);
  const columns = ["SOMETIMES", "ALWAYS"].map((name) => ({ name, role: "value", type: { kind: "INTEGER" } }));
  const outcomes = Array.from({ length: 200 }, (_, round) => {
    const missing = new MissingColumns(false);
    const observe = missing.observerOf({ topic: "t", columns } as never);
    const percent = 10 + (round % 9) * 10;
    const write = (count: number, removed: readonly number[]) => {
      for (let at = 0; at < count; at++)
        observe(randomBelow(random, 3), [...(randomBelow(random, 100) < percent ? [] : [0]), ...removed]);
      return missing.notices().map(({ message, count: records }) => `${/column (\w+)/.exec(message)![1]} ${records}`);
    };
    return [write(500, []), write(7, [1]), write(60, [])].join("|");
  });
  expect(new Set(outcomes)).toEqual(new Set(["|ALWAYS 7|"]));
});

test("XC41 NULL keys make a result doubtful only while it lacks a row", async () => {
  const { client } = startService(cluster.engine, "nulls");
  // Only an older plan skips the rows of a NULL group.
  const disconnect = await cluster.connectAs("vitrine-sql", "0.6.0");
  await client.run(`${EARLIEST} CREATE TABLE shops (id INT PRIMARY KEY, region STRING) ${on("shops")}
    CREATE TABLE bills (id INT PRIMARY KEY, shop INT) ${on("bills")}
    CREATE TABLE joined AS SELECT b.id AS id, region FROM bills b JOIN shops s ON b.shop = s.id;
    CREATE TABLE regions AS SELECT region, COUNT(*) AS n FROM joined GROUP BY region;
    INSERT INTO shops VALUES (1, 'north'), (2, NULL);
    INSERT INTO bills VALUES (1, NULL), (2, NULL), (3, 1), (4, 2);`);
  disconnect();
  const summary = async () => (await marksOf(client, "regions")).upstream?.summary;
  await until(async () => expect(await summary()).toBe("null_key=1"));
  await client.run("INSERT INTO shops VALUES (2, 'north')");
  await until(async () => expect(await client.rows("SELECT * FROM regions")).toEqual([["north", 2]]));
  await until(async () => expect(await summary()).toBeUndefined());
  expect((await client.queries()).map(({ notices }) => notices[0]?.count)).toEqual([2, 1]);
});
