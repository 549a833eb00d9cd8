import { expect, test } from "vitest";
import { EARLIER, type Settings, configOf, typeOf } from "../../../test/cdc-samples.ts";
import { columnDefault } from "./column-default.ts";
import { columnKind } from "./column-kind.ts";
import { UnrepresentableValue } from "./value-kind.ts";

/** With Debezium's default for intervals. */
const kindOf = (type: string, settings: Settings = {}) =>
  columnKind(typeOf(type), configOf({ "interval.handling.mode": "numeric", ...settings }))!;
const hex = (text: string) => Buffer.from(text, "hex");
const handling = (name: string) => (mode: string) => ({ [`${name}.handling.mode`]: mode });
const [decimal, binary] = [handling("decimal"), handling("binary")];
const time = (mode: string) => ({ "time.precision.mode": mode });
const [ISO, MAP, SPELLED] = [time("isostring"), handling("hstore")("map"), handling("interval")("string")];
const LEGACY = { "legacy.types.enabled": "true" };
const UNKNOWN = { "include.unknown.datatypes": "true" };

/** `TYPE`, `TYPE group.DebeziumName` or `TYPE ConnectName`. */
function schemaOf(text: string, more: object = {}) {
  const [type, name] = text.split(" ");
  const prefix = name?.includes(".") ? "io.debezium" : "org.apache.kafka.connect.data";
  return { type, ...(name && { name: `${prefix}.${name}`, version: 1 }), ...more };
}
const field = (name: string, type: string, optional?: true) => ({ field: name, schema: { type, optional } });
const arrayOf = (item: string) => ({ type: "array", items: schemaOf(item, { optional: true }) });
const fixed = (scale: string, precision?: string) =>
  schemaOf("bytes Decimal", { parameters: { scale, "connect.decimal.precision": precision } });
const BITS = schemaOf("bytes data.Bits", { parameters: { length: "12" } });
const VARIABLE = schemaOf("struct data.VariableScaleDecimal", {
  doc: "Variable scaled decimal",
  fields: [field("scale", "int32"), field("value", "bytes")],
});
const POINT = schemaOf("struct data.geometry.Point", {
  doc: "Geometry (POINT)",
  fields: [field("x", "float64"), field("y", "float64"), field("wkb", "bytes", true), field("srid", "int32", true)],
});
const point = (x: number, y: number, doubles: string) => ({ x, y, wkb: hex(`0101000000${doubles}`), srid: null });
const STRING_MAP = { type: "map", keys: { type: "string" }, values: { type: "string", optional: true } };
const [NOON, ISO_NOON, EPOCH] = ["1970-01-02 12:00:00.25", "1970-01-02T12:00:00.25", "1970-01-01T00:00:00Z"];

