/** Numbers that arrive as text, in a database's encoding, or in amounts that overflow their type. */
import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { jsonWriterFor } from "../src/values/json-text.ts";
import { type Client, startService, until } from "./service-harness.ts";
import { untilRebuilt } from "./rebuild-harness.ts";

vi.setConfig({ testTimeout: 60_000 });

let cluster: OneBroker;

beforeAll(async () => void (cluster = await startBroker({ "offsets.topic.num.partitions": "1" })));
afterAll(() => cluster.stop());

async function clientWith(topic: string, values: readonly (object | string)[], types?: string): Promise<Client> {
  await new Admin(cluster.engine).ensureTopic({ name: topic, partitions: 1, replicationFactor: 1, configs: {} });
  const headers = types === undefined ? [] : [{ key: "__vitrine.value.types", value: Buffer.from(types) }];
  await new Producer(cluster.engine).produceAll(
    values.map((value) => ({
      topic,
      key: "a",
      headers,
      value: typeof value === "string" ? value : JSON.stringify(value),
    })),
  );
  const { client } = startService(cluster.engine, topic);
  await client.run("SET 'auto.offset.reset' = 'earliest'");
  return client;
}

/** The rows, and the reasons of the notices. */
async function select(client: Client, sql: string): Promise<string> {
  const { columns, events } = await client.query(`SELECT ${sql}`);
  const texts = (await Array.fromAsync(events)).flatMap((event) =>
    event.type === "notice"
      ? event.notice.reason
      : event.rows.map(({ values }) => values.map((value, at) => jsonWriterFor(columns[at]!.type)(value)).join()),
  );
  return texts.join(" ").replaceAll('"', "");
}

test("XE36 every way of ordering dates as text gives a notice, and other text gives none", async () => {
  const doubtful = { day: ["", "9.1.2026", "10.1.2026"] };
  const sound = { fare: ["", "96.5", "150"], born: ["1999-01-01", "2000-10-10", "2001-01-01"] };
  const columns = Object.entries({ ...doubtful, ...sound });
  const client = await clientWith(
    "fares",
    [0, 1, 2].map((row) => Object.fromEntries(columns.map(([name, cells]) => [name, cells[row]]))),
  );
  const calls = ["MAX(#)", "MIN(#)", "MAX_BY(1, #)", "TOPK(#, 1)", "LEAST(#, 'a')", "ARRAY_SORT(COLLECT_LIST(#))"];
  const queries = [
    ...calls.map((call) => `${call} FROM fares`),
    "1 FROM fares ORDER BY #",
    "1 FROM fares WHERE # < 'a'",
  ];
  for (const [name] of columns)
    for (const sql of queries.map((query) => query.replace("#", name)))
      expect((await select(client, sql)).includes("dates_as_text"), sql).toBe(name in doubtful);
  expect(await select(client, "COUNT(*) FROM fares WHERE day <> '1' GROUP BY day")).toBe("1 1 1");
  await client.run(`CREATE STREAM rides (k STRING KEY, day STRING) WITH (KAFKA_TOPIC='fares', VALUE_FORMAT='JSON');
    CREATE STREAM dear AS SELECT * FROM rides WHERE day > '1.1.2026'`);
  await until(async () => expect((await client.queries())[0]!.notices).toMatchObject([{ reason: "dates_as_text" }]));
});

test("XE36 dates whose order as text is not that of time give a notice", async () => {
  const client = await clientWith("days", [
    { slash: "2015/01/09", loose: "2015/1/9", us: "12/31/2014", named: "Jan 1 2000", iso: "2015-01-09" },
    { slash: "2015/07/10", loose: "2015/1/10", us: "01/01/2015", named: "Feb 1 2000", iso: "2015-07-10" },
  ]);
  for (const rest of [
    "WHERE slash >= '2015-06-01'",
    "WHERE iso < '2015/06/01'",
    "ORDER BY loose",
    "ORDER BY us",
    "ORDER BY named",
  ])
    expect(await select(client, `1 FROM days ${rest}`), rest).toBe("1 1 dates_as_text");
  for (const rest of ["slash >= '2015/06/01'", "iso > '2015-6-1'", "PARSE_DATE(slash, 'yyyy/M/d') >= '2015-06-01'"])
    expect(await select(client, `1 FROM days WHERE ${rest}`), rest).toBe("1");
});

test("XQ8 a code with leading zeros outside the sample stays text", async () => {
  const client = await clientWith("zips", [{ zip: "01234" }, ...Array.from({ length: 200 }, () => ({ zip: 10_115 }))]);
  expect(await select(client, "DISTINCT zip FROM zips")).toBe("01234 10115");
  expect(await select(client, "MIN(zip + 1) FROM zips")).toBe("1235");
});

