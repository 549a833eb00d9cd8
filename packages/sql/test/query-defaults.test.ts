/** What new queries compute without any setting, on a real broker. */
import { readFileSync } from "node:fs";
import { randomBelow, seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { skipWaits } from "../../connect/test/skipped-waits.ts";
import type { Command } from "../src/catalog/command.ts";
import { sendResult } from "../src/rest/result-encoding.ts";
import { ndjsonEncoding, sseEncoding } from "../src/rest/sql-encodings.ts";
import { Properties, streamsSettingsOf } from "../src/server/properties.ts";
import { propertiesOf } from "../src/server/query-defaults.ts";
import { untilRebuilt } from "./rebuild-harness.ts";
import { type Client, startService, until } from "./service-harness.ts";

skipWaits();

vi.setConfig({ testTimeout: 60_000 });

let cluster: OneBroker;

beforeAll(async () => {
  cluster = await startBroker({ "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" });
});
afterAll(() => cluster.stop());

const EARLIEST = "SET 'auto.offset.reset' = 'earliest';";
const stream = (name: string, partitions = 1) =>
  `CREATE STREAM ${name} (k STRING KEY, v INT)
  WITH (KAFKA_TOPIC='${name}', VALUE_FORMAT='JSON', PARTITIONS=${partitions});`;
const count = (name: string, from: string) =>
  `CREATE OR REPLACE TABLE ${name} AS SELECT k, COUNT(*) AS n FROM ${from} GROUP BY k;`;
const insert = (name: string, rows: readonly (readonly [timeMs: number, key: string, value: number])[]) =>
  `INSERT INTO ${name} (ROWTIME, k, v) VALUES ${rows.map(([timeMs, k, v]) => `(${timeMs}, '${k}', ${v})`).join()};`;

function expectGuarantees(client: Client, ...expected: string[]): Promise<void> {
  return until(async () => {
    const queries = (await client.queries()).toSorted((a, b) => a.sink!.name.localeCompare(b.sink!.name));
    expect(queries.map(({ metrics }) => metrics?.processingGuarantee)).toEqual(expected);
  });
}

test("XC22 XC23 a query is exactly-once unless that is set, and keeps its guarantee", async () => {
  const { client } = startService(cluster.engine, "exact");
  expect((await client.run(stream("e") + count("e1", "e"))).warnings).toEqual([]);
  const chained = await client.run(`CREATE STREAM e2 AS SELECT * FROM e; ${count("e3", "e2")}`);
  expect(chained.warnings).toEqual([]);
  await expectGuarantees(client, "exactly_once_v2", "exactly_once_v2", "exactly_once_v2");
  await client.run(`DROP TABLE e3; SET 'processing.guarantee' = 'at_least_once'; ${count("e4", "e")}
    UNSET 'processing.guarantee'; ${count("e4", "e")} ${count("e1", "e")}
    ALTER SYSTEM 'commit.interval.ms' = '60000';`);
  await expectGuarantees(client, "exactly_once_v2", "exactly_once_v2", "at_least_once");
  await client.run("ALTER SYSTEM 'processing.guarantee' = 'at_least_once'");
  await expectGuarantees(client, "at_least_once", "at_least_once", "at_least_once");
});

test.each(["transaction.timeout.ms", "commit.interval.ms"])(
  "XC23 a query is rejected if its %s allows no transaction, unless it may repeat records",
  async (setting) => {
    const name = setting.split(".")[0]!.concat("s");
    const { client } = startService(cluster.engine, name);
    const create = `CREATE STREAM ${name}_copy AS SELECT * FROM ${name};`;
    const failure = await client.failure(`SET '${setting}' = '9000000'; ${stream(name)} ${create}`);
    expect(failure).toMatch(/did not start one \(INVALID_TRANSACTION_TIMEOUT\); lower /);
    expect([await client.queries(), cluster.engine.topic(`${name}_copy`.toUpperCase())]).toEqual([[], undefined]);
    await client.run(`${/SET .*/.exec(failure)![0]}; ${create}`);
    await expectGuarantees(client, "at_least_once");
  },
);

test("XC22 a query of an earlier release keeps that release's defaults", () => {
  const lines = readFileSync(new URL("commands-v1.ndjson", import.meta.url), "utf8")
    .trim()
    .split("\n");
  const changes = lines.map((line) => (JSON.parse(line) as Command).change);
  const { query } = changes.find((change) => change.kind === "query")!;
  expect(streamsSettingsOf(propertiesOf(query, new Properties()))).toMatchObject({
    processingGuarantee: "at_least_once",
    maxTimestampAheadMs: 3_600_000,
  });
});

test("XC22 the manual's statement makes a query of an earlier release exactly-once, with its state", async () => {
  const read = (path: string) => readFileSync(new URL(path, import.meta.url), "utf8").trim();
  const click = (v: number) => cluster.write("v1_clicks", [{ key: "u", value: { v } }]);
  await cluster.write("v1_users", [{ key: "u", value: { region: "north" } }]);
  await click(2);
  const spec = { partitions: 1, replicationFactor: 1, configs: { "retention.ms": "-1" } };
  for (const name of ["V1_SUMS", "_vitrine-sql-v1-commands"])
    await new Admin(cluster.engine).createTopic({ name, ...spec });
  const commands = read("commands-v1.ndjson")
    .split("\n")
    .map((value) => ({ value }));
  await cluster.write("_vitrine-sql-v1-commands", commands);
  const { client } = startService(cluster.engine, "v1");
  const expectSum = (total: number, processingGuarantee: string) =>
    until(async () => {
      expect(await client.rows("SELECT total FROM v1_sums")).toEqual([[total]]);
      expect(await client.queries()).toMatchObject([{ metrics: { processingGuarantee } }]);
    });
  await expectSum(2, "at_least_once");
  await client.run(/`(ALTER SYSTEM 'processing.*?)`/.exec(read("../../../apps/docs/operate/upgrades.md"))![1]!);
  await expectSum(2, "exactly_once_v2");
  await click(3);
  await expectSum(5, "exactly_once_v2");
});

test("XV2 a record from a fast clock neither closes nor expires the windows of the present", async () => {
  const { client } = startService(cluster.engine, "fast");
  const nowMs = Date.now();
  const rows = [nowMs, nowMs + 1_800_000, nowMs].map((timeMs) => [timeMs, "a", 1] as const);
  await client.run(`${EARLIEST} ${stream("f")} ${insert("f", rows)} CREATE TABLE f1 AS SELECT k, COUNT(*) AS n FROM f
    WINDOW TUMBLING (SIZE 1 MINUTE, RETENTION 10 MINUTES, GRACE PERIOD 0 SECONDS) GROUP BY k`);
  await until(async () => expect(await client.rows("SELECT n FROM f1 ORDER BY WINDOWSTART")).toEqual([[2], [1]]));
});

test.each([
  [1, 1],
  [3, 3],
  [2, 3],
])("XT21 history joins a newer table alike in every kind of query, with %d and %d partitions", async (left, right) => {
  const id = `j${left}${right}`;
  const { client } = startService(cluster.engine, id);
  const random = seededRandom(left);
  const startMs = Date.now() - 60_000;
  const events = Array.from({ length: 60 }, (_, at) => [startMs + at, `k${randomBelow(random, 5)}`, at] as const);
  const prices = [20, 40].flatMap((at) => [0, 1, 2, 3].map((key) => [startMs + at, `k${key}`, at] as const));
  const table = stream(`${id}t`, right).replace("STREAM", "TABLE").replace("KEY", "PRIMARY KEY");
  const select = `SELECT s.k, s.v AS n, t.v AS price FROM ${id}s s JOIN ${id}t t ON s.k = t.k`;
  await client.run(`${EARLIEST} ${stream(`${id}s`, left)} ${table} ${insert(`${id}s`, events)}
    ${insert(`${id}t`, prices)} CREATE STREAM ${id} AS ${select}`);
  const expected = events.filter(([, k]) => k !== "k4").map(([, k, at]) => [k, at, at >= 20 && at < 40 ? 20 : 40]);
  expect(await client.rows(`${select} ORDER BY n`)).toEqual(expected);
  const pushed = await client.rows(`${select} EMIT CHANGES LIMIT ${expected.length}`);
  expect(pushed.toSorted((a, b) => Number(a[1]) - Number(b[1]))).toEqual(expected);
  await until(async () => expect(await client.rows(`SELECT * FROM ${id} ORDER BY n`)).toEqual(expected));
  const notices = [{ reason: "no_join_match" }];
  await until(async () => expect(await client.queries()).toMatchObject([{ notices }]));
});

test("an old record gets a row's last correction or deletion, however far into the table that is (XT21)", async () => {
  const { client } = startService(cluster.engine, "corrected");
  const keys = ["corrected", "deleted", "reloaded"];
  await client.run(`${EARLIEST} ${stream("cs")} ${stream("ct").replace("STREAM", "TABLE").replace("KEY", "PRIMARY KEY")}
    ${insert(
      "ct",
      keys.map((key) => [Date.now() - 30_000, key, 1]),
    )}
    ${insert(
      "cs",
      keys.map((key) => [Date.now() - 60_000, key, 0]),
    )}`);
  const padding = "x".repeat(900_000);
  for (let v = 2; v <= 10; v++) await cluster.write("ct", [{ key: "corrected", value: { v, padding } }]);
  await cluster.write("ct", [
    { key: "deleted", value: null },
    { key: "reloaded", value: { v: 1 } },
  ]);
  const select = "SELECT cs.k, ct.v FROM cs LEFT JOIN ct ON cs.k = ct.k";
  const expected = [10, null, 1].map((v, at) => [keys[at], v]);
  expect(await client.rowsAndNotices(select)).toEqual(expected);
  expect(await client.rows(`${select} EMIT CHANGES LIMIT 3`)).toEqual(expected);
  await client.run(`CREATE STREAM cj AS ${select}`);
  await until(async () => expect(await client.rows("SELECT * FROM cj")).toEqual(expected));
});

test.each([1, 2])("SM21 a late record gets its time's row or is a dead letter, with %d partitions", async (count) => {
  const id = `late${count}`;
  const { client } = startService(cluster.engine, id);
  const table = stream(`${id}t`).replace("STREAM", "TABLE").replace("KEY", "PRIMARY KEY");
  const nowMs = Date.now();
  const write = (name: string, ...hoursAgo: number[]) =>
    insert(
      id + name,
      hoursAgo.map((hours) => [nowMs - hours * 3_600_000, "a", hours]),
    );
  const select = `SELECT s.k, s.v AS n, t.v AS price FROM ${id}s s JOIN ${id}t t ON s.k = t.k`;
  const pricesAt = async (hours: number) =>
    (await client.accepting().rows(`SELECT price FROM ${id} WHERE n = ${hours}`)).flat();
  const errorCount = async () => (await client.queries())[0]!.notices.find(({ reason }) => reason === "error")?.count;
  await client.run(`${stream(`${id}s`, count)} ${table} ${write("t", 90, 60, 30, 12, 2)} ${write("s", 1)}
    ${insert(`${id}t`, [[nowMs - 80 * 3_600_000, "deleted", 80]])}`);
  const tombstone = { topic: `${id}t`, key: "deleted", value: null, timestampMs: nowMs - 50 * 3_600_000 };
  await new Producer(cluster.engine).produce(tombstone);
  await client.run(`CREATE STREAM ${id} AS ${select}`);
  // One record at a time, until the oldest versions have expired.
  let written = 0;
  while ((await errorCount()) === undefined) {
    await client.run(write("s", 70));
    written++;
    await until(async () => expect((await pricesAt(70)).length + ((await errorCount()) ?? 0)).toBe(written));
  }
  const deleted = insert(`${id}s`, [[nowMs - 70 * 3_600_000, "deleted", 71]]);
  await client.run(deleted + write("s", 100, 20, 5));
  await until(async () => expect(await errorCount()).toBe(2));
  await until(async () => expect(await Promise.all([100, 20, 5].map(pricesAt))).toEqual([[2], [30], [12]]));
  expect(await pricesAt(70)).toEqual(Array.from({ length: written - 1 }, () => 90));
  await client.run(`REBUILD ${id}`);
  await untilRebuilt(client);
  await until(async () => expect(await pricesAt(70)).toEqual(Array.from({ length: written }, () => 90)));
  await until(async () => expect(await pricesAt(71)).toEqual([80]));
});

test("XP35 the changes of HAVING COUNT(*) = 1 have each key's first record, and the statement warns", async () => {
  const { client } = startService(cluster.engine, "firsts");
  const nowMs = Date.now();
  const rows = ["a", "a", "b", "c", "b", "a"].map((key, at) => [nowMs, key, at] as const);
  const select = "SELECT k, EARLIEST_BY_OFFSET(v) AS v FROM d GROUP BY k HAVING COUNT(*) = 1 EMIT CHANGES";
  const { warnings } = await client.run(`${EARLIEST} ${stream("d")} ${insert("d", rows)} ${stream("firsts")}
    CREATE TABLE seen WITH (KAFKA_TOPIC = 'firsts') AS ${select}`);
  expect(warnings).toEqual([
    expect.stringContaining("removes a key from the table when it repeats"),
    expect.stringContaining("unlimited retention"),
  ]);
  const pushed = await client.rows(`${select} LIMIT 5`);
  expect(pushed.map(([, value]) => value)).toEqual([0, null, 2, 3, null]);
  await until(async () => expect((await client.rows("SELECT v FROM firsts")).flat()).toEqual([0, 2, 3]));
  await client.run(`${stream("daily").replace("k STRING KEY,", "")} CREATE TABLE seen_daily WITH (KAFKA_TOPIC = 'daily')
    AS ${select.replace("GROUP BY", "WINDOW TUMBLING (SIZE 1 DAY) GROUP BY")}`);
  await until(async () => expect((await client.rows("SELECT v FROM daily")).flat()).toEqual([0, 2, 3]));
});

test("XT22 a tombstone that was written today does not close the windows of older events", async () => {
  const { client } = startService(cluster.engine, "deleted");
  await cluster.write(
    "deleted",
    [{ t: 1 }, null, { t: 2 }, { t: 60_000 }].map((value) => ({ key: "a", value })),
  );
  const select =
    "SELECT k, COUNT(*) AS n FROM deleted WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL";
  await client.run(`${EARLIEST} CREATE STREAM deleted (k STRING KEY, t BIGINT)
    WITH (KAFKA_TOPIC = 'deleted', VALUE_FORMAT = 'JSON', TIMESTAMP = 't'); CREATE TABLE undeleted AS ${select}`);
  const counts = async () => (await client.rows("SELECT n FROM undeleted ORDER BY WINDOWSTART")).flat();
  await until(async () => expect(await counts()).toEqual([2]));
  await cluster.write(
    "deleted",
    [{ t: 60_001 }, { t: 120_000 }].map((value) => ({ key: "a", value })),
  );
  await until(async () => expect(await counts()).toEqual([2, 2]));
});

test("XC25 a SELECT reports what the queries before it have skipped", async () => {
  const { client } = startService(cluster.engine, "lossy");
  await client.run(`${EARLIEST} SET 'accept.incomplete.results' = 'true';
    ${stream("l")} INSERT INTO l VALUES ('a', 0), ('a', 1);
    CREATE TABLE l1 AS SELECT k, COUNT(CAST(IF(v = 0, k, '1') AS INT)) AS n FROM l GROUP BY k;
    CREATE TABLE l2 AS SELECT * FROM l1`);
  const response = async (sql: string, encodingOf: typeof ndjsonEncoding) => {
    const result = await client.query(sql);
    let text = "";
    const add = (more = "") => void (text += more);
    const sink = {
      send: (messages: readonly string[]) => Promise.resolve(add(messages.join(""))),
      mark: (header: string, reasons: string) => add(`${header}: ${reasons}\n`),
      end: add,
      breakOff: add,
    };
    await sendResult(result, encodingOf(result), sink, { signal: client.session.signal, onError: () => undefined });
    return text;
  };
  await until(async () =>
    expect(await response("SELECT n FROM l2", ndjsonEncoding)).toBe('vitrine-upstream: error=1\n{"N":1}\n'),
  );
  for (const sql of ["SELECT n FROM l2", "SELECT n FROM l2 WHERE n = 2"])
    expect((await response(sql, sseEncoding)).match(/CTAS_L1_1: The query continued after 1 error/g)).toHaveLength(1);
  expect(await response("SELECT v FROM l", sseEncoding)).not.toContain("upstream");
});

test("only results and the rows inserted among them name their dates and times in a header (XT31)", async () => {
  const { client } = startService(cluster.engine, "times");
  await client.run(`${EARLIEST}
    CREATE STREAM sales (sold TIMESTAMP, n INT) WITH (KAFKA_TOPIC='SALES', FORMAT='JSON', PARTITIONS=1);
    INSERT INTO sales VALUES ('2026-03-01T09:15:00', 1);
    CREATE STREAM refunds AS SELECT * FROM sales WHERE n < 0;
    INSERT INTO refunds VALUES ('2026-03-01T09:15:00', -1);
    CREATE TABLE daily AS SELECT CAST(sold AS DATE) AS d, COLLECT_LIST(CAST(sold AS TIME)) AS "a&b", SUM(n) AS n
    FROM sales GROUP BY CAST(sold AS DATE)`);
  for (const [topic, labels] of [
    ["SALES", null],
    ["REFUNDS", "SOLD=Timestamp"],
    ["DAILY", "=Date&a%26b=Time[]"],
  ]) {
    await client.run(`CREATE STREAM raw_${topic} (n INT, h BYTES HEADER('__vitrine.times'))
      WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON')`);
    const rows = await client.rows(`SELECT FROM_BYTES(h, 'utf8') FROM raw_${topic} EMIT CHANGES LIMIT 1`);
    expect(rows).toEqual([[labels && `${topic}?${labels}`]]);
  }
});