test.each<[types: string, settings: Settings, schema: string | object, text: string, value: unknown, zero: unknown]>([
  ["bool", {}, "boolean", "t", true, false],
  ["int2", {}, "int16", "-7", -7, 0],
  ["int4", {}, "int32", "7", 7, 0],
  ["int8 oid", {}, "int64", "7", 7, 0],
  ["float4", {}, "float32", "1.5", 1.5, 0],
  ["float8", {}, "float64", "-Infinity", -Infinity, 0],
  ["json jsonb", {}, "string data.Json", "[1]", "[1]", ""],
  ["xml", {}, "string data.Xml", "<a/>", "<a/>", ""],
  ["uuid", {}, "string data.Uuid", "x", "x", ""],
  ["ltree", {}, "string data.Ltree", "a.b", "a.b", ""],
  ["tsvector", {}, "string data.Tsvector", "'a'", "'a'", ""],
  ["text varchar bpchar char name citext inet cidr macaddr macaddr8 varbit bit", UNKNOWN, "string", "01", "01", ""],
  ["int4range int8range numrange daterange tsrange tstzrange", UNKNOWN, "string", "empty", "empty", ""],
  ["enum", {}, schemaOf("string data.Enum", { parameters: { allowed: "calm,glad" } }), "calm", "calm", ""],
  ["point", {}, POINT, "(1,-2)", point(1, -2, "000000000000f03f00000000000000c0"), point(0, 0, "00".repeat(16))],
  ["bit(1)", {}, "boolean", "1", true, false],
  ["bit(12)", {}, BITS, "000100000010", hex("0201"), hex("")],
  ["bytea", {}, "bytes", "\\xfbff", hex("fbff"), hex("")],
  ["bytea", binary("hex"), "string", "\\xfbff", "fbff", ""],
  ["bytea", binary("base64"), "string", "\\xfbff", "+/8=", ""],
  ["bytea", binary("base64-url-safe"), "string", "\\xfbff", "-_8=", ""],
  ["hstore", {}, "string data.Json", '"b"=>"1", "a"=>NULL', '{"b":"1","a":null}', "{}"],
  ["hstore", MAP, STRING_MAP, String.raw`"a"=>NULL, "\""=>"\\", ""=>"NULL"`, { a: null, '"': "\\", "": "NULL" }, {}],
  ["numeric", {}, VARIABLE, "-1.20", { scale: 2, value: hex("88") }, { scale: 0, value: hex("00") }],
  ["numeric(5,2)", {}, fixed("2", "5"), "2.56", hex("0100"), hex("00")],
  ["numeric(5,-2)", {}, fixed("-2", "5"), "1200", hex("0c"), hex("00")],
  ["numeric numeric(5,2)", decimal("double"), "float64", "2.50", 2.5, 0],
  ["numeric numeric(5,-2)", decimal("string"), "string", "100", "100", "0"],
  ["numeric(5,2) money", decimal("string"), "string", "2.50", "2.50", "0.00"],
  ["money", { "money.fraction.digits": "3" }, fixed("3"), "$0.01", hex("0a"), hex("00")],
  ["date", {}, "int32 time.Date", "1969-12-31", -1, 0],
  ["date", time("connect"), "int32 Date", "1971-01-01", 365, 0],
  ["date", ISO, "string time.IsoDate", "9999-01-02", "9999-01-02Z", "1970-01-01Z"],
  ["time time(4)", {}, "int64 time.MicroTime", "01:02:03.0004", 3_723_000_400, 0],
  ["time(0) time(3)", {}, "int32 time.Time", "24:00:00", 86_400_000, 0],
  ["time(3)", time("adaptive_time_microseconds"), "int64 time.MicroTime", "00:00:01", 1_000_000, 0],
  ["time", time("connect"), "int32 Time", "00:00:01.0019", 1_001, 0],
  ["time", ISO, "string time.IsoTime", "01:02:03", "01:02:03Z", "00:00:00Z"],
  ["timetz", {}, "string time.ZonedTime", "01:00:00.25+05:30", "19:30:00.25Z", "00:00:00Z"],
  ["timestamp timestamp(4)", {}, "int64 time.MicroTimestamp", NOON, 129_600_250_000, 0],
  ["timestamp(3)", {}, "int64 time.Timestamp", NOON, 129_600_250, 0],
  ["timestamp(3)", time("microseconds"), "int64 time.MicroTimestamp", NOON, 129_600_250_000, 0],
  ["timestamp", time("connect"), "int64 Timestamp", NOON, 129_600_250, 0],
  ["timestamp", ISO, "string time.IsoTimestamp", NOON, `${ISO_NOON}Z`, EPOCH],
  ["timestamptz", {}, "string time.ZonedTimestamp", `${NOON}+00`, `${ISO_NOON}0000Z`, EPOCH],
  ["interval", {}, "int64 time.MicroDuration", "P1Y2M3DT4H5M6.5S", ((14 * 30.4375 + 3) * 86_400 + 14_706.5) * 1e6, 0],
  ["interval", SPELLED, "string time.Interval", "P1D", "P0Y0M1DT0H0M0S", "P0Y0M0DT0H0M0S"],
  ["int4[]", {}, arrayOf("int32"), "[0:1]={1,NULL}", [1, null], []],
  ["circle circle[] money[] name[] interval[] bit[] varbit[] xml[] point[]", {}, "string", "{}", "{}", ""],
  ["circle box[]", UNKNOWN, "bytes", "{}", hex("7b7d"), hex("")],
  ["circle[]", UNKNOWN, arrayOf("bytes"), "{a}", [hex("61")], []],
  ["enum inet[] hstore money bit(1) point ltree tsvector", LEGACY, "string", "1", "1", ""],
  ["hstore", { ...LEGACY, ...MAP }, STRING_MAP, "", {}, {}],
  ["timetz", LEGACY, "string time.ZonedTime", "01:00:00+02", "01:00:00+02", "00:00:00Z"],
  ["interval", LEGACY, "string time.Interval", "P1D", "P1D", "PT0S"],
  ["timestamptz[]", LEGACY, arrayOf("string time.ZonedTimestamp"), `{"${NOON}1",NULL}`, [`${ISO_NOON}1Z`, null], []],
  ["int4", LEGACY, "int32", "1", 1, 0],
])("%s with %j has Debezium's schema and values (IO54 IO54a)", (types, settings, schema, text, value, zero) => {
  for (const type of types.split(" ")) {
    const kind = kindOf(type, settings);
    expect([kind.schema, kind.read(text), kind.zero], type).toEqual([
      typeof schema === "string" ? schemaOf(schema) : schema,
      value,
      zero,
    ]);
  }
});

