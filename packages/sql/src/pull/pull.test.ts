import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../../connect/test/one-broker.ts";
import { startService } from "../../test/service-harness.ts";
import { SqlError } from "../language/errors.ts";
import { parseStatement, splitScript } from "../language/parse.ts";
import type { StatementOf } from "../language/statement.ts";
import { planTransient } from "../planner/plan-query.ts";
import { ACCEPT_STATEMENT } from "../queries/incomplete-results.ts";
import type { QueryResult } from "../queries/query-result.ts";
import { SqlTestDriver } from "../testing/index.ts";
import { TopicReader } from "../transient/topic-reader.ts";
import { jsonWriterFor } from "../values/json-text.ts";
import { PULL_MEMORY_BYTES, PULL_UNREAD_MAX_MS } from "../views/limits.ts";
import { TableViews } from "../views/table-views.ts";
import { explainPull } from "./explain.ts";
import { planPull } from "./plan-pull.ts";
import { PullQueries } from "./pull-queries.ts";
import { Scratch } from "./scratch.ts";

type Written = readonly [key: string | null, value: object | string | null, timestampMs?: number, partition?: number];

const stateDir = mkdtempSync(join(tmpdir(), "vitrine-pull-"));
const definitions = new SqlTestDriver();
let broker: OneBroker;
let admin: Admin;
let views: TableViews;

const queryOf = (sql: string) => (parseStatement(splitScript(sql)[0]!) as StatementOf<"select">).query;
const list = (length: number, make: (at: number) => Written) => Array.from({ length }, (_, at) => make(at));

