import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConnectValue, parseJson, type Schema } from "@vitrine/connect/plugin";
import { startSink } from "@vitrine/connect/testing";
import SqliteFile from "better-sqlite3";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { documented } from "../../../test/documented.ts";
import { type TestRecord, describeSinkContract } from "../../connector.contract.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { decimalText } from "../value-text.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";
import { jdbcSink } from "./jdbc-sink.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "vitrine-jdbc-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function rowsOf(path: string, sql: string): unknown[] {
  const file = new SqliteFile(path, { readonly: true });
  try {
    return file.prepare(sql).all();
  } finally {
    file.close();
  }
}

describeSinkContract(
  "SQLite",
  jdbcSink,
  async () => {
    const home = mkdtempSync(join(tmpdir(), "vitrine-jdbc-contract-"));
    let count = 0;
    return {
      isIdempotent: true,
      settings: async () => documented("JdbcSink", { "connection.url": `jdbc:sqlite:${home}/${(count += 1)}.db` }),
      record: (number) => ({ key: { value: number }, value: { value: { number } } }),
      stored: async () =>
        (rowsOf(`${home}/${count}.db`, "SELECT number FROM test") as { number: number }[]).map(({ number }) => number),
      [Symbol.asyncDispose]: async () => rmSync(home, { recursive: true, force: true }),
    };
  },
  { hasServer: false },
);

const path = () => join(directory, "shop.db");
const row = (key: ConnectValue, value: ConnectValue, schema: Schema | null = null): TestRecord => ({
  topic: "orders",
  key: { value: key },
  value: { value, schema },
});

test("IO40 IO6 rejected rows are reported, and names and values are preserved", async () => {
  const sink = await startSink(jdbcSink, documented("JdbcSink", { "connection.url": `sqlite:${path()}` }));
  const odd = `x", "y" TEXT); DROP TABLE orders; --`;
  await sink.put([
    row("1", { [odd]: "'; DROP TABLE orders; --", n: 2 ** 53 - 1 }),
    row(null, { n: 1 }),
    row("2", "text"),
  ]);
  await sink.put([row("3", { constructor: true, big: 2n ** 62n, list: [1, { a: null }] }), row("1", null)]);
  expect(sink.reported.map(({ record, error }) => [record.original.offset, error.message])).toEqual([
    [1, "the record has no key, and pk.mode=record_key takes the row's key from it"],
    [2, "the record's value is not an object with fields; for JSON, use JsonConverter"],
  ]);
  expect(rowsOf(path(), `SELECT id, constructor, CAST(big AS TEXT) AS big, list FROM orders`)).toEqual([
    { id: "3", constructor: 1, big: String(2n ** 62n), list: '[1,{"a":null}]' },
  ]);
  await sink.stop();
});

test("IO40 a constraint violation in one row does not block the others", async () => {
  const file = new SqliteFile(path());
  file.exec("CREATE TABLE orders (id TEXT PRIMARY KEY, total INTEGER CHECK (total > 0))");
  file.close();
  const sink = await startSink(
    jdbcSink,
    documented("JdbcSink", { "connection.url": `sqlite:${path()}`, "auto.evolve": "false" }),
  );
  await sink.put([row("a", { total: 1 }), row("b", { total: -1 }), row("c", { total: 3 }), row("d", { sum: 1 })]);
  expect(rowsOf(path(), "SELECT id FROM orders")).toEqual([{ id: "a" }, { id: "c" }]);
  expect(sink.reported.map(({ error }) => error.message)).toEqual([
    expect.stringMatching(/^the table "orders" rejected the record: CHECK constraint failed/) as string,
    expect.stringContaining("it has no column sum; add it, set auto.evolve=true") as string,
  ]);
  await sink.stop();
});

test("IO41 a record keyed by its Kafka coordinates is stored once", async () => {
  const settings = { "connection.url": `sqlite:${path()}`, "pk.mode": "kafka", "auto.create": "true" };
  const records = [row(null, { n: 1 }), row(null, { n: 1 })].map((record, offset) => ({ ...record, offset }));
  for (let run = 0; run < 2; run++) {
    const sink = await startSink(jdbcSink, settings);
    await sink.put(records);
    await sink.stop();
  }
  expect(rowsOf(path(), "SELECT __connect_offset AS at, n FROM orders")).toEqual([
    { at: 0, n: 1 },
    { at: 1, n: 1 },
  ]);
});