test.each<[string, string, unknown, Settings?]>([
  ["bool", "f", false],
  ["bit(1)", "0", false],
  ["bit(12)", "000000000000", hex("")],
  ["bit(12)", "000010000000", hex("80")],
  ["int8", "9007199254740991", 2 ** 53 - 1],
  ["int8", "9007199254740993", 2n ** 53n + 1n],
  ["int8", "9223372036854775807", 2n ** 63n - 1n],
  ["int8", "-9223372036854775808", -(2n ** 63n)],
  ["numeric", "12", { scale: 0, value: hex("0c") }],
  ["numeric", "NaN", NaN, decimal("double")],
  ["date", "infinity", 2_147_483_647],
  ["date", "-infinity", -2_147_483_648],
  ["date", "-infinity", "-infinity", ISO],
  ["date", "0001-01-01 BC", "0000-01-01Z", ISO],
  ["date", "0044-03-15 BC", "-0043-03-15Z", ISO],
  ["date", "5874897-12-31", "+5874897-12-31Z", ISO],
  ["date", "5874897-12-31", 2_147_483_493 - 2_440_588],
  ["timestamp", "infinity", 9_223_372_036_825_200_000n],
  ["timestamp(3)", "-infinity", -9_223_372_036_832_400n],
  ["timestamptz", "infinity", "infinity"],
  ["timestamptz(0)", "1970-01-01 00:00:00+00", EPOCH],
  ["timestamptz", "1970-01-01 00:00:00+00", EPOCH, LEGACY],
  ["timetz", "24:00:00+00", "24:00:00Z"],
  ["timetz", "23:00:00-02", "01:00:00Z"],
  ["interval", "P-10Y-11M-12DT-13H-14M-15.5S", "P-10Y-11M-12DT-13H-14M-15.5S", SPELLED],
  ["interval", "PT5M", "P0Y0M0DT0H5M0S", SPELLED],
  ["interval", "PT0.000001S", 1],
  ["text[]", '{"{{"}', ["{{"]],
])("the %s value %s keeps its meaning (IO54)", (type, text, value, settings = {}) => {
  expect(kindOf(type, settings).read(text)).toEqual(value);
});