async function write(topic: string, records: readonly Written[], producer = new Producer(broker.engine)) {
  await admin.ensureTopic({ name: topic, partitions: 3, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  const { failures } = await producer.produceAll(
    records.map(([key, value, timestampMs = 1, partition = 0]) => {
      return {
        topic,
        key,
        partition,
        timestampMs,
        value: typeof value === "string" ? value : value && JSON.stringify(value),
      };
    }),
  );
  expect(failures.size).toBe(0);
}

async function create(kind: "STREAM" | "TABLE", name: string, records: readonly Written[], more = "") {
  definitions.run(`CREATE ${kind} ${name} (k STRING ${kind === "TABLE" ? "PRIMARY " : ""}KEY, n BIGINT)
    WITH (KAFKA_TOPIC='${name}', VALUE_FORMAT='JSON'${more});`);
  await write(name, records);
}

function start(sql: string, memoryBytes = PULL_MEMORY_BYTES, acceptsIncomplete = false): Promise<QueryResult> {
  const queries = new PullQueries({ engine: broker.engine, registry: null, views, memoryBytes });
  return queries.start(queryOf(sql), definitions.catalog, {
    id: "q",
    signal: new AbortController().signal,
    acceptsIncomplete,
  });
}

/** The rows, and then the notices as `reason:count`. */
async function read({ columns, events }: QueryResult): Promise<string> {
  const writers = columns.map(({ type }) => jsonWriterFor(type));
  const texts = (await Array.fromAsync(events)).flatMap((event) =>
    event.type === "notice"
      ? `${event.notice.reason}:${event.notice.count}`
      : event.rows.map(({ values }) => values.map((value, at) => writers[at]!(value)).join()),
  );
  return texts.join(" ").replaceAll('"', "");
}

/** A result has the notice of a loss only if the query fails without accepting that (XC42). */
async function run(sql: string, memoryBytes?: number): Promise<string> {
  const loss = /\b(?:unreadable|null_key|invalid_timestamp|error):/;
  try {
    const result = await read(await start(sql, memoryBytes));
    expect(result).not.toMatch(loss);
    return result;
  } catch (error) {
    if (!(error instanceof SqlError) || !error.message.includes(ACCEPT_STATEMENT)) throw error;
    const accepted = await read(await start(sql, memoryBytes, true));
    expect(accepted).toMatch(loss);
    return accepted;
  }
}

beforeAll(async () => {
  broker = await startBroker();
  admin = new Admin(broker.engine);
  views = new TableViews({ engine: broker.engine, registry: null, stateDir });
  await create("STREAM", "s", [
    ["a", { n: 1 }, 1_000],
    ["b", { n: 2 }, 2_000, 1],
    ["a", { n: 2 }, 5_000],
    ["a", { n: 4 }, 3_000],
    [null, {}, 9_000, 1],
  ]);
  await create("TABLE", "t", [
    ["a", { n: 2 }, 8_000, 2],
    ["c", { n: 7 }, 8_000],
  ]);
  await create(
    "STREAM",
    "timed",
    [
      ["a", { n: 4e15 }],
      ["a", { n: 5 }],
      ["a", { n: 6 }],
    ],
    ", TIMESTAMP='n'",
  );
  await create("STREAM", "odd", [
    ["a", { n: 1 }],
    ["a", "{"],
    ["a", null],
  ]);
  await create("TABLE", "prices", [
    ["a", { n: 10 }, 1_500],
    ["a", null, 3_000],
    ["a", { n: 20 }, 5_000],
    ["a", { n: 30 }, 5_000],
    ["a", { n: 40 }, 6_000],
    ["b", { n: 50 }, 1_900],
    ["b", { n: 60 }, 1_800],
  ]);
  await create(
    "TABLE",
    "dated",
    [
      ["a", { n: 900 }],
      ["a", { n: 4_000 }],
      ["a", "{"],
      [null, { n: 1 }],
    ],
    ", TIMESTAMP='n'",
  );
  await create(
    "TABLE",
    "hot",
    list(3_000, (n) => ["k", { n }, 2 * n]),
  );
  await create("STREAM", "nothing", []);
  const times = [
    "2026-03-01T09:00:00.000Z",
    "2026-03-01T10:00+02:00",
    "2026-03-01 09:00:00",
    "2026-03-01T09:00:00.000001Z",
  ];
  const timed = times.map((time, n): Written => [time, { n }]);
  await create("STREAM", "spelled", timed);
  await create("TABLE", "keyed", timed);
  await create(
    "STREAM",
    "many",
    list(6_000, (n) => [`k${n % 500}`, { n }, n, n % 2]),
  );
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  views.close();
  await broker.stop();
  rmSync(stateDir, { recursive: true });
});

test.each([
  ["XQ1", "SELECT k, COUNT(*), ROWTIME FROM s GROUP BY 1 ORDER BY 1", "a,3,5000 b,1,2000 null,1,9000"],
  ["XQ1", "SELECT COUNT(*) + 1, COUNT(n) FROM s WHERE n > 9", "1,0"],
  ["XQ1", "SELECT COUNT(*) FROM nothing GROUP BY 1", "empty_input:null"],
  ["XQ1", "SELECT DISTINCT n FROM s ORDER BY n DESC LIMIT 2 OFFSET 1", "2 1"],
  ["XQ1", "SELECT EXPLODE(ARRAY[n, 0]), EXPLODE(ARRAY[k]) FROM s LIMIT 3", "1,a 0,null 2,b"],
  ["XQ1", "SELECT * FROM s PARTITION BY n LIMIT 1", "1,a"],
  ["XQ1", "SELECT k, SUM(n) AS n FROM s GROUP BY k HAVING n > 4 AND MAX(n) = 4", "a,7"],
  ["XQ1", "SELECT n + 1 AS n FROM s GROUP BY n HAVING n = 2", "3"],
  ["XQ1", "SELECT s.n FROM s JOIN t ON s.k = t.k ORDER BY n DESC", "4 2 1"],
  ["XQ1", "SELECT MAX(k), SUM(n * m) FROM (SELECT s.*, t.n AS m FROM s JOIN t ON s.k = t.k)", "a,14"],
  ["XQ1", "SELECT MAX(k), SUM(s_n * t_n) FROM (SELECT s.*, t.n FROM s JOIN t ON s.k = t.k)", "a,14"],
  ["XQ2", "SELECT COLLECT_LIST(ROWTIME), LATEST_BY_OFFSET(n) FROM s", "[1000,2000,5000,3000,9000],4"],
  ["XQ3", "SELECT n FROM s WHERE ROWTIME BETWEEN 2000 AND 3000", "2 4"],
  ["XQ3", "SELECT n FROM timed WHERE ROWTIME BETWEEN 6 AND 7", "6"],
  ["XQ3", "SELECT n FROM s WHERE ROWOFFSET = 2 OR ROWPARTITION = 1", "2 4 null"],
  ["XQ3", "SELECT NOW() = (SELECT CURRENT_TIMESTAMP FROM s LIMIT 1), CURRENT_DATE <= NOW()", "true,true"],
  ["XQ4", "SELECT COUNT(*) FROM timed WINDOW TUMBLING (SIZE 1 HOUR, GRACE PERIOD 0 SECONDS) ORDER BY 1", "1 2"],
  ["XQ4", "SELECT WINDOWEND, COUNT(*) FROM s WINDOW TUMBLING (SIZE 1 MONTH) GROUP BY 1", "2678400000,5"],
  [
    "XQ4",
    "SELECT WINDOWSTART, SUM(n) FROM s WINDOW HOPPING (SIZE 4 SECONDS, ADVANCE BY 2 SECONDS) WHERE k = 'a' ORDER BY 1",
    "0,5 2000,6 4000,2",
  ],
  [
    "XQ4",
    "SELECT WINDOWSTART, WINDOWEND, COLLECT_LIST(n) FROM s WINDOW SESSION (2 SECONDS) ORDER BY 1",
    "1000,5000,[1,2,2,4] 9000,9000,[null]",
  ],
  ["XQ5", "SELECT t.ROWPARTITION, ROWTIME FROM s LEFT JOIN t ON s.k = t.k LIMIT 2", "2,1000 null,2000"],
  ["XQ5", "SELECT DISTINCT t.k, t.ROWPARTITION FROM s RIGHT JOIN t ON s.n = t.n", "a,2 c,0"],
  ["XQ5", "SELECT ROWTIME, t.n FROM s LEFT JOIN t ON s.k = t.k LIMIT 2", "1000,2 2000,null"],
  ["XQ5", "SELECT t.k, COUNT(s.n) FROM t LEFT JOIN s ON s.k = t.k GROUP BY 1 ORDER BY 1", "a,3 c,0"],
  [
    "XQ5",
    "SELECT a.n, b.n, ROWTIME FROM s a JOIN s b WITHIN (0 SECONDS, 2 SECONDS) ON a.k = b.k AND a.n <> b.n",
    "1,4,3000 4,2,5000",
  ],
  ["XQ5", "SELECT ROWKEY FROM s FULL JOIN timed WITHIN 1 SECOND ON s.n = timed.n ORDER BY 1 LIMIT 5", "1 2 2 4 5"],
  ["XQ6", "SELECT COUNT(DISTINCT n), SUM(DISTINCT n), COUNT(DISTINCT k), COUNT(*) FROM s", "3,7,2,5"],
  ["XQ7", "SELECT n IN (SELECT n FROM s), n NOT IN (SELECT n FROM nothing) FROM t", "true,true null,true"],
  ["XQ7", "SELECT n IN (SELECT n FROM s WHERE s.k = t.k OR s.k IS NULL) FROM t", "true null"],
  ["XQ7", "SELECT (SELECT COUNT(*) + t.n FROM s WHERE s.k = t.k) FROM t", "5 7"],
  ["XQ7", "SELECT (SELECT n FROM s WHERE s.k = t.k ORDER BY n DESC LIMIT 1) FROM t", "4 null"],
  ["XQ7", "SELECT k FROM t WHERE EXISTS (SELECT 1 FROM s WHERE EXISTS (SELECT 1 WHERE s.n > t.n))", "a"],
  [
    "XQ7",
    "SELECT (SELECT n FROM t WHERE t.k = s.k) FROM s GROUP BY k HAVING SUM(n) IN (SELECT n FROM t) ORDER BY k",
    "2 null",
  ],
  ["XQ7", "WITH s AS (SELECT s.n FROM s JOIN t ON s.k = t.k) SELECT SUM(a.n * b.n) FROM s a CROSS JOIN s b", "49"],
  ["XQ12", "SELECT COUNT(*) FROM s WHERE n NOT IN (1) OR k NOT LIKE 'a' OR NOT n BETWEEN 1 AND 2", "3"],
  ["XQ12", "SELECT n IN (1, NULL), n = 1, k || '!' FROM s WHERE ROWPARTITION = 1", "null,false,b! null,null,null"],
  [
    "XQ12",
    "SELECT SUM(n), AVG(n), STDDEV_SAMP(n) FROM s GROUP BY k HAVING COUNT(*) = 1 ORDER BY k",
    "2,2.0,null null,null,null",
  ],
  ["XQ12", "SELECT STDDEV_SAMP(n * 2) FROM spelled WHERE n < 3", "2.0"],
  ["XQ12", "SELECT n FROM spelled WHERE k BETWEEN '2026-03-01 08' AND '2026-03-01 09:00' ORDER BY k, n", "1 0 2"],
  [
    "XQ12",
    "SELECT MIN(k), MAX(CAST(k AS DATE)) FROM spelled WHERE k > DATE '2026-03-01'",
    "2026-03-01T10:00+02:00,2026-03-01",
  ],
  ["XE30", "SELECT n FROM spelled WHERE k > '2026-03-01 9:00'", "3"],
  ["XE30", "SELECT n FROM spelled WHERE k BETWEEN '2026-3-1' AND '2026-03-01 8:00:00.5'", "1"],
  ["XE30", "SELECT n FROM spelled WHERE k IN ('2026-3-1T9:00:00Z')", "0 2"],
  ["XE30", "SELECT n FROM spelled WHERE '2026-3-' || CAST(n AS STRING) = '2026-3-2'", "2"],
  ["XQ12", "SELECT a.n, b.n FROM spelled a JOIN spelled b ON a.k = b.k AND a.n < b.n", "0,2"],
  ["XQ12", "SELECT n FROM keyed WHERE k = '2026-03-01 09:00:00' OR n < 0", "2"],
  ["XQ12", "SELECT COUNT(*) FROM spelled a JOIN keyed b ON a.k = b.k", "4"],
  ["XQ12", "SELECT ROWTIME < NOW() AS past, COUNT(*) FROM s GROUP BY past", "true,5"],
  ["XE33", "SELECT MEDIAN(n), PERCENTILE_DISC(n, 0.8), MAX_BY(k, -n), MIN_BY(n, k) FROM s", "2.0,4.0,a,1"],
  ["XQ13", "SELECT p.n FROM s, prices p WHERE p.k = s.k", "40 60 30"],
  ["XQ13", "SELECT COUNT(*) FROM many a, many b, t WHERE a.n = b.n", "12000"],
  ["XQ11", "SELECT p.n FROM s LEFT JOIN prices p ON s.k = p.k", "40 60 30 null null"],
  ["XQ11", "SELECT p.n FROM s JOIN prices p ON s.k = p.k WHERE p.ROWTIME < 2000", "60"],
  ["XQ11", "SELECT p.n FROM s JOIN prices p ON s.k = p.k AND s.n * 15 = p.n", "30"],
  ["XQ11", "SELECT p.n FROM s JOIN t ON s.k = t.k JOIN prices p ON t.k = p.k", "40 30"],
  [
    "XQ11",
    "SELECT p.n FROM many m JOIN s WITHIN 1 HOUR ON m.n = s.n JOIN prices p ON s.k = p.k ORDER BY 1",
    "30 40 60",
  ],
  ["XQ11", "SELECT p.n FROM s JOIN (SELECT * FROM prices) p ON s.k = p.k", "40 60 40 40"],
  ["XQ11", "SELECT SUM(d.n) FROM s JOIN dated d ON s.k = d.k", "1800 null_key:1 unreadable:1"],
  ["XQ10", "SELECT * FROM odd WHERE n > 1", "unreadable:1 null_value:1 filtered:1"],
])("%s %s, in memory and on disk", async (_rule, sql, expected) => {
  expect(await Promise.all([run(sql), run(sql, 0)])).toEqual([expected, expected]);
});

test.each([
  ["SELECT k, COUNT(*), LATEST_BY_OFFSET(n) FROM many GROUP BY k ORDER BY SUM(n) DESC LIMIT 1", "k499,12,5999"],
  ["SELECT COUNT(*) FROM many m JOIN hot h ON SUBSTRING(m.k, 1, 1) = h.k WHERE h.n = m.n / 2", "6000"],
  ["SELECT COUNT(DISTINCT n / 2) FROM many", "3000"],
  ["SELECT n FROM many ORDER BY k LIMIT 2 OFFSET 5987", "5598 99"],
  ["SELECT COUNT(*) FROM many a FULL JOIN many b ON a.n = b.n + 1", "6001"],
  ["SELECT COUNT(*) FROM many WHERE n IN (SELECT 2 * n FROM many)", "3000"],
])("XQ1 XV7 continues on disk when its memory is full: %s", async (sql, expected) => {
  const tables = vi.spyOn(Scratch.prototype, "createTable");
  expect(await run(sql, 50_000)).toBe(expected);
  expect(tables).toHaveBeenCalled();
});

test.each([
  ["ROWPARTITION = 1 AND ROWOFFSET >= 2990", 10],
  ["ROWPARTITION IN (0, 2) AND ROWTIME > 5989", 5],
  ["ROWTIME >= DATE '1970-01-01' + INTERVAL '5.9 seconds'", 100],
  ["FROM_UNIXTIME(ROWTIME) >= '1970-01-01T00:00:05.9'", 100],
  ["ROWTIME > NOW() - INTERVAL 1 HOUR", 0],
  ["ROWOFFSET > 5000 AND ROWOFFSET < 9000", 0],
])("XQ3 fetches only the records with %s", async (condition, count) => {
  const reads = vi.spyOn(TopicReader.prototype, "read");
  expect(await run(`SELECT COUNT(*) FROM many WHERE ${condition}`)).toBe(String(count));
  const batches = reads.mock.settledResults.flatMap((result) => (result.type === "fulfilled" ? result.value : []));
  expect(batches.flatMap(({ records }) => records)).toHaveLength(count);
});

test("XV9 the export of a topic waits for a client that has stopped reading", async () => {
  const timers = vi.spyOn(globalThis, "setTimeout");
  const result = await start("SELECT n FROM s LIMIT 2");
  for (const [expire, delayMs] of timers.mock.calls) if (delayMs === PULL_UNREAD_MAX_MS) expire();
  expect(await read(result)).toBe("1 2");
});

test("XQ3 EXPLAIN shows the range", () => {
  const plan = planPull(queryOf("SELECT DISTINCT k FROM s WHERE ROWOFFSET < 9"), definitions.catalog);
  expect(explainPull(plan)).toEqual(["READ topic s, offsets to 8", "WHERE", "PROJECT", "DISTINCT"]);
});

test("XQ2 XQ10 ends where it started, also at an aborted transaction, and reports deleted records", async () => {
  await create(
    "STREAM",
    "moving",
    list(3, (n) => ["a", { n }]),
  );
  const producer = new Producer(broker.engine, { transactionalId: "moving" });
  await producer.initTransactions();
  producer.beginTransaction();
  await write("moving", [["a", { n: 7 }, 1, 1]], producer);
  await producer.abortTransaction();
  const [first, second] = [await start("SELECT n FROM moving"), await start("SELECT n FROM moving")];
  const accepted = await start("SELECT n FROM moving", undefined, true);
  await admin.createPartitions("moving", 4);
  await write("moving", [
    ["a", { n: 8 }],
    ["a", { n: 9 }, 1, 3],
  ]);
  expect(await read(first)).toBe("0 1 2");
  await admin.deleteRecords({ topic: "moving", partition: 0 }, 2);
  await expect(read(second)).rejects.toThrow("records were deleted before the query had read them");
  expect(await read(accepted)).toBe("2 error:1");
});

const DOUBLING = Array.from({ length: 30 }, (_, at) => `w${at + 1} AS (SELECT 1 FROM w${at} a CROSS JOIN w${at} b)`);

test.each([
  ["returned several rows", "SELECT (SELECT n FROM s)"],
  ["returns 2 columns", "SELECT 1 IN (SELECT * FROM s)"],
  ["cannot compare INTEGER", "SELECT 1 IN (SELECT k FROM s)"],
  ["select it in the subquery", "SELECT ROWTIME FROM (SELECT k FROM s)"],
  ["move this condition to WHERE", "SELECT 1 FROM s JOIN t ON s.n = (SELECT 1)"],
  ["cannot follow a list of sources", "SELECT 1 FROM s, t RIGHT JOIN prices p ON t.k = p.k"],
  ["only result columns", "SELECT DISTINCT k FROM s ORDER BY n"],
  ["N is neither grouped", "SELECT (SELECT s.n) FROM s GROUP BY k"],
  ["WINDOWSTART is not available", "SELECT COUNT(*) FROM s WINDOW SESSION (1 DAY) WHERE WINDOWSTART > 1"],
  ["not a valid interval", "SELECT NOW() + INTERVAL '1.5 months'"],
  ["100 subqueries", `WITH ${DOUBLING.join()} SELECT * FROM w30`],
  ["100 subqueries", "SELECT * FROM (".repeat(5_000)],
  ["over 1000 steps", `SELECT ${"(SELECT ".repeat(50)}1${" AS x HAVING SUM(x) > 0)".repeat(50)}`],
  ["nested over 500", `SELECT ${"(SELECT ".repeat(50)}1${`${"+1".repeat(400)})`.repeat(50)}`],
])("rejects a query with: %s", (message, sql) => expect(run(sql)).rejects.toThrow(message));

test.each(["DISTINCT k FROM s", "SUM(DISTINCT n) FROM s", "k FROM (SELECT k FROM s)", "(SELECT 1) FROM s"])(
  "a push query rejects SELECT %s",
  (sql) =>
    expect(() => planTransient(queryOf(`SELECT ${sql} EMIT CHANGES`), definitions.catalog)).toThrow(
      "only in pull queries",
    ),
);

test.each([
  "SELECT COUNT(*) FROM s WHERE n + 1767225600 > '2026-01-01'",
  "SELECT MAX(YEAR(n + 1767225600)) FROM s",
  "SELECT COUNT(*) FROM s WHERE n + 1767225600 > UNIX_TIMESTAMP() - 1000",
])("XE32 %s fails", (sql) => expect(run(sql)).rejects.toThrow("looks like seconds"));

test("XQ8 a field without a value in the sample takes the type of its values", async () => {
  const early = [9, 10, 2.5].map((n): Written => [null, { n, code: n, deep: { items: [n], map: { n } } }]);
  await write("sparse", [...early, ...list(200, () => [null, { n: null, code: null, deep: { items: [], map: {} } }])]);
  const { client } = startService(broker.engine, "sparse");
  const select = async (items: string) => read(await client.query(`SELECT ${items} FROM sparse`));
  expect(await select("MAX(n), MAX(deep->items[1]), MAX(deep->map['n'])")).toBe("10.0,10.0,10.0");
  expect(await select("MIN(n), MAX(LEN(code))")).toBe("2.5,3");
});

test("XQ8 inferred types widen, also after many rows", async () => {
  const usual = (): Written => [null, { fare: 2, trip: { legs: [1] }, code: 1 }];
  const unusual: Written[] = [
    [null, { fare: 7.5 }],
    [null, { trip: { legs: [0.5] } }],
    [null, { code: "x" }],
  ];
  await write("fares", [...list(100, usual), ...unusual, ...list(200, usual)]);
  const { client } = startService(broker.engine, "widening");
  const select = async (sql: string) => read(await client.query(sql));
  expect(await select("SELECT SUM(fare), MIN(trip->legs[1]), MAX(code) FROM fares")).toBe("607.5,0.5,x");
  expect(await select("SELECT fare FROM fares LIMIT 2 OFFSET 99")).toBe("2.0 7.5");
  const rows = await client.rows("SELECT fare, EXPLODE(GENERATE_SERIES(1, 150)) FROM fares");
  expect([rows.length, rows[15_000]]).toEqual([303 * 150, [7.5, 1]]);
  expect(await client.failure("SELECT SUM(code) FROM fares")).toContain("only fit CODE STRING; use CAST");
});

test("XQ8 a code in a field whose sample has only numbers keeps its zeros and sign", async () => {
  const early: Written[] = [
    [null, { zip: 1, phone: 1, more: { zip: "009" } }],
    [null, { zip: "007", phone: 2 }],
    [null, { zip: 3, phone: "+49" }],
  ];
  await write("codes", [...early, ...list(200, () => [null, { zip: 1, phone: 1 }])]);
  const { client } = startService(broker.engine, "codes");
  expect(await read(await client.query("SELECT zip, phone FROM codes LIMIT 3"))).toBe("1,1 007,2 3,+49");
});

test("XQ8 widening keeps the digits of long integers", async () => {
  const early: Written[] = [
    [null, '{"n":9007199254740993,"items":[-9007199254740993],"x":1e30}'],
    [null, { n: 0.5, items: [0.5], x: 0.5 }],
  ];
  await write("digits", [...early, ...list(200, () => [null, { n: 1, items: [1], x: 1 }])]);
  const { client } = startService(broker.engine, "digits");
  expect(await client.rows("SELECT n, items[1], x FROM digits LIMIT 2")).toEqual([
    ["9007199254740993", "-9007199254740993", 1e30],
    ["0.5", "0.5", 0.5],
  ]);
});

test("XQ8 widening keeps the digits of long fractions", async () => {
  const early: Written[] = [
    [null, '{"amount":0.25,"x":0.10000000000000001,"note":"a: 1.0000000000000000.1.2"}'],
    [null, '{"amount":1.000000000000000001,"x":0.30000000000000004}'],
  ];
  await write("fractions", [...early, ...list(200, () => [null, { amount: 0.5, x: 0.5 }])]);
  const { client } = startService(broker.engine, "fractions");
  expect(await client.rows("SELECT amount, x FROM fractions LIMIT 2")).toEqual([
    ["0.25", 0.1],
    ["1.000000000000000001", 0.30000000000000004],
  ]);
  const total = "CAST(SUM(CAST(amount AS DECIMAL(30, 18))) AS STRING)";
  expect(await client.rows(`SELECT ${total} FROM fractions`)).toEqual([["101.250000000000000001"]]);
  // A push query cannot change its types.
  await client.run("SET 'auto.offset.reset' = 'earliest'");
  expect(await client.failure("SELECT amount FROM fractions EMIT CHANGES LIMIT 202")).toMatch(/AMOUNT .* would round/);
  expect(await client.failure("SELECT x FROM fractions EMIT CHANGES LIMIT 202")).toBe("no error");
});

test("XQ11 EXPLAIN shows a pull query, and a join as of each record's time on the whole key only", async () => {
  const { client } = startService(broker.engine, "explaining");
  const settings = "PARTITIONS=1, FORMAT='JSON', WINDOW_TYPE='TUMBLING', WINDOW_SIZE='1 HOUR'";
  await client.run(`CREATE STREAM ws (a INT KEY, b INT KEY, n INT) WITH (KAFKA_TOPIC='ws', ${settings});
    CREATE TABLE wt (x INT PRIMARY KEY, y INT PRIMARY KEY, m INT) WITH (KAFKA_TOPIC='wt', ${settings});`);
  const explain = async (on: string) => JSON.stringify(await client.run(`EXPLAIN SELECT m FROM ws JOIN wt ON ${on}`));
  expect(await explain("b = y AND a = x")).toMatch(/"type":"PULL".*JOIN as of/);
  expect(await explain("a = x")).toContain("copy of WT");
});
