import { expect, test } from "vitest";
import {
  type Settings,
  UPSERT,
  configOf,
  event,
  fatalMessage,
  record,
  sinkTask,
  sqliteDatabase,
} from "../../../test/jdbc.ts";
import { debeziumJdbcSink } from "./debezium-sink.ts";
import { jdbcSink } from "./jdbc-sink.ts";

const EARLIER = { "vitrine.defaults": "0.6" };
const REPLICA = { "insert.mode": "replica", "connection.url": "postgresql://unopened/shop" };

test.each<[Settings, string[]]>([
  [{}, []],
  [UPSERT, []],
  [{ "insert.mode": "update" }, []],
  [{ "insert.mode": "update", "pk.mode": "none" }, ["pk.mode"]],
  [{ "insert.mode": "insert", "delete.enabled": "true" }, ["delete.enabled"]],
  [{ "pk.mode": "kafka" }, []],
  [{ "pk.mode": "kafka", "pk.fields": "a,b,c" }, []],
  [{ "pk.mode": "kafka", "pk.fields": "a,b", "delete.enabled": "true" }, ["delete.enabled", "pk.fields"]],
  [{ "pk.mode": "record_value" }, ["pk.fields"]],
  [{ "pk.mode": "record_value", "pk.fields": "a" }, []],
  [REPLICA, []],
  [{ ...REPLICA, "pk.mode": "kafka", "auto.create": "true" }, ["pk.mode", "auto.create"]],
  [{ ...REPLICA, "auto.evolve": "true" }, ["auto.evolve"]],
])("JdbcSink with %j reports %j", async (settings, expected) => {
  const errors = await jdbcSink.validate!(configOf(jdbcSink.config, settings));
  expect(errors.map(({ setting }) => setting)).toEqual(expected);
});

test.each<[Settings, string[]]>([
  [{}, []],
  [{ "primary.key.mode": "none", "insert.mode": "update" }, ["primary.key.mode"]],
  [{ "primary.key.mode": "kafka", "primary.key.fields": "a" }, ["primary.key.fields"]],
  [{ "primary.key.mode": "record_value", "field.include.list": "a", "insert.mode": "insert" }, []],
  [{ "primary.key.mode": "record_header", "field.exclude.list": "a", "insert.mode": "upsert" }, []],
  [{ "primary.key.mode": "kafka", "field.include.list": "a", "field.exclude.list": "b" }, ["field.exclude.list"]],
])("DebeziumJdbcSink with %j reports %j", async (settings, expected) => {
  const errors = await debeziumJdbcSink.validate!(configOf(debeziumJdbcSink.config, settings));
  expect(errors.map(({ setting }) => setting)).toEqual(expected);
});

test.each([
  ["table.name.format", "${table}", ["${source.schema}.${topic}"]],
  ["unavailable.value.placeholder", "", ["?"]],
  ["pk.mode", "record_header", ["none"]],
  ["quote.sql.identifiers", "true", ["always", "never"]],
  ["db.timezone", "Europe/Paris", ["UTC", "Etc/UTC", "GMT", "Z"]],
  ["date.timezone", "Europe/Paris", ["UTC", "DB_TIMEZONE"]],
  ["table.name.normalize", "true", ["false"]],
])("%s rejects %j and accepts %j", (setting, invalid, valid) => {
  expect(() => configOf(jdbcSink.config, { [setting]: invalid })).toThrow(setting);
  for (const value of valid) expect(() => configOf(jdbcSink.config, { [setting]: value })).not.toThrow();
});

test.each([
  ["schema.evolution", "none"],
  ["collection.table.format", "${table}"],
  ["collection.naming.strategy", "io.debezium.sink.naming.DefaultCollectionNamingStrategy"],
  ["table.naming.strategy", "io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy"],
  ["column.naming.strategy", "io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy"],
])("%s accepts Debezium's default", (setting, value) => {
  expect(() => configOf(debeziumJdbcSink.config, { [setting]: value })).not.toThrow();
  expect(() => configOf(debeziumJdbcSink.config, { [setting]: "other" })).toThrow(setting);
});

