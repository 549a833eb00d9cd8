/** `sql.semantics` on a running service (XE40), and the notices that every query has (XE41). */
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { SqlTestDriver } from "../src/testing/index.ts";
import { type Client, startService, until } from "./service-harness.ts";

const STANDARD = "SET 'sql.semantics' = 'standard';";
const EARLIEST = "SET 'auto.offset.reset' = 'earliest'; SET 'processing.guarantee' = 'at_least_once';";
const on = (topic: string) => `WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);`;

let broker: OneBroker;
beforeAll(async () => {
  broker = await startBroker({ "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" });
});
afterAll(() => broker.stop());

const expectRows = (client: Client, sql: string, rows: unknown[][]) =>
  until(async () => expect(await client.rows(sql)).toEqual(rows));

test("XE40 a query keeps its meaning after a restart and a replacement", { timeout: 60_000 }, async () => {
  const first = startService(broker.engine, "kept");
  const select = "SELECT CAST(paid AS BOOLEAN) AS is_paid FROM bills";
  await first.client.run(`${EARLIEST} CREATE STREAM bills (paid STRING) ${on("bills")}
    CREATE STREAM plain AS ${select}; ${STANDARD} CREATE STREAM exact AS ${select}; INSERT INTO bills VALUES ('yes');`);
  await expectRows(first.client, "SELECT * FROM plain", [[false]]);
  await expectRows(first.client, "SELECT * FROM exact", [[true]]);
  const noticesOf = async (client: Client) =>
    (await client.queries()).map(({ notices }) => notices.some(({ reason }) => reason === "nonstandard"));
  await until(async () => expect(await noticesOf(first.client)).toEqual([true, false]));
  expect(await first.client.failure(`CREATE OR REPLACE STREAM plain AS ${select}`)).toContain("change to standard");
  await first.service.close();

  const { client } = startService(broker.engine, "kept");
  await until(async () => expect(await noticesOf(client)).toEqual([true, false]));
  await client.run(`CREATE OR REPLACE STREAM exact AS ${select} WHERE paid <> ''; INSERT INTO bills VALUES ('y');`);
  await expectRows(client, "SELECT * FROM exact", [[true], [true]]);
  await client.run(`ALTER SYSTEM 'sql.semantics' = 'standard';
    CREATE OR REPLACE STREAM plain AS ${select} WHERE paid <> ''; INSERT INTO bills VALUES ('t');`);
  await expectRows(client, "SELECT * FROM plain", [[false], [false], [false]]);
});

test("XE40 a rebuild changes the meaning only if its session does", { timeout: 60_000 }, async () => {
  const { client } = startService(broker.engine, "rebuilt");
  const rebuild = async (settings: string, rows: unknown[][]) => {
    await client.run(settings);
    // An earlier rebuild may still be ending.
    await until(() => client.run("REBUILD counts"));
    await expectRows(client, "SELECT * FROM counts", rows);
  };
  await client.run(`SET 'auto.offset.reset' = 'earliest'; CREATE STREAM answers (t STRING) ${on("answers")}
    CREATE TABLE counts WITH (KEY_FORMAT = 'JSON')
      AS SELECT CAST(t AS BOOLEAN) AS b, COUNT(*) AS n FROM answers GROUP BY CAST(t AS BOOLEAN);
    INSERT INTO answers VALUES ('yes'); ALTER SYSTEM 'sql.semantics' = 'standard';`);
  await rebuild("INSERT INTO answers VALUES ('no');", [[false, 2]]);
  await rebuild(STANDARD, [
    [false, 1],
    [true, 1],
  ]);
});

test("XE40 the setting is rejected for persistent queries while a 0.5.0 server is connected", async () => {
  const { client } = startService(broker.engine, "gated");
  await client.run(
    `${EARLIEST} ${STANDARD} CREATE STREAM gated (t STRING) ${on("gated")} INSERT INTO gated VALUES ('y');`,
  );
  const select = "SELECT CAST(t AS BOOLEAN) AS b FROM gated";
  const statements = [`CREATE STREAM waiting AS ${select}`, "ALTER SYSTEM 'sql.semantics' = 'standard'"];
  const disconnect = await broker.connectAs("vitrine-sql", "0.5.0");
  for (const sql of statements)
    expect(await client.failure(sql)).toContain("a sql process runs 0.5.0; finish the upgrade");
  expect(await client.rowsAndNotices(`${select} EMIT CHANGES LIMIT 1`)).toEqual([[true]]);
  disconnect();
  for (const sql of statements) expect(await client.failure(sql)).toBe("no error");
});

test("XE40 a standard SUM over a joined table is NULL again when its last value leaves", () => {
  const script = `CREATE TABLE t (k STRING PRIMARY KEY, g STRING, n INT) ${on("t")}
    CREATE TABLE u (k STRING PRIMARY KEY, label STRING) ${on("u")}
    CREATE TABLE sums AS SELECT UCASE(label) AS l, SUM(n) AS total, AVG(n) AS mean
      FROM t JOIN u ON LCASE(t.g) = u.k GROUP BY UCASE(label);
    INSERT INTO u VALUES ('g', 'x'); INSERT INTO t VALUES ('a', 'G', NULL), ('b', 'G', 5);`;
  const driver = new SqlTestDriver(script, { isStandard: true });
  expect(driver.read("SUMS").at(-1)!.value).toEqual([5, 5]);
  driver.restart();
  driver.write("T", { key: ["b"] });
  expect(driver.read("SUMS").at(-1)!.value).toEqual([null, null]);
});

test("XE41 doubtful casts and divisions have a notice, and ordinary queries have none", async () => {
  const { client } = startService(broker.engine, "doubts");
  await new Admin(broker.engine).ensureTopic({ name: "sales", partitions: 1, replicationFactor: 1, configs: {} });
  const value = JSON.stringify({ n: 7, box: { sizes: [7] }, price: 1.5, on: "on", off: "off", code: "DE-1" });
  await new Producer(broker.engine).produceAll([{ topic: "sales", value }]);
  await client.run(`${EARLIEST} CREATE STREAM declared (n BIGINT) ${on("sales")}`);
  const cases: [string, RegExp][] = [
    ["n / 2 FROM sales", /undeclared topic has only integers/],
    ["100 / (box->sizes[1] + 1) FROM sales", /undeclared topic has only integers/],
    ["CAST(`ON` AS BOOLEAN) FROM sales", /made FALSE of text/],
    ["CAST(ARRAY[`ON`] AS ARRAY<BOOLEAN>) FROM sales", /made FALSE of text/],
    ["n / 2 FROM declared", /^$/],
    ["n / 7, TRUNC(n / 2), CAST(n AS DOUBLE) / 2, CAST(n AS INT) / 2, n / price, LEN(code) / 3 FROM sales", /^$/],
    ["CAST(off AS BOOLEAN), SUBSTRING(code, 1, 2) FROM sales", /^$/],
    ["UCASE(code), REPLACE(code, '-', ''), REGEXP_REPLACE(code, '\\d', '#'), LPAD(code, 6, '0') FROM sales", /^$/],
  ];
  for (const [sql, notice] of cases)
    for (const ending of ["", "EMIT CHANGES LIMIT 1"]) {
      const events = await client.rowsAndNotices(`SELECT ${sql} ${ending}`);
      expect.soft(events.filter((event) => typeof event === "string").join(), `${sql} ${ending}`).toMatch(notice);
    }
});