test.each([
  ["top", { old: 1 }, "*", "a,null,1"],
  ["nested", { items: [{ id: 1 }, { old: 2 }] }, "*", "a,[{ID:1,OLD:null},{ID:null,OLD:2}]"],
  ["struct", { old: 1, items: [{ old: 2 }] }, "items", "[{ID:null,OLD:2}]"],
  ["respelled", { ITEMS: [{ Id: 1 }, null] }, "*", "a,[{ID:1},null]"],
])(
  "XQ8 a pull query adds a field that the sample lacks, and a push query fails: %s",
  async (name, first, list, row) => {
    const topic = `${name}_fields`;
    const client = await clientWith(topic, [first, ...Array.from({ length: 200 }, () => ({ items: [{ id: 1 }] }))]);
    expect(await select(client, `${list} FROM ${topic} LIMIT 1`)).toBe(row);
    const outcome = await client.failure(`SELECT ${list} FROM ${topic} EMIT CHANGES LIMIT 201`);
    expect(outcome).toMatch(name === "respelled" ? /^no error/ : /^badStatement: .* has the field "old"/);
    expect(await client.failure(`SELECT items[1]->id FROM ${topic} EMIT CHANGES LIMIT 201`)).toBe("no error");
  },
);

test("XP36 SUM is widened where the stored form allows it, and otherwise fails on overflow", async () => {
  const client = await clientWith(
    "sales",
    Array.from({ length: 300 }, () => ({ price: 49.99, sent: 2e9, one: 1 })),
  );
  const sums = "SUM(price) AS revenue, SUM(sent) AS traffic, SUM_LIST(ARRAY[sent]) AS listed";
  const totals = "14997.00,600000000000,600000000000";
  await client.run(`CREATE STREAM sales (k STRING KEY, price DECIMAL(6, 2), sent INT, one INT)
      WITH (KAFKA_TOPIC='sales', VALUE_FORMAT='JSON');
    CREATE TABLE wide AS SELECT k, ${sums} FROM sales GROUP BY k;
    CREATE OR REPLACE TABLE wide AS SELECT k, ${sums} FROM sales GROUP BY k`);
  expect(await select(client, `DISTINCT ${sums} FROM sales GROUP BY k HAVING revenue > 0 ORDER BY revenue`)).toBe(
    totals,
  );
  expect(await select(client, "SUM(DISTINCT price), SUM(sent) FILTER (WHERE one = 1) FROM sales")).toBe(
    "49.99,600000000000",
  );
  expect(await select(client, `${sums} FROM sales HAVING COUNT(*) = 300 EMIT CHANGES LIMIT 1`)).toContain(totals);
  await until(async () => expect(await select(client, "revenue, traffic, listed FROM wide")).toBe(totals));

  // LPAD takes no BIGINT, so this table has ksqlDB's types, and keeps them when it is rebuilt.
  expect(await select(client, "LEN(LPAD('', SUM(one), 'x')) FROM sales")).toBe("300");
  await client.run(`CREATE TABLE padded AS SELECT k, LEN(LPAD('', SUM(one), 'x')) AS n FROM sales GROUP BY k;
    REBUILD padded AS SELECT k, SUM(one) AS n FROM sales GROUP BY k;
    CREATE TABLE narrow WITH (VALUE_FORMAT='KAFKA') AS SELECT k, SUM(sent) AS traffic FROM sales GROUP BY k`);
  const failed = () => client.report().sql!.queries.filter((query) => query.state === "ERROR");
  await until(() =>
    expect(failed()).toMatchObject([{ sinkTopics: ["NARROW"], error: expect.stringMatching(/SUM .* out of range/) }]),
  );
});