test("IO42 changes in Debezium's envelope are rows", async () => {
  const sink = await startSink(
    jdbcSink,
    documented("JdbcSink", { "connection.url": `sqlite:${path()}`, "pk.fields": "" }),
  );
  const change = (op: string, before: ConnectValue, after: ConnectValue) =>
    row({ id: 7 }, { before, after, source: { table: "orders" }, op, ts_ms: 1 });
  await sink.put([change("c", null, { id: 7, total: 1 }), change("u", null, { id: 7, total: 2 })]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ id: 7, total: 2 }]);
  // An unchanged TOAST value is preserved.
  await sink.put([change("u", null, { id: 7, total: "__debezium_unavailable_value" })]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ id: 7, total: 2 }]);
  await sink.put([change("d", { id: 7 }, null), row({ id: 7 }, null), change("t", null, null)]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([]);
  expect(sink.reported).toEqual([]);
  await sink.stop();
});

test("IO43 dates, times and decimals keep every digit", async () => {
  const named = (type: Schema["type"], name: string, parameters = {}): Schema => ({
    type,
    name,
    parameters,
    optional: true,
  });
  const connect = "org.apache.kafka.connect.data.";
  const schema: Schema = {
    type: "struct",
    fields: [
      { field: "day", schema: named("int32", `${connect}Date`) },
      { field: "at", schema: named("int64", `${connect}Timestamp`) },
      { field: "micro", schema: named("int64", "io.debezium.time.MicroTimestamp") },
      { field: "total", schema: named("bytes", `${connect}Decimal`, { scale: "2" }) },
      { field: "none", schema: named("int64", `${connect}Timestamp`) },
    ],
  };
  const value = { day: 20_000, at: -1, micro: 1_700_000_000_123_456, total: Uint8Array.of(0xff, 0x85), none: null };
  const sink = await startSink(jdbcSink, documented("JdbcSink", { "connection.url": `sqlite:${path()}` }));
  await sink.put([row("1", value, schema)]);
  await sink.stop();
  expect(sink.reported).toEqual([]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([
    {
      id: "1",
      day: "2024-10-04",
      at: "1969-12-31 23:59:59.999000",
      micro: "2023-11-14 22:13:20.123456",
      total: "-1.23",
      none: null,
    },
  ]);
  expect(decimalText(Uint8Array.of(5), 3)).toBe("0.005");
});

test("IO4 conflicting modes are reported by setting", async () => {
  const config = { "insert.mode": "upsert", "pk.mode": "none", "pk.fields": [], "delete.enabled": true } as never;
  expect(await jdbcSink.validate!(config)).toMatchObject([{ setting: "pk.mode" }, { setting: "delete.enabled" }]);
});

function createTable(sql: string): void {
  const file = new SqliteFile(path());
  file.exec(sql);
  file.close();
}

const sinkFor = (settings: Readonly<Record<string, string>> = {}) =>
  startSink(jdbcSink, documented("JdbcSink", { "connection.url": `sqlite:${path()}`, ...settings }));

test("IO41 an upsert of plain JSON clears absent fields, but not columns that the database fills", async () => {
  createTable("CREATE TABLE orders (id TEXT PRIMARY KEY, Price, coupon, origin DEFAULT 'kafka')");
  const sink = await sinkFor();
  await sink.put([row("1", { price: 10, coupon: "X" }), row("1", { price: 10.5 })]);
  await sink.stop();
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ id: "1", Price: 10.5, coupon: null, origin: "kafka" }]);
});

test("IO45 a value that its column would change is rejected", async () => {
  createTable("CREATE TABLE orders (id TEXT PRIMARY KEY, n NUMERIC, r REAL)");
  const sink = await sinkFor();
  const changed = [{ n: "007" }, { n: "0.12345678901234567891" }, { r: 2n ** 60n + 1n }, { n: "\ud800" }];
  await sink.put([...changed, { n: "12.50", r: NaN }].map((value, id) => row(String(id), value)));
  await sink.stop();
  expect(sink.reported.map(({ record }) => record.value.value)).toEqual(changed);
  expect(rowsOf(path(), "SELECT n, r FROM orders")).toEqual([{ n: 12.5, r: "NaN" }]);
});

test("IO45 a JSON number keeps the digits that a double would lose", async () => {
  const sink = await sinkFor();
  await sink.put([row("1", parseJson('{"n":0.12345678901234567891}'))]);
  await sink.stop();
  expect(rowsOf(path(), "SELECT n FROM orders")).toEqual([{ n: "0.12345678901234567891" }]);
});