const BOTH_SINKS = [
  ["JdbcSink", (url: string) => sinkTask(jdbcSink, url)],
  ["DebeziumJdbcSink", (url: string) => sinkTask(debeziumJdbcSink, url)],
] as const;

test.each(BOTH_SINKS)("by default, %s makes an equal copy of change events (IO42a)", async (_, start) => {
  const db = await sqliteDatabase();
  const sink = await start(db.url);
  await sink.put(event("r", 8), event("t", null), event("c", 1), event("c", 2), event("u", 1, { added: "a" }));
  await sink.put(event("d", 2), record('{"id":2}', null));
  expect([await db.rows("SELECT * FROM t"), sink.reasons]).toEqual([["1|a"], []]);
});

test.each(BOTH_SINKS)("by default, %s appends keyed events only to an existing table (IO42a)", async (_, start) => {
  const db = await sqliteDatabase("CREATE TABLE t (id)");
  const sink = await start(db.url);
  await sink.put(record("a", { id: 1 }), record("a", { id: 1 }), record("a", { id: 1 }, { topic: "u" }));
  expect(await fatalMessage(sink.put(event("u", 1)))).toContain("add a primary key");
  expect(await db.rows("SELECT * FROM t")).toEqual(["1", "1"]);
  expect(sink.reasons).toEqual([expect.stringContaining("one row per key")]);
});

test("with the defaults of 0.6, both sinks only append to existing columns, and only JdbcSink rejects deletes", async () => {
  const db = await sqliteDatabase("CREATE TABLE t (id)");
  const unfit = [record(null, { added: 1 }), record(null, { id: 1 }, { topic: "u" })];
  const sinks = [await sinkTask(jdbcSink, db.url, EARLIER), await sinkTask(debeziumJdbcSink, db.url, EARLIER)];
  for (const sink of sinks) await sink.put(event("c", 1), event("d", 1), event("t", null), ...unfit);
  expect(await db.rows("SELECT * FROM t")).toEqual(["1", "1"]);
  expect(sinks.map(({ rejected }) => rejected)).toEqual([[event("d", 1), ...unfit], unfit]);
  expect(sinks.map(({ reasons }) => reasons.join())).toEqual([
    expect.stringMatching(/auto.evolve=true.*fields.whitelist.*auto.create=true/),
    expect.stringMatching(/schema.evolution=basic.*field.include.list.*schema.evolution=basic/),
  ]);
});

test.each<[Settings, string, string[]]>([
  [{}, "t", ["1|2|3"]],
  [{ "field.include.list": "a,u:b" }, "t", ["1|2"]],
  [{ "field.include.list": "t:b" }, "t", ["1|3"]],
  [{ "field.exclude.list": "a,id" }, "t", ["1|3"]],
  [{ "table.name.format": "former" }, "former", ["1|2|3"]],
  [{ "table.name.format": "former", "collection.name.format": "copy" }, "copy", ["1|2|3"]],
])("DebeziumJdbcSink with %j fills the table %s with %j", async (settings, table, rows) => {
  const db = await sqliteDatabase();
  const sink = await sinkTask(debeziumJdbcSink, db.url, {
    "insert.mode": "upsert",
    "primary.key.mode": "record_key",
    "schema.evolution": "basic",
    "delete.enabled": "true",
    "truncate.enabled": "true",
    ...settings,
  });
  await sink.put(event("c", 8), event("t", null), event("c", 1), event("u", 1, { a: 2, b: 3 }));
  await sink.put(event("u", 9, { a: "__debezium_unavailable_value" }), event("c", 9), event("d", 9));
  expect([await db.rows(`SELECT * FROM ${table}`), sink.reasons]).toEqual([rows, []]);
});
