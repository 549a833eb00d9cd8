/** Every new query has one meaning, and a stored one keeps its own until it is rebuilt (XE40). */
import { Admin, Producer } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { entityOf } from "../src/rest/entities.ts";
import { SqlTestDriver } from "../src/testing/index.ts";
import { linesOf, recordsOf, startCluster, untilLines, untilRebuilt } from "./rebuild-harness.ts";
import { type Client, startService, until } from "./service-harness.ts";

const EARLIEST = "SET 'auto.offset.reset' = 'earliest';";
const SLOW = { timeout: 60_000 };
const on = (topic: string, partitions = 1) =>
  `WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = 'JSON', PARTITIONS = ${partitions});`;

const errorsOf = async (client: Client) => (await client.queries()).flatMap(({ error }) => error ?? []);

/** Release 0.5.0 stored the same plan without `isStandard`. */
function asOf050(name: string, part: unknown): unknown {
  if (name === "plan") return { ...(part as object), version: 1 };
  return name === "isStandard" ? undefined : part;
}

test.each([
  ["0.5.0", ["a 0 0"], ["a 0 0", "b 0 0"]],
  ["0.6.0", ["a 1 null"], ["a 1 null", "b 0 null"]],
])("XE40 a query that %s has stored keeps its meaning until it is rebuilt", SLOW, async (release, first, second) => {
  const { cluster, engine, admin, client: author } = await startCluster();
  const select = "SELECT g, COUNT(*) FILTER (WHERE CAST(t AS BOOLEAN)) AS n, SUM(x) AS total FROM bills GROUP BY g";
  const disconnect = await cluster.connectAs("vitrine-sql", "0.6.0");
  const { warnings } = await author.run(`${EARLIEST} CREATE STREAM bills (g STRING, t STRING, x INT) ${on("bills")}
    CREATE TABLE totals AS ${select}`);
  expect(warnings.join()).toContain("run `REBUILD TOTALS;`");
  const commands = (await recordsOf(engine, "_vitrine-sql-rebuild-commands")).map(({ value }) => {
    const text = Buffer.from(value!).toString().replaceAll("_vitrine-sql-rebuild-", "_vitrine-sql-stored-");
    return { value: JSON.parse(text, release === "0.5.0" ? asOf050 : undefined) as object };
  });
  await author.run("TERMINATE ALL");
  disconnect();

  const name = "_vitrine-sql-stored-commands";
  await admin.createTopic({ name, partitions: 1, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  await cluster.write(name, commands);
  const { client } = startService(engine, "stored");
  await client.run("INSERT INTO bills VALUES ('a', 'yes', NULL), (NULL, 'yes', 1)");
  await untilLines(client, "SELECT * FROM totals", first);

  await client.run(`SET 'sql.semantics' = 'standard'; CREATE OR REPLACE TABLE totals AS ${select};
    INSERT INTO bills VALUES ('b', 'on', NULL)`);
  await untilLines(client, "SELECT * FROM totals", second);
  const listed = async (sql: string) => JSON.stringify(entityOf(await client.run(sql)));
  for (const sql of ["SHOW QUERIES", `EXPLAIN ${(await client.queries())[0]!.id}`])
    expect(await listed(sql)).toContain("REBUILD TOTALS;");

  await client.run("REBUILD totals");
  await untilRebuilt(client);
  expect(await linesOf(client, select)).toEqual(["a 1 null", "b 1 null", "null 1 1"]);
  await untilLines(client, "SELECT * FROM totals", await linesOf(client, select));
  expect(await listed("SHOW QUERIES")).not.toContain("REBUILD");
});

test("XE40 a SUM over a joined table is NULL again when its last value leaves", () => {
  const script = `CREATE TABLE t (k STRING PRIMARY KEY, g STRING, n INT) ${on("t")}
    CREATE TABLE u (k STRING PRIMARY KEY, label STRING) ${on("u")}
    CREATE TABLE sums AS SELECT UCASE(label) AS l, SUM(n) AS total, AVG(n) AS mean
      FROM t JOIN u ON LCASE(t.g) = u.k GROUP BY UCASE(label);
    INSERT INTO u VALUES ('g', 'x'); INSERT INTO t VALUES ('a', 'G', NULL), ('b', 'G', 5);`;
  const driver = new SqlTestDriver(script);
  expect(driver.read("SUMS").at(-1)!.value).toEqual([5, 5]);
  driver.restart();
  driver.write("T", { key: ["b"] });
  expect(driver.read("SUMS").at(-1)!.value).toEqual([null, null]);
});

test("XF22 a NULL group is a row in every key format, for later queries too, but joins nothing", SLOW, async () => {
  const { client, engine } = await startCluster();
  await client.run(`${EARLIEST} CREATE STREAM e (k STRING KEY, n INT) ${on("e", 3)}`);
  const keys = [null, null, null, "", "null", "a"];
  await new Producer(engine).produceAll(
    keys.map((key, at) => ({ topic: "e", key, ...(key === null && { partition: at }), value: `{"n":${at || null}}` })),
  );
  const formats = ["KAFKA", "JSON", "DELIMITED", "PROTOBUF_NOSR"];
  for (const format of formats)
    await client.run(
      `CREATE TABLE ${format}_k WITH (KEY_FORMAT = '${format}') AS SELECT k, COUNT(*) n FROM e GROUP BY k`,
    );
  await client.run(`CREATE TABLE odd AS SELECT n % 2 AS r, COUNT(*) AS c FROM e GROUP BY n % 2;
    CREATE TABLE doubled AS SELECT r, c * 2 AS c FROM odd;
    CREATE TABLE pairs AS SELECT a.k AS k, a.n AS n, b.n AS m FROM kafka_k a LEFT JOIN json_k b ON a.k = b.k`);
  for (const format of formats)
    await untilLines(client, `SELECT k IS NULL, k, n FROM ${format}_k`, [
      "false  1",
      "false a 1",
      "false null 1",
      "true null 3",
    ]);
  await untilLines(client, "SELECT * FROM doubled", ["0 4", "1 6", "null 2"]);
  await untilLines(client, "SELECT * FROM pairs", [" 1 1", "a 1 1", "null 1 1", "null 3 null"]);
  expect(await linesOf(client, "SELECT MAX(n) FROM (SELECT n FROM kafka_k WHERE k IS NULL)")).toEqual(["3"]);

  await client.run("REBUILD odd AS SELECT n % 2 AS r, COUNT(*) AS c FROM e WHERE n > 0 GROUP BY n % 2");
  await untilLines(client, "SELECT * FROM doubled", ["0 4", "1 6"]);
  expect(await errorsOf(client)).toEqual([]);
  await client.run("CREATE TABLE f AS SELECT ROWKEY, a.n, b.n FROM kafka_k a FULL JOIN json_k b ON a.k = b.k");
  await until(async () => expect(await errorsOf(client)).toEqual([expect.stringContaining("FULL JOIN")]));
});

test("XE24 COUNT(DISTINCT) is exact, also when sessions merge, and only COUNT_DISTINCT estimates", () => {
  const driver = new SqlTestDriver(`CREATE STREAM e (k STRING KEY, v INT) ${on("e")}
    CREATE TABLE t AS SELECT k, COUNT(DISTINCT v) AS exact, COUNT_DISTINCT(v) AS estimate
      FROM e WINDOW SESSION (1 SECOND, GRACE PERIOD 1 HOUR) GROUP BY k;`);
  for (let v = 0; v < 1_500; v++)
    driver.write("E", { key: ["a"], value: [v % 1_100], timestampMs: v < 700 ? 0 : 2_000 });
  driver.restart();
  driver.write("E", { key: ["a"], value: [null], timestampMs: 1_000 });
  const [exact, estimate] = driver.read("T").at(-1)!.value!;
  expect([exact, estimate === exact]).toEqual([1_100, false]);
});

test.each([
  ["SUM(n)", "9223372036854775807", "SUM has no result for a group"],
  ["COLLECT_LIST(LPAD('', n::INT, 'x'))", "600000", "does not fit a record"],
])("XE41 %s stops its query instead of becoming NULL, unless the plan is older", (call, value, message) => {
  const script = `CREATE STREAM e (k STRING KEY, n BIGINT) ${on("e")}
    CREATE TABLE t AS SELECT k, ${call} AS x FROM e GROUP BY k; INSERT INTO e VALUES ('a', ${value}), ('a', ${value});`;
  expect(() => new SqlTestDriver(script)).toThrow(message);
  expect(new SqlTestDriver(script, { semantics: { isStandard: true } }).read("T").at(-1)!.value).toEqual([null]);
});

test("XT42 a result has none of its input's headers, unless the plan is older", () => {
  const headersWith = (options: object) => {
    const driver = new SqlTestDriver(
      `CREATE STREAM e (k STRING KEY, n INT) ${on("e")}
      CREATE STREAM s AS SELECT * FROM e; CREATE TABLE t AS SELECT n, COUNT(*) FROM e GROUP BY n;`,
      options,
    );
    for (const value of [[1], null]) driver.write("E", { key: ["a"], value, headers: [{ key: "email", value: null }] });
    return ["S", "T"].flatMap((name) => driver.read(name).map(({ headers }) => headers.length));
  };
  expect([headersWith({}), headersWith({ semantics: {} })]).toEqual([
    [0, 0, 0],
    [1, 1, 1],
  ]);
});

test("XF23 a Protobuf result distinguishes NULL from 0 and the empty string", () => {
  const driver = new SqlTestDriver(`CREATE STREAM e (n INT, s STRING) ${on("e")}
    CREATE STREAM p WITH (VALUE_FORMAT = 'PROTOBUF_NOSR') AS SELECT n, s, STRUCT(b := n > 0) AS inner_row FROM e;
    INSERT INTO e VALUES (0, ''), (NULL, NULL);`);
  expect(driver.read("P").map(({ value }) => value)).toEqual([
    [0, "", [false]],
    [null, null, [null]],
  ]);
});

test("XE39 XQ8 a query over an undeclared topic does not depend on what its sample has", SLOW, async () => {
  const { client, engine } = await startCluster();
  await new Admin(engine).ensureTopic({ name: "sales", partitions: 1, replicationFactor: 1, configs: {} });
  const values = ['{"n":7,"m":0.5}', ...Array.from({ length: 200 }, () => '{"n":7,"m":1}')];
  await new Producer(engine).produceAll(values.map((value) => ({ topic: "sales", value })));
  await client.run(`${EARLIEST} CREATE STREAM declared (n BIGINT) ${on("sales")}`);
  for (const ending of ["LIMIT 1", "EMIT CHANGES LIMIT 1"]) {
    expect(await client.rowsAndNotices(`SELECT n / 2, TRUNC(n / 2) FROM sales ${ending}`)).toEqual([[3.5, 3]]);
    expect(await client.rowsAndNotices(`SELECT n / 2 FROM declared ${ending}`)).toEqual([[3]]);
  }
  expect(await client.rows("SELECT SUM(m) FROM sales")).toEqual([[200.5]]);
  expect(await client.failure("SELECT m FROM sales EMIT CHANGES LIMIT 200")).toMatch(/^badStatement: .* offset 0 /);
  await new Producer(engine).produceAll([{ topic: "sales", value: "{" }]);
  expect(await client.failure("SELECT SUM(n) FROM sales")).toMatch(/^badStatement: .* offset 201 .*CREATE STREAM/);
});

test("XE43 the fractions of an undeclared topic are computed as decimals", SLOW, async () => {
  const { client, engine } = await startCluster();
  await new Admin(engine).ensureTopic({ name: "sales", partitions: 1, replicationFactor: 1, configs: {} });
  const values = ['{"price":1.15,"fee":0.1,"amount":3.45}', '{"price":7.35,"fee":0.2,"amount":22.05}'];
  await new Producer(engine).produceAll(values.map((value) => ({ topic: "sales", value })));
  await client.run(`${EARLIEST} CREATE STREAM declared (price DOUBLE, fee DOUBLE) ${on("sales")}`);
  for (const ending of ["LIMIT 1", "EMIT CHANGES LIMIT 1"]) {
    const cents = "FLOOR(price * 100)";
    expect(await client.rows(`SELECT ${cents}, amount = 3 * price FROM sales ${ending}`)).toEqual([[115, true]]);
    expect(await client.rows(`SELECT ${cents} FROM declared ${ending}`)).toEqual([[114]]);
  }
  const totals = "SELECT SUM(fee), AVG(fee) FROM sales GROUP BY fee > 0 HAVING COUNT(*) = 2";
  for (const ending of ["", "EMIT CHANGES LIMIT 1"])
    expect(await client.rows(`${totals} ${ending}`)).toEqual([[0.3, 0.15]]);
  expect(await client.rows("SELECT SUM(f) - 0.1 FROM (SELECT fee AS f FROM sales) s")).toEqual([[0.2]]);
});

test("XE32 a pull query fails for a table's time in seconds, if it uses that column", SLOW, async () => {
  const { client, engine } = await startCluster();
  await client.run(`CREATE TABLE t (k STRING PRIMARY KEY, n INT, at TIMESTAMP) ${on("t")}`);
  await new Producer(engine).produceAll([{ topic: "t", key: "a", value: '{"n":1,"at":1767225600}' }]);
  await untilLines(client, "SELECT n FROM t", ["1"]);
  expect(await client.failure("SELECT * FROM t")).toContain("looks like seconds");
});

test.each([
  ["two streams", "b WITHIN 1 HOUR ON a.t = b.t", ["same"]],
  ["a table's key", "by_time b ON a.t = b.t", ["same"]],
  ["a table's other column", "by_id b ON a.id = b.id AND a.t = b.t", ["same", "spelled"]],
])("XQ12 pull and persistent queries join times in text alike, with %s", SLOW, async (_, joined, expected) => {
  const { client } = await startCluster();
  await client.run(`CREATE STREAM a (id STRING KEY, t STRING, label STRING) ${on("a")}
    CREATE STREAM b (t STRING) ${on("b")} INSERT INTO b VALUES ('2026-03-01T10:00:00Z');
    CREATE TABLE by_time (t STRING PRIMARY KEY, id STRING) ${on("by_time")}
    CREATE TABLE by_id (id STRING PRIMARY KEY, t STRING) ${on("by_id")}
    INSERT INTO by_time VALUES ('2026-03-01T10:00:00Z', 'x'); INSERT INTO by_id VALUES ('x', '2026-03-01T10:00:00Z');
    INSERT INTO a VALUES ('x', '2026-03-01T10:00:00Z', 'same'), ('x', '2026-03-01T12:00+02:00', 'spelled'),
      ('x', '2026-03-01T11:00:00Z', 'later');
    CREATE STREAM pairs AS SELECT * FROM a JOIN ${joined};`);
  const pulled = await linesOf(client, `SELECT label FROM a JOIN ${joined}`);
  expect([pulled, await linesOf(client, "SELECT a_label FROM pairs")]).toEqual([expected, expected]);
});
