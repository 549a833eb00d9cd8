import { type ConnectValue, DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { type Settings, configOf } from "../../../test/jdbc.ts";
import type { Database, SqlValue } from "../database.ts";
import { columnReader, readerForValues } from "./column-reader.ts";
import { SOURCE_SETTINGS } from "./source-settings.ts";

type Value = Exclude<SqlValue, null>;

/** `declared` is a type such as `int4`, `int4[]` or `numeric(8,2)`. */
function readerOf(dialect: Database["dialect"], declared: string, settings: Settings = {}, truncated: string[] = []) {
  const [precision = null, scale = null] = /\((.*)\)/.exec(declared)?.[1]!.split(",").map(Number) ?? [];
  const column = { type: declared.replace(/[([].*/, ""), isArray: declared.endsWith("[]"), precision, scale };
  const config = configOf(SOURCE_SETTINGS, settings);
  return columnReader(dialect, column, { config, onTruncation: (exact) => void truncated.push(exact) })!;
}

const logical = (type: Schema["type"], name: string): Schema => ({ type, name, version: 1 });

test.each<[Database["dialect"], string, Schema["type"], Value[], ConnectValue[]]>([
  ["postgresql", "bool", "boolean", ["t", "f"], [true, false]],
  ["postgresql", "int2", "int16", ["-32768"], [-32_768]],
  ["postgresql", "int4", "int32", ["5"], [5]],
  ["postgresql", "int8", "int64", ["9007199254740991", "9007199254740992"], [2 ** 53 - 1, 2n ** 53n]],
  ["postgresql", "oid", "int64", ["4294967295"], [2 ** 32 - 1]],
  ["postgresql", "float4", "float32", ["0.5"], [0.5]],
  ["postgresql", "float8", "float64", ["NaN", "-Infinity", "1e+100", "-0"], [NaN, -Infinity, 1e100, -0]],
  ["postgresql", "bytea", "bytes", ["\\x00ff"], [Buffer.of(0, 255)]],
  ["postgresql", "int4[]", "string", ["{1}"], ["{1}"]],
  ["postgresql", "interval", "string", ["P1D"], ["P1D"]],
  ["postgresql", "my_timestamp", "string", ["(1)"], ["(1)"]],
  ["sqlite", "boolean", "boolean", [1n, 0n, "TRUE", "false"], [true, false, true, false]],
  ["sqlite", "tinyint", "int64", [300n], [300]],
  ["sqlite", "double", "float64", [1.5, 2n ** 53n, Infinity], [1.5, 2 ** 53, Infinity]],
  ["sqlite", "longblob", "bytes", [Buffer.of(255), "a"], [Buffer.of(255), Buffer.from("a")]],
  ["sqlite", "varchar", "string", ["a", 1n], ["a", "1"]],
])("%s %s is read as %s", (dialect, declared, type, stored, values) => {
  const { schema, read } = readerOf(dialect, declared);
  expect([schema, stored.map(read)]).toEqual([{ type }, values]);
});

test.each<[string, Value]>([
  ["integer", 1.5],
  ["integer", ""],
  ["decimal(2,0)", 128n],
  ["decimal(20,2)", "NaN"],
  ["real", 2n ** 53n + 1n],
  ["real", "many"],
  ["real", ""],
  ["real", " "],
  ["real", "0x10"],
  ["real", Buffer.of()],
  ["text", Buffer.of(255)],
  ["boolean", 2n],
  ["date", "2024-03-15 10:00"],
  ["time", "noon"],
  ["timestamp", "2263-01-01"],
])("a %s column fails for %o instead of altering it (IO143)", (declared, value) => {
  const { read } = readerOf("sqlite", declared, {
    "numeric.mapping": "best_fit",
    "timestamp.granularity": "nanos_long",
  });
  expect(() => read(value)).toThrow("it is not");
});

test.each([
  ["numeric", "string string string float64"],
  ["numeric(2,0)", "bytes int8 int8 int8"],
  ["numeric(2,-1)", "bytes int16 int16 int16"],
  ["numeric(4,0)", "bytes int16 int16 int16"],
  ["numeric(5,0)", "bytes int32 int32 int32"],
  ["numeric(9,0)", "bytes int32 int32 int32"],
  ["numeric(10,0)", "bytes int64 int64 int64"],
  ["numeric(18,0)", "bytes int64 int64 int64"],
  ["numeric(19,0)", "bytes bytes bytes bytes"],
  ["numeric(15,1)", "bytes bytes float64 float64"],
  ["numeric(16,1)", "bytes bytes bytes float64"],
])("by numeric.mapping, %s is %s", (declared, types) => {
  const readers = ["none", "precision_only", "best_fit", "best_fit_eager_double"].map((mapping) =>
    readerOf("postgresql", declared, { "numeric.mapping": mapping }),
  );
  expect(readers.map(({ schema }) => schema.type).join(" ")).toBe(types);
});

test("only best_fit_eager_double rounds a decimal (IO143)", () => {
  const parameters = { scale: "0", "connect.decimal.precision": "8" };
  expect(readerOf("postgresql", "numeric(8,0)").schema).toEqual({ ...logical("bytes", DECIMAL), parameters });
  const eager = readerOf("postgresql", "numeric", { "numeric.mapping": "best_fit_eager_double" });
  expect(eager.read("0.10000000000000000001")).toBe(0.1);
});

test.each<[string, Schema, ConnectValue]>([
  ["connect_logical", logical("int64", TIMESTAMP), -1],
  ["micros_long", logical("int64", "io.debezium.time.MicroTimestamp"), -2],
  ["nanos_long", logical("int64", "io.debezium.time.NanoTimestamp"), -2000],
  ["micros_string", { type: "string" }, "-2"],
  ["nanos_string", { type: "string" }, "-2000"],
  ["micros_iso_datetime_string", { type: "string" }, "1969-12-31T23:59:59.999998"],
  ["nanos_iso_datetime_string", { type: "string" }, "1969-12-31T23:59:59.999998000"],
])("a local timestamp is read with timestamp.granularity=%s", (granularity, schema, value) => {
  const settings = { "timestamp.granularity": granularity, "db.timezone": "Asia/Tokyo" };
  const reader = readerOf("postgresql", "timestamp", settings);
  expect([reader.schema, reader.read("1970-01-01 08:59:59.999998")]).toEqual([schema, value]);
});

test.each([
  ["timestamp", "UTC", "1970-01-01 00:00:00.000001", "MicroTimestamp", 1],
  ["timestamp", "UTC", "infinity", "MicroTimestamp", 9_223_372_036_825_200_000n],
  ["timestamp", "Asia/Tokyo", "1970-01-01 09:00:00.5", "ZonedTimestamp", "1970-01-01T00:00:00.500000Z"],
  ["timestamptz", "UTC", "0044-03-15 12:00:00+00 BC", "ZonedTimestamp", "-0043-03-15T12:00:00.000000Z"],
  ["timestamptz", "UTC", "-infinity", "ZonedTimestamp", "-infinity"],
])("by default, a %s in %s is exact: %s", (type, zone, text, name, value) => {
  const { schema, read } = readerOf("postgresql", type, { "db.timezone": zone });
  expect([schema.name, read(text)]).toEqual([`io.debezium.time.${name}`, value]);
});

test("a date ignores db.timezone", () => {
  const { schema, read } = readerOf("postgresql", "date", { "db.timezone": "Asia/Tokyo" });
  expect([schema, read("1970-01-03")]).toEqual([logical("int32", DATE), 2]);
});

test("a time keeps its microseconds, or reports its exact text (IO144)", () => {
  const truncated: string[] = [];
  const times = ["00:00:01.002", "00:00:01.002003"];
  const millis = readerOf("postgresql", "time", { "vitrine.defaults": "0.6" }, truncated);
  const micros = readerOf("postgresql", "time", {}, truncated);
  expect([millis.schema, ...times.map(millis.read)]).toEqual([logical("int32", TIME), 1002, 1002]);
  expect([micros.schema, micros.read(times[1]!)]).toEqual([logical("int64", "io.debezium.time.MicroTime"), 1_002_003]);
  expect(truncated).toEqual([times[1]]);
});

test.each(["", "any"])("the values decide for a SQLite column of the type %j", (declared) => {
  expect(readerOf("sqlite", declared)).toBeNull();
});

test.each<[SqlValue[], SqlValue[] | undefined, string]>([
  [[null], undefined, "string"],
  [[null], [1n], "int64"],
  [[null, 1n], undefined, "int64"],
  [[1n], [1.5], "float64"],
  [[1n, 1.5], [1n], "float64"],
  [[1.5, "a"], undefined, "string"],
  [["a", Buffer.of(1)], undefined, "bytes"],
])("the untyped values %o after %o are %s", (values, earlier, type) => {
  expect(readerForValues(values, earlier && readerForValues(earlier, undefined)).schema).toEqual({ type });
});
