/** The tables and columns that the sink creates, and the migrations that it requests. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { describe, expect, test } from "vitest";
import {
  type Settings,
  UPSERT,
  bothDialects,
  event,
  fatalMessage,
  postgresDatabase,
  record,
  sinkTask,
  sqliteDatabase,
  typed,
} from "../../../test/jdbc.ts";
import { usePostgres } from "../../../test/postgres-server.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const server = usePostgres();
const CREATING = { ...UPSERT, "auto.create": "true", "auto.evolve": "true" };

const COLUMN_TYPES = [
  ["int16", "INTEGER", "int8"],
  ["float32", "REAL", "float4"],
  ["float64", "REAL", "float8"],
  ["number", "NUMERIC", "numeric"],
  ["Decimal", "TEXT", "numeric"],
  ["boolean", "INTEGER", "bool"],
  ["string", "TEXT", "text"],
  ["bytes", "BLOB", "bytea"],
  ["Bits", "TEXT", "varbit"],
  ["Date", "TEXT", "date"],
  ["Time", "TEXT", "time"],
  ["ZonedTime", "TEXT", "timetz"],
  ["Timestamp", "TEXT", "timestamp"],
  ["ZonedTimestamp", "TEXT", "timestamptz"],
  ["Interval", "TEXT", "interval"],
  ["Uuid", "TEXT", "uuid"],
  ["Point", "TEXT", "point"],
  ["struct", "TEXT", "jsonb"],
  ["int32[]", "TEXT", "_int8"],
] as const;

describe.each(bothDialects(server))("$dialect", ({ dialect, create }) => {
  const isSqlite = dialect === "SQLite";
  const columns = isSqlite
    ? "SELECT name, type FROM pragma_table_info('t')"
    : "SELECT attname, typname FROM pg_attribute JOIN pg_type ON oid = atttypid " +
      "WHERE attrelid = to_regclass('t') AND attnum > 0 ORDER BY attnum";

  test("created columns follow the types of their fields (IO43)", async () => {
    const db = await create();
    const sink = await sinkTask(jdbcSink, db.url, { "auto.create": "true" });
    const nulls = Object.fromEntries(COLUMN_TYPES.map(([label]) => [label, null]));
    await sink.put(record(null, nulls, typed(COLUMN_TYPES.map(([label]) => `${label}=${label}`).join("&"))));
    expect(await db.rows(columns)).toEqual(COLUMN_TYPES.map((row) => `${row[0]}|${row[isSqlite ? 1 : 2]}`));
  });

  test("a JSON number gets an integer column only as a key, and a null gets none (IO43)", async () => {
    const db = await create();
    const sink = await sinkTask(jdbcSink, db.url, CREATING);
    await sink.put(record({ id: 1 }, { a: 1, none: null }), record({ id: 1 }, { b: 1, none: null }));
    const [integer, numeric] = isSqlite ? ["INTEGER", "NUMERIC"] : ["int8", "numeric"];
    expect(await db.rows(columns)).toEqual([`id|${integer}`, `a|${numeric}`, `b|${numeric}`]);
    expect(await db.rows("SELECT * FROM t")).toEqual(["1|null|1"]);
  });

  test("a delete creates no table, and neither does a record without values", async () => {
    const db = await create();
    const deleting = await sinkTask(jdbcSink, db.url, CREATING);
    const keyless = await sinkTask(jdbcSink, db.url, { "auto.create": "true" });
    await deleting.put(event("d", 1));
    await keyless.put(record(null, { none: null }));
    expect([await db.rows(columns), deleting.reasons]).toEqual([[], []]);
    expect(keyless.reasons).toEqual([expect.stringContaining("no field")]);
  });

  test("a key column is never added", async () => {
    const db = await create("CREATE TABLE t (n int)");
    const sink = await sinkTask(jdbcSink, db.url, { ...CREATING, "pk.fields": "id" });
    expect(await fatalMessage(sink.put(event("c", 1)))).toContain("key field id");
  });

  test("a column that cannot be added is reported with the database's reason", async () => {
    const sink = await sinkTask(jdbcSink, (await create("CREATE VIEW t AS SELECT 1 AS id")).url, CREATING);
    await sink.put(event("c", 1, { added: 1 }));
    expect(sink.reasons).toEqual([expect.stringMatching(/add (a )?column/i)]);
  });

  test("only a name that PostgreSQL would shorten is rejected", async () => {
    const sink = await sinkTask(jdbcSink, (await create()).url, CREATING);
    await sink.put(event("c", 1, { ["x".repeat(63)]: 1 }), event("c", 1, { ["é".repeat(32)]: 1 }));
    expect(sink.reasons).toEqual(isSqlite ? [] : [expect.stringMatching(/é.* 63 bytes/)]);
  });
});

test("several tasks can create the same table and columns at once", async () => {
  const db = await postgresDatabase(server);
  const sinks = [await sinkTask(jdbcSink, db.url, CREATING), await sinkTask(jdbcSink, db.url, CREATING)];
  for (const fields of [{ a: 1 }, { b: 2 }])
    await Promise.all(sinks.map((sink, id) => sink.put(event("c", id, fields))));
  expect(await db.rows("TABLE t ORDER BY 1")).toEqual(["0|1|2", "1|1|2"]);
});

describe("names", () => {
  const FOLDING = { ...CREATING, "quote.sql.identifiers": "never" };
  const NAMES = `SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'other'
    ORDER BY ordinal_position`;
  const records = [{ ÉtÉ: 1 }, { ÉTÉ: 2 }].map((value) => record({ Id: 1 }, value, { topic: "other.Orders" }));

  test.each<[string, Settings, string, string[]]>([
    ["keeps their case", CREATING, "", ["Orders|Id", "Orders|ÉtÉ", "Orders|ÉTÉ"]],
    ["folds ASCII letters if unquoted", FOLDING, "", ["orders|id", "orders|ÉtÉ"]],
    ["finds existing ones", FOLDING, 'CREATE TABLE other."Orders" ("ID" int UNIQUE)', ["Orders|ID", "Orders|ÉtÉ"]],
  ])("PostgreSQL %s", async (_, settings, setup, names) => {
    const db = await postgresDatabase(server, `CREATE SCHEMA other; ${setup}`);
    const sink = await sinkTask(jdbcSink, db.url, settings);
    await sink.put(...records);
    expect([await db.rows(NAMES), sink.reasons]).toEqual([names, []]);
  });

  test.each<[Settings, string]>([
    [{}, "other_orders"],
    [{ "quote.identifiers": "true" }, "other_Orders"],
  ])("Debezium's sink with %j creates %s", async (settings, name) => {
    const db = await postgresDatabase(server);
    const own = { "schema.evolution": "basic", "connection.username": "vitrine", ...settings };
    await (await sinkTask(debeziumJdbcSink, db.url.replace("vitrine@", ""), own)).put(...records);
    expect(await db.rows(`TABLE "${name}"`)).toHaveLength(2);
  });

  test.each([
    ["shop.public.orders", "shop_public_orders"],
    ["postgres.public.orders", "orders"],
  ])("PostgreSQL gets the topic %s as %s", async (topic, name) => {
    const db = await postgresDatabase(server);
    await (await sinkTask(jdbcSink, db.url)).put(event("c", 1, {}, { topic }));
    expect(await db.rows(`TABLE ${name}`)).toEqual(["1"]);
  });

  test("SQLite keeps their case and dots", async () => {
    const db = await sqliteDatabase();
    await (await sinkTask(jdbcSink, db.url, FOLDING)).put(...records);
    expect(await db.rows("SELECT name FROM pragma_table_info('other.Orders')")).toEqual(["Id", "ÉtÉ"]);
  });
});

describe("whole JSON keys (IO44a)", () => {
  async function start(type: string, firstKey: string, settings: Settings = {}) {
    const db = await sqliteDatabase(`CREATE TABLE t (id ${type} UNIQUE, v); INSERT INTO t VALUES ('${firstKey}', 'a')`);
    return { db, sink: await sinkTask(jdbcSink, db.url, { ...UPSERT, "pk.fields": "id", ...settings }) };
  }

  test.each<[string, string, Settings, string]>([
    ["varchar", '{"id":1}', { "delete.enabled": "false" }, '{"id":2}'],
    ["text", '{"id":1}', { "insert.mode": "insert" }, '{"id":2}'],
    ["text", '{"id":1}', { "pk.mode": "record_value" }, "2"],
    ["text", '{"other":1}', {}, "2"],
    ["text", "1", {}, "2"],
    ["json", '{"id":1}', {}, "2"],
  ])("after a %s key %s, a sink with %j writes %s", async (type, firstKey, settings, written) => {
    const { db, sink } = await start(type, firstKey, settings);
    await sink.put(record('{"id":2}', { id: 2 }), record({ id: 3 }, { id: 3 }));
    expect(await db.rows("SELECT id FROM t ORDER BY rowid")).toEqual([firstKey, written, "3"]);
  });

  test.each(["id=int32", "id=Date"])("a key change finds its old row with the types %s", async (types) => {
    const { db, sink } = await start("text", '{"id":1}');
    const headers = { "__debezium.oldkey": { id: 1 }, "__vitrine.key.types": types };
    const deleted = record('{"id":1}', null, { headers: { ...headers, "__debezium.newkey": { id: 2 } } });
    await sink.put(deleted, record('{"id":2}', { v: UNAVAILABLE }, { headers }));
    expect(await db.rows("SELECT * FROM t")).toEqual(['{"id":2}|a']);
  });
});

describe("a table that missed a migration (IO49)", () => {
  async function start(columns: string) {
    const db = await postgresDatabase(server, `CREATE TABLE t (id int PRIMARY KEY, ${columns})`);
    return { db, sink: await sinkTask(jdbcSink, db.url, UPSERT) };
  }
  const others = "int2 int4 int8 float4 float8 bool numeric date time timetz timestamp timestamptz interval uuid jsonb";

  test("fails the task with a statement after which the change is accepted", async () => {
    const cases: (readonly [type: string, label: string, value: ConnectValue])[] = [
      ["int NOT NULL DEFAULT 0", "int32", null],
      ["int", "int64", 2 ** 40],
      ["int[]", "int64[]", [2 ** 40]],
      ["real", "float64", 2 ** 24 + 1],
      ...others.split(" ").map((type) => [type, "string", "text"] as const),
    ];
    const { db, sink } = await start(`list int[], ${cases.map(([type], at) => `c${at} ${type}`).join()}`);
    for (const [at, [, label, value]] of cases.entries()) {
      const change = event("c", 1, { list: [1], [`c${at}`]: value }, typed(`id=int32&list=int32[]&c${at}=${label}`));
      await db.run(/run (.*) and restart/.exec(await fatalMessage(sink.put(change)))![1]!);
      await sink.put(change);
    }
    expect(sink.reasons).toEqual([]);
  });

  test("is not assumed if the record itself is at fault", async () => {
    const { sink } = await start("n int NOT NULL DEFAULT 1 CHECK (n > 0), day date, days date[], address inet");
    const records = [
      record({ id: 1 }, { n: null }),
      record({ id: 1 }, { n: 2 ** 40 }, typed("n=int64")),
      event("c", 1, { n: -1 }, typed("n=int32")),
      event("c", 1, { none: null, n: "untyped" }),
      event("c", 1, { day: "never" }, typed("day=Date")),
      event("c", 1, { days: ["never"] }, typed("days=Date[]")),
      event("c", 1, { address: "nowhere" }, typed("address=string")),
    ];
    await sink.put(...records);
    expect(sink.rejected).toEqual(records);
  });

  test("is not assumed in SQLite, which cannot alter columns", async () => {
    const sink = await sinkTask(jdbcSink, (await sqliteDatabase("CREATE TABLE t (id UNIQUE, n numeric)")).url, UPSERT);
    await sink.put(event("c", 1, { n: "007" }, typed("n=string")));
    expect(sink.rejected).toHaveLength(1);
  });
});