test.each<[string, string, Settings?]>([
  ["numeric", "NaN"],
  ["numeric", "9".repeat(400), decimal("double")],
  ["int4[]", "{{1},{2}}"],
  ["int4[]", "[0:0][1:1]={{1}}"],
  ["timestamp", "294276-12-31 23:59:59"],
  ["timestamp", "294247-01-10 04:00:25.2"],
  ["timestamptz", "2020-01-01 00:00:00+02"],
  ["interval", "infinity"],
  ["interval", "P-178000000Y"],
])("a value of %s that its schema cannot hold is not altered to fit (IO55) %#", (type, text, settings = {}) => {
  expect(() => kindOf(type, settings).read(text)).toThrow(UnrepresentableValue);
});

test.each([
  ["interval", "PT25H", "P1D"],
  ["timetz", "01:00:00+00", "01:00:00+02"],
  ["int4[]", "{1}", "[0:0]={1}"],
  ["timetz[]", "{01:00:00+00}", "{NULL,01:00:00+02}"],
])("the form of %s preserves %s, and alters %s (IO144)", (type, exact, altered) => {
  expect([exact, altered].map(kindOf(type).isAltered!)).toEqual([false, true]);
});

test("domains are text in arrays and with legacy types, and money has the server's scale", () => {
  const domain = { ...typeOf("int4"), isDomain: true };
  expect(columnKind({ ...typeOf(""), element: domain }, configOf())!.read("{1}")).toBe("{1}");
  expect(columnKind(domain, configOf(LEGACY))!.read("1")).toBe("1");
  expect(columnKind({ ...typeOf("money"), scale: 3 }, configOf(decimal("string")))!.read("1,234")).toBe("1.234");
  expect(columnDefault("1", domain, kindOf("int4"))).toBeUndefined();
});

test.each<[string, string, unknown]>([
  ["bool", "true", true],
  ["bool", "false", false],
  ["bool bit(1)", "f()", false],
  ["int2 int4 int8 float4 float8", "42", 42],
  ["int4 float8", "'-12'::integer", -12],
  ["int4 float8 date timestamp time interval", "nextval('s'::regclass)", 0],
  ["date", "CURRENT_DATE", 0],
  ["timestamptz(0)", "(now() + '1 day'::interval)", EPOCH],
  ["float8", "'1.25e+30'::double precision", 1.25e30],
  ["float8", "'1e30'::double precision", 1e30],
  ["numeric(5,2)", "1.25", hex("7d")],
  ["text enum", "'rock ''n'' roll'::text", "rock 'n' roll"],
  ["text varchar", "''''''''::text", "'''"],
  ["text varchar bpchar xml enum", "'it''s'::character varying(8)", "it's"],
  ["text", "md5('a'::text)", ""],
  ["json jsonb", "f()", "{}"],
  ["varbit", "'01'::\"bit\"", "01"],
  ["varbit", "f()", "0"],
  ["uuid", "gen_random_uuid()", "00000000-0000-0000-0000-000000000000"],
  ["time(0)", "'00:00:02'::time without time zone", 2_000],
  ["int4 bool varbit", "1.51", undefined],
  ["time float8", "'1970-01-01 00:00:02'::timestamp", undefined],
  ["int4 text", "(1 + abs(2))", undefined],
  ["text", "('a'::text || 'b'::text)", undefined],
  ["numeric numeric(5,1) money", "1.25", undefined],
  ["enum bytea", "f()", undefined],
])("a column of %s with DEFAULT %s has the default %j", (types, expression, expected) => {
  for (const type of types.split(" "))
    expect(columnDefault(expression, typeOf(type), kindOf(type)), type).toEqual(expected);
});

test("an interval is exact by default, and microseconds for a stored connector", () => {
  const read = (settings: Settings) => columnKind(typeOf("interval"), configOf(settings))!.read("P1M");
  expect([read({}), read(EARLIER)]).toEqual(["P0Y1M0DT0H0M0S", 30.4375 * 86_400e6]);
});