const event = (op: string, id: number, large: string | null, otherKey?: number): TestRecord => ({
  ...row(`{"id":${id}}`, { after: op === "d" ? null : { id, large }, source: {}, op }),
  headers:
    otherKey === undefined ? [] : [{ key: `__debezium.${op === "d" ? "new" : "old"}key`, value: { id: otherKey } }],
});

test("IO46 a key change keeps large values, also if the source repeats it", async () => {
  createTable("CREATE TABLE orders (id INTEGER PRIMARY KEY, large TEXT NOT NULL)");
  const sink = await sinkFor();
  const halves = [event("d", 1, null, 2), event("c", 2, UNAVAILABLE, 1)];
  const records = [event("c", 1, "large"), ...halves];
  for (const record of [...records, event("u", 2, UNAVAILABLE), event("c", 1, "later"), ...halves])
    await sink.put([record]);
  await sink.stop();
  expect(sink.reported).toEqual([]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ id: 2, large: "large" }]);
});

test("IO46 an unavailable value that no row has waits uncommitted, and is rejected unless the row is deleted", async () => {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const sink = await sinkFor();
  await sink.put([event("u", 1, UNAVAILABLE), event("u", 2, UNAVAILABLE)]);
  expect(await sink.commit()).toMatchObject([{ offset: 0 }]);
  await sink.put([event("u", 1, UNAVAILABLE), event("d", 1, null)]);
  expect([await sink.commit(), sink.reported]).toMatchObject([[{ offset: 1 }], []]);
  clock.mockReturnValue(30_000);
  expect(await sink.commit()).toMatchObject([{ offset: 4 }]);
  await sink.stop();
  expect(sink.reported).toMatchObject([
    { record: { original: { offset: 1 } }, error: { message: expect.stringContaining("IDENTITY FULL") as string } },
  ]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([]);
});

test("IO44 a field that was renamed after its type header was written is rejected", async () => {
  const sink = await sinkFor();
  const headers = [{ key: "__vitrine.value.types", value: "day=Date&total=Decimal:2" }];
  await sink.put([
    { ...row("1", { day: 19_797, total: "BOI=" }), headers },
    { ...row("2", { day: 19_797, sum: "BOI=" }), headers },
  ]);
  await sink.stop();
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ id: "1", day: "2024-03-15", total: "12.50" }]);
  expect(sink.reported[0]!.error.message).toContain("total, which a transform may have renamed to sum");
});

test("IO48 a locked database is retried, and no record is reported", async () => {
  const other = new SqliteFile(path());
  other.exec("CREATE TABLE orders (id TEXT PRIMARY KEY, n); BEGIN IMMEDIATE");
  const sink = await sinkFor({ "connection.url": `sqlite:${path()}?busy_timeout=1` });
  await expect(sink.put([row("1", { n: 1 })])).rejects.toMatchObject({ retriable: true });
  other.close();
  await sink.put([row("1", { n: 1 })]);
  await sink.stop();
  expect([sink.reported, rowsOf(path(), "SELECT n FROM orders")]).toEqual([[], [{ n: 1 }]]);
});

test("Debezium's settings name the table, select fields and skip deletes", async () => {
  const sink = await startSink(debeziumJdbcSink, {
    "connection.url": `jdbc:sqlite:${path()}`,
    "schema.evolution": "BASIC",
    "primary.key.mode": "record_key",
    "delete.enabled": "false",
    "field.exclude.list": "shop.users:password,other:name",
  });
  const records = [row({ id: 1 }, { id: 1, name: "a", password: "b" }), row({ id: 1 }, null)];
  await sink.put(records.map((record) => ({ ...record, topic: "shop.users" })));
  await sink.stop();
  expect([sink.reported, rowsOf(path(), "SELECT * FROM shop_users")]).toEqual([[], [{ id: 1, name: "a" }]]);
});

test("IO46 half of a key change waits, uncommitted, for the partition that has the other half", async () => {
  const at = (partition: number, lsn: number, record: TestRecord): TestRecord => ({
    ...record,
    partition,
    value: { value: { ...(record.value.value as object), source: { lsn } } },
  });
  const sink = await sinkFor();
  await sink.put([at(0, 1, event("c", 1, "stale")), at(1, 3, event("c", 2, UNAVAILABLE, 1))]);
  expect(await sink.commit()).toMatchObject([
    { partition: 0, offset: 1 },
    { partition: 1, offset: 0 },
  ]);
  await sink.put([at(0, 2, event("u", 1, "current")), at(0, 3, event("d", 1, null, 2))]);
  expect(await sink.commit()).toMatchObject([{ offset: 3 }, { offset: 1 }]);
  await sink.stop();
  expect([sink.reported, rowsOf(path(), "SELECT * FROM orders")]).toEqual([[], [{ id: 2, large: "current" }]]);
});