test("XP37 statements that need a sum's narrow type succeed, and fail for a total that does not fit", async () => {
  const client = await clientWith(
    "parts",
    [1, 2].map((n) => ({ n, sent: 2e9, price: 1.5 })),
  );
  const on = (topic: string) => `WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON', PARTITIONS=1)`;
  const script = `CREATE OR REPLACE STREAM parts (k STRING KEY, n INT, sent INT, price DECIMAL(4, 2)) ${on("parts")};
    CREATE OR REPLACE TABLE names (id INT PRIMARY KEY, name STRING) ${on("names")};
    INSERT INTO names VALUES (3, 'three');
    CREATE OR REPLACE TABLE sums AS SELECT k, SUM(n) total, SUM(sent) traffic, SUM(price) cost FROM parts GROUP BY k;
    CREATE OR REPLACE TABLE named AS SELECT k, name, traffic FROM sums JOIN names ON total = id;
    CREATE OR REPLACE STREAM asks (k STRING KEY, x INT) ${on("asks")};
    CREATE OR REPLACE STREAM told AS SELECT asks.k AS k, total, traffic, cost FROM asks JOIN sums ON asks.k = sums.k;
    CREATE OR REPLACE STREAM by_total AS SELECT * FROM told PARTITION BY total;
    CREATE OR REPLACE STREAM matched AS SELECT total, name FROM told JOIN names ON total = id;
    CREATE OR REPLACE STREAM small (k STRING KEY, total INT, traffic INT, cost DECIMAL(4, 2)) ${on("small")};`;
  await client.run(`${script} ${script} INSERT INTO small SELECT * FROM told`);
  const expectRows = (sql: string, rows: string) => until(async () => expect(await select(client, sql)).toBe(rows));
  await expectRows("* FROM named", "a,three,4000000000");
  await expectRows("LPAD('', total, 'x'), traffic FROM sums", "xxx,4000000000");
  await client.run("INSERT INTO asks VALUES ('a', 1)");
  await expectRows("* FROM matched", "3,three");
  await expectRows("name, traffic FROM by_total JOIN names ON total = id EMIT CHANGES LIMIT 1", "three,4000000000");
  await until(async () =>
    expect(JSON.stringify(await client.queries())).toMatch(/"error":"4000000000 is out of range/),
  );

  const grown = (more: string) => `grown AS SELECT k, SUM(n) t ${more} FROM parts GROUP BY k;`;
  const padded = grown(", LPAD('', SUM(n), 'x') bar");
  await client.run(`CREATE TABLE ${grown("")} REBUILD ${padded}`);
  await untilRebuilt(client);
  await client.run(`CREATE OR REPLACE TABLE ${padded}`);
  await client.run("INSERT INTO parts (k, n) VALUES ('a', 1)");
  await expectRows("* FROM grown", "a,4,xxxx");
});

test("XC24 results with the times of a column are retained by arrival, or the statement warns", async () => {
  const client = await clientWith("log", []);
  const create = async (name: string, rest: string) => {
    const { warnings } = await client.run(`CREATE STREAM ${name} ${rest}`);
    return [cluster.engine.topic(name)!.config.get("vitrine.retention.arrival.enable") === "true", ...warnings];
  };
  await client.run("CREATE STREAM log (logged BIGINT) WITH (KAFKA_TOPIC='log', VALUE_FORMAT='JSON')");
  expect(await create("COPIED", "AS SELECT * FROM log")).toEqual([false]);
  expect(await create("TIMED", "WITH (TIMESTAMP='logged') AS SELECT * FROM log")).toEqual([true]);
  expect(await create("CHILD", "AS SELECT * FROM timed")).toEqual([true]);
  expect(await create("GRANDCHILD", "AS SELECT * FROM child")).toEqual([true]);
  expect((await client.run("INSERT INTO copied SELECT * FROM child")).warnings).toEqual([]);

  const describeConfigs = vi.spyOn(Admin.prototype, "describeConfigs").mockRejectedValue(new Error("timed out"));
  onTestFinished(() => describeConfigs.mockRestore());
  expect(await create("UNCHECKED", "AS SELECT * FROM child")).toEqual([
    false,
    expect.stringContaining("topic CHILD could not be read (timed out)"),
  ]);
});

const TYPES =
  "total=Decimal:2&rate=VariableScaleDecimal&due=Date&created=MicroTimestamp&opens=MicroTime&parts=Decimal:1[]";
/** "1234" is base64 too, and the last microsecond of 9999 is beyond 2^53. */
const CAPTURED = [
  '{"total":"BOI=","rate":{"scale":3,"value":"BOI="},"due":19797,"created":-1,"opens":3600000999,"parts":["/w==",null]}',
  '{"total":"1234","rate":null,"due":null,"created":253402300799999999,"opens":null,"parts":null}',
];
const READABLE = [
  '{"total":12.50,"rate":1.250,"due":"2024-03-15","created":"1969-12-31T23:59:59.999999","opens":"01:00:00.000999","parts":[-0.1,null]}',
  '{"total":-26588.24,"rate":null,"due":null,"created":"9999-12-31T23:59:59.999999","opens":null,"parts":null}',
];
const DECODED =
  "12.50,1.250,2024-03-15,1969-12-31T23:59:59.999,01:00:00,[-0.1,null] " +
  "-26588.24,null,null,9999-12-31T23:59:59.999,null,null";

test.each([
  ["captured", CAPTURED],
  ["readable", READABLE],
])("XF20 the %s rows of a database are read by their type header, declared or not", async (topic, rows) => {
  const client = await clientWith(
    topic,
    rows.map((row) => `{"before":null,"after":${row},"op":"c"}`),
    TYPES,
  );
  expect(await select(client, `after->* FROM ${topic}`)).toBe(DECODED);
  expect(await select(client, `after->* FROM ${topic} EMIT CHANGES LIMIT 2`)).toBe(DECODED);
  await client.run(`CREATE STREAM counts (after STRUCT<due INT, created BIGINT>)
    WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON')`);
  expect(await select(client, "after->* FROM counts")).toBe("19797,-1 null,253402300799999999");
  expect(await select(client, `after->due FROM ${topic} WHERE after->due < NOW() AND ROWTIME <= NOW()`)).toBe(
    "2024-03-15",
  );
  await client.run(`CREATE STREAM orders (after STRUCT<total DECIMAL(9, 2), rate DECIMAL(9, 3), due DATE,
      \`created\` TIMESTAMP, opens TIME, parts ARRAY<DOUBLE>>) WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON');
    CREATE STREAM flat WITH (KAFKA_TOPIC='flat_${topic}') AS SELECT after->* FROM orders`);
  await until(async () => expect(await select(client, "* FROM flat")).toBe(DECODED));
  const plans = `change->query->plan->version FROM \`_vitrine-sql-${topic}-commands\` WHERE change->kind = 'query'`;
  expect(await select(client, plans)).toBe("5");
  // The results inherit the header, and must not be converted twice.
  expect(await select(client, `MAX(created), MAX(opens) FROM flat_${topic}`)).toBe("9999-12-31T23:59:59.999,3600000");
});

test("XF21 the counts of an undeclared topic stay numbers where the query needs that", async () => {
  const topic = "counted";
  const events = CAPTURED.map((row) => `{"before":null,"after":${row},"op":"c"}`);
  const client = await clientWith(topic, events, TYPES);
  expect(await select(client, `MAX(after->created / 1000) FROM ${topic} WHERE op = 'c'`)).toBe("253402300799999");
  const last = "253402300799999999";
  for (const condition of [
    "# > 1700000000000000",
    "# BETWEEN 1700000000000000 AND " + last,
    `# IN (${last})`,
    "# > ROWTIME * 1000",
  ]) {
    const sql = `after->total FROM ${topic} WHERE ${condition.replace("#", "after->created")}`;
    expect(await select(client, sql), sql).toBe("-26588.24");
    expect(await select(client, `${sql} EMIT CHANGES LIMIT 1`), sql).toBe("-26588.24");
  }
  expect(
    await select(client, `t FROM (SELECT MAX(after->created) t FROM ${topic} WHERE op = 'c') WHERE t = ${last}`),
  ).toBe(last);
  expect(await select(client, `after->due FROM ${topic} WHERE after->due = 19797`)).toBe("19797");
});

test("XF20 a decimal outside the sample widens the scale", async () => {
  const rows = Array.from({ length: 201 }, (_, at) => ({ rate: { scale: at === 0 ? 4 : 0, value: "AQ==" } }));
  expect(await select(await clientWith("rates", rows, TYPES), "SUM(rate) FROM rates")).toBe("200.0001");
});

test("XP45 the times of syslog lines parse once the advice about their year and padding is followed", async () => {
  const client = await clientWith("syslog", [{ t: "Dec  1 06:55:46" }, { t: "Feb 29 06:55:46" }]);
  const declare = (more: string) =>
    `CREATE STREAM yearless (t STRING) WITH (KAFKA_TOPIC='syslog', FORMAT='JSON'${more})`;
  expect(await client.failure(declare(", TIMESTAMP='t', TIMESTAMP_FORMAT='MMM d HH:mm:ss'"))).toContain("has no year");
  await client.run(declare(""));
  expect(
    await client.failure("INSERT INTO yearless VALUES (CAST(PARSE_TIMESTAMP('Dec  1', 'MMM d') AS STRING))"),
  ).toContain("'MMM [ ]d'");
  expect(await select(client, "PARSE_TIMESTAMP(CONCAT('2024 ', t), 'yyyy MMM [ ]d HH:mm:ss') FROM syslog")).toBe(
    "2024-12-01T06:55:46.000 2024-02-29T06:55:46.000",
  );
});
