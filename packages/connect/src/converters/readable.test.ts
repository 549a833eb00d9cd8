/** CN55, CN57, CN58: decimals, times and nulls in the converters that write no schema. */
import { expect, test } from "vitest";
import { type ConnectValue, DATE, DECIMAL, type Schema, type SchemaAndValue, TIMESTAMP } from "../plugin/index.ts";
import { withConverterDefaults } from "../thread/converter-defaults.ts";
import { CONVERTERS } from "./index.ts";

type Settings = Record<string, string>;
type Part = "key" | "value" | "header";

const open = (name: string, settings: Settings, of: Part) =>
  CONVERTERS.find(({ aliases }) => aliases?.includes(name))!.create(new Map(Object.entries(settings)), of);
const textOf = (name: string, data: SchemaAndValue, settings: Settings = {}, of: Part = "value") =>
  Buffer.from(open(name, settings, of).fromConnect("t", data) as Uint8Array).toString();

const PLAIN = { "schemas.enable": "false" };
const struct = (fields: Record<string, Schema>): Schema => ({
  type: "struct",
  fields: Object.entries(fields).map(([field, schema]) => ({ field, schema })),
});
const decimal = (scale: number): Schema => ({ type: "bytes", name: DECIMAL, parameters: { scale: String(scale) } });
const time = (name: string, type: Schema["type"] = "int64"): Schema => ({ type, name: `io.debezium.time.${name}` });
const VARIABLE: Schema = {
  ...struct({ scale: { type: "int32" }, value: { type: "bytes" } }),
  name: "io.debezium.data.VariableScaleDecimal",
};
const BYTES_1250 = Uint8Array.of(4, 0xe2);

test.each<[string, Schema, ConnectValue]>([
  ["12.50", decimal(2), BYTES_1250],
  ["0.000000001250", decimal(12), BYTES_1250],
  ["125000", decimal(-2), BYTES_1250],
  ["1250E-20000", decimal(20_000), BYTES_1250],
  ["1.25", VARIABLE, { scale: 2, value: Uint8Array.of(125) }],
  ['"2024-03-15"', { type: "int32", name: DATE }, 19_797],
  ['"1970-01-01T00:00:00.500Z"', { type: "int64", name: TIMESTAMP }, 500],
  ['"1970-01-01T00:00:00.5"', time("Timestamp"), 500],
  ['"2024-03-01T10:00:00.000000001"', time("NanoTimestamp"), 1_709_287_200_000_000_001n],
  ['"24:00:00"', time("MicroTime"), 86_400_000_000],
  ['"-infinity"', time("Date", "int32"), -(2 ** 31)],
])("%s is written alike alone, in a struct, an array and a map", (text, schema, value) => {
  const nested = {
    schema: struct({ a: schema, b: { type: "array", items: schema }, c: { type: "map", values: schema } }),
    value: { a: value, b: [value], c: { d: value } },
  };
  const expected = `{"a":${text},"b":[${text}],"c":{"d":${text}}}`;
  expect([textOf("Json", { schema, value }, PLAIN), textOf("Json", nested, PLAIN)]).toEqual([text, expected]);
  expect(textOf("String", { schema, value }, {}, "key")).toBe(text.replaceAll('"', ""));
  expect([textOf("String", nested, {}, "key"), textOf("SimpleHeader", nested, {}, "header")]).toEqual([
    expected,
    expected,
  ]);
});

const ROW = {
  schema: struct({ a: decimal(2), b: VARIABLE, c: time("Date", "int32") }),
  value: { a: BYTES_1250, b: { scale: 1, value: BYTES_1250 }, c: 19_797 },
};
const ENCODED = '{"a":"BOI=","b":{"scale":1,"value":"BOI="},"c":19797}';

test("equal decimals of a key have one text", () => {
  expect(textOf("Json", ROW, PLAIN)).toBe('{"a":12.50,"b":125.0,"c":"2024-03-15"}');
  expect(textOf("Json", ROW, PLAIN, "key")).toBe('{"a":12.50,"b":125,"c":"2024-03-15"}');
});

test.each<[Settings, string]>([
  [{ "vitrine.defaults": "0.6" }, ENCODED],
  [{ "decimal.format": "base64", "time.format": "numeric" }, ENCODED],
  [{ "decimal.format": "NUMERIC" }, '{"a":12.50,"b":{"scale":1,"value":"BOI="},"c":"2024-03-15"}'],
])("%j gives Kafka's forms", (settings, text) => {
  const texts = [textOf("Json", ROW, { ...PLAIN, ...settings }), textOf("String", ROW, settings, "key")];
  expect([...texts, textOf("SimpleHeader", ROW, settings, "header")]).toEqual([text, text, text]);
});

test("JSON with its schema stays Kafka's", () => {
  expect(textOf("Json", ROW).split('"payload":')[1]).toBe(`${ENCODED}}`);
});

test("Debezium's placeholder for an unchanged value does not become a number or dates", () => {
  const bytes = Buffer.from("__debezium_unavailable_value");
  const schema = struct({ a: decimal(2), b: VARIABLE, c: { type: "array", items: time("Date", "int32") } });
  const data = { schema, value: { a: bytes, b: { scale: 0, value: bytes }, c: [...bytes] } };
  expect(textOf("Json", data, PLAIN)).toBe(textOf("Json", data, { ...PLAIN, "vitrine.defaults": "0.6" }));
});

test("the decimals of a record with a type header keep their zeros on the way to a sink", async () => {
  const text = '{"a":12.50,"b":[0.0000001,3.0],"c":-0.0,"d":1e+21}';
  const headers = [{ key: "__vitrine.value.types", value: Buffer.from("a=Decimal:2") }];
  const read = await open("Json", PLAIN, "value").toConnect("t", Buffer.from(text), headers);
  expect(read.value).toMatchObject({ a: 12.5, b: [1e-7, 3] });
  expect(textOf("Json", read, PLAIN)).toBe(text);
});

test.each<[Settings, string]>([
  [{}, "null"],
  [{ "replace.null.with.default": "true" }, "5"],
  [{ "vitrine.defaults": "0.6" }, "5"],
])("with %j, a null field that has a default is %s", (settings, text) => {
  const data = { schema: struct({ a: { type: "int32", optional: true, default: 5 } }), value: { a: null } };
  expect(textOf("Json", data, { ...PLAIN, ...settings })).toBe(`{"a":${text}}`);
});

test("a source's setting changes only the defaults of its converters", () => {
  const use = (...settings: [string, string][]) => ({
    within: "",
    plugin: { name: "", module: null },
    settings: new Map(settings),
  });
  const errors = { tolerate: false, retryTimeoutMs: 0, retryDelayMaxMs: 1, log: false };
  const pipeline = { key: use(), value: use(["a", "own"]), header: use(), transforms: [], errors };
  const converterDefaults = { given: { a: "implied" }, absent: { b: "implied" } };
  const { key, value } = withConverterDefaults(
    { pipeline, settings: new Map([["given", "x"]]) },
    { converterDefaults },
  );
  expect([[...key.settings], [...value.settings]]).toEqual([[["a", "implied"]], [["a", "own"]]]);
});