test("a JSON number keeps all its digits in a column that can hold them", async () => {
  new SqliteFile(path()).exec("CREATE TABLE orders (exact TEXT, near REAL)").close();
  const sink = await startSink(jdbcSink, { "connection.url": `sqlite:${path()}`, topics: "orders" });
  await sink.put([row(null, parseJson('{"exact":1234567890.123456789012,"near":0.10000000000000001}'))]);
  await sink.stop();
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ exact: "1234567890.123456789012", near: 0.1 }]);
});

test("IO44a a table that an earlier release created without schemas keeps its form", async () => {
  const file = new SqliteFile(path());
  file.exec(`CREATE TABLE orders (id TEXT NOT NULL PRIMARY KEY, day INTEGER, scan TEXT, total TEXT);
    INSERT INTO orders VALUES ('{"id":7}', 1, 'AA==', NULL), ('{"id":8}', 1, 'AA==', NULL)`);
  file.close();
  const sink = await startSink(jdbcSink, documented("JdbcSink", { "connection.url": `sqlite:${path()}` }));
  const headers = [{ key: "__vitrine.value.types", value: "id=int32&day=Date&scan=bytes&total=Decimal:2" }];
  const after = { id: 7, day: 19_797, scan: "/wE=", total: "BOI=" };
  await sink.put([{ ...row('{"id":7}', { op: "u", source: {}, after }), headers }, row('{"id":8}', null)]);
  await sink.stop();
  expect(sink.reported).toEqual([]);
  expect(rowsOf(path(), "SELECT * FROM orders")).toEqual([{ ...after, id: '{"id":7}', total: "12.50" }]);
});

test("IO145 a window header gives the key only in its own topic, and a key without the window is rejected", async () => {
  const windowed = (topic: string): TestRecord => {
    const value = { topic, types: "K=string&N=int64&WINDOWSTART=Timestamp", key: { K: "a", WINDOWSTART: 60_000 } };
    return { ...row("a\0", { N: 2 }), headers: [{ key: "__vitrine.window", value }] };
  };
  const errorsOf = async (fields: string, topic: string) => {
    const settings = { "connection.url": `sqlite:${path()}`, "pk.mode": "record_key", "pk.fields": fields };
    const sink = await startSink(jdbcSink, documented("JdbcSink", settings));
    await sink.put([windowed(topic)]);
    await sink.stop();
    return sink.reported.map(({ error }) => error.message).join();
  };
  expect(await errorsOf("k", "orders")).toContain("remove pk.fields, or set it to K,WINDOWSTART");
  expect(await errorsOf("", "input")).toContain("the record's key is a single value");
  expect(await errorsOf("", "orders")).toBe("");
  expect(rowsOf(path(), "SELECT K, unixepoch(WINDOWSTART) AS start, N FROM orders")).toEqual([
    { K: "a", start: 60, N: 2 },
  ]);
});

test.each<[string, Readonly<Record<string, string>>, string, string[]]>([
  ["is decoded", {}, "", ["EU", 'a"b']],
  ["keeps its quotes with the defaults of 0.6", { "vitrine.defaults": "0.6" }, "", ['"EU"', String.raw`"a\"b"`]],
  ["keeps them in a table that has such keys", {}, `INSERT INTO orders VALUES ('"EU"')`, ['"EU"', String.raw`"a\"b"`]],
])("IO145b a JSON string key that was read as text %s", async (_, settings, rows, stored) => {
  createTable(`CREATE TABLE orders (id TEXT PRIMARY KEY); ${rows}`);
  const sink = await sinkFor({ "insert.mode": "upsert", "pk.mode": "record_key", ...settings });
  const keys = ['"EU"', String.raw`"a\"b"`];
  await sink.put(keys.map((value) => ({ ...row(null, {}), key: { schema: { type: "string" }, value } })));
  await sink.stop();
  expect(rowsOf(path(), "SELECT id FROM orders ORDER BY 1")).toEqual(stored.map((id) => ({ id })));
});
