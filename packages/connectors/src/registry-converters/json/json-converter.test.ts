import { type ConnectValue, type Converter, DECIMAL, jsonOf, type Schema } from "@vitrine/connect/plugin";
import { framed } from "@vitrine/formats/codecs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RegistryServer, serveRegistry } from "../../../test/registry-server.ts";
import converters from "../index.ts";

let server: RegistryServer;
let topics = 0;
beforeAll(async () => void (server = await serveRegistry()));
afterAll(() => server[Symbol.asyncDispose]());

type Settings = Readonly<Record<string, string>>;

function open(settings: Settings = {}): Converter {
  const plugin = converters.find(({ aliases }) => aliases?.includes("JsonSchema"))!;
  return plugin.create(new Map(Object.entries({ "schema.registry.url": server.url, ...settings })), "value");
}

async function register(schema: object): Promise<{ readonly topic: string; readonly id: number }> {
  const topic = `t${topics++}`;
  const body = { schemaType: "JSON", schema: JSON.stringify(schema) };
  const [, reply] = await server.registry.call("POST", `/subjects/${topic}-value/versions`, body);
  return { topic, id: (reply as { id: number }).id };
}

const structOf = (schema: Schema): Schema => ({ type: "struct", fields: [{ field: "a", schema }] });
const objectOf = (a: object, more: object = {}) => ({ type: "object", properties: { a }, ...more });

/** The JSON of a struct with the field `a`. */
async function write(schema: Schema | null, a: ConnectValue, settings: Settings = {}): Promise<string> {
  const bytes = await open(settings).fromConnect(`t${topics++}`, { schema: schema && structOf(schema), value: { a } });
  return Buffer.from(bytes!).toString("utf8", 5);
}

async function read(schema: object, json: string, settings: Settings = {}) {
  const { topic, id } = await register(schema);
  return open(settings).toConnect(topic, framed(id, Buffer.from(json)));
}

const MONEY: Schema = { type: "bytes", name: DECIMAL, parameters: { scale: "2" } };
const JSON_MONEY = { type: "number", title: DECIMAL, "connect.type": "bytes", "connect.parameters": { scale: "2" } };
const hex = (text: string) => Buffer.from(text, "hex");
const WITH_DEFAULT: Schema = { type: "int32", optional: true, default: 5 };

test.each<[Schema | null, ConnectValue, Settings, string]>([
  [{ type: "float64" }, -0, {}, "-0.0"],
  [{ type: "float64" }, 1.2345678901234567e20, {}, "1.2345678901234567e+20"],
  [{ type: "int64" }, -(2n ** 63n), {}, "-9223372036854775808"],
  [MONEY, hex("04e2"), {}, '"BOI="'],
  [MONEY, hex("04e2"), { "decimal.format": "numeric" }, "12.50"],
  [{ ...MONEY, default: hex("7fffffffffffffffff") }, null, { "decimal.format": "NUMERIC" }, "23611832414348226068.47"],
  [WITH_DEFAULT, null, {}, "null"],
  [WITH_DEFAULT, null, { "vitrine.defaults": "0.6" }, "5"],
  [WITH_DEFAULT, null, { "replace.null.with.default": "true" }, "5"],
])("IO97 written exactly: %j", async (schema, value, settings, json) => {
  expect(await write(schema, value, settings)).toBe(`{"a":${json}}`);
});

test.each([Number.NaN, Infinity])("IO97 %d is rejected, not written as null", async (value) => {
  await expect(write({ type: "float64", optional: true }, value)).rejects.toThrow(`/a is ${value}`);
  await expect(write(null, [0.5, value])).rejects.toThrow(`/a/1 is ${value}`);
});

test.each<[object, string, ConnectValue]>([
  [JSON_MONEY, "12.5", hex("04e2")],
  [JSON_MONEY, "23611832414348226068.47", hex("7fffffffffffffffff")],
  [JSON_MONEY, '"BOI="', hex("04e2")],
  [{ type: "integer" }, "9007199254740993.0", 9007199254740993n],
  [{ type: "number" }, "0.10000000000000001", 0.1],
  [{ type: "integer" }, "1.2345678901234568e18", 1234567890123456800n],
  [{ type: "number" }, "1e23", 1e23],
  [{ type: "string", default: 7 }, '"an invalid default is dropped"', "an invalid default is dropped"],
])("IO97 read exactly with a schema: %j %s", async (schema, json, a) => {
  expect(await read(objectOf(schema), `{"a":${json}}`)).toEqual({ schema: expect.anything() as Schema, value: { a } });
});

test.each<[object, string, ConnectValue]>([
  [{ type: "string" }, '{"a":"x","extra":[1]}', { a: "x", extra: [1] }],
  [{ type: "array", items: objectOf({ type: "string" }) }, '{"a":[{"b":1}]}', { a: [{ b: 1 }] }],
  [{ type: "array" }, '{"a":[1]}', { a: [1] }],
  [{ type: "array", items: [{ type: "string" }] }, '{"a":["x",1]}', { a: ["x", 1] }],
  [{ type: "integer" }, '{"a":18446744073709551615}', { a: 18446744073709551615n }],
  [{ type: "number" }, '{"a":9007199254740993}', { a: 9007199254740993n }],
])("IO97 a value that the Connect schema cannot hold is schemaless: %j %s", async (schema, json, value) => {
  expect(await read(objectOf(schema), json)).toEqual({ schema: null, value });
});

test.each<[object, string, string]>([
  [{ type: "number" }, "1e400", "out of the range"],
  [{}, "1e-400", "out of the range"],
  [{ type: "integer" }, "1.00000000000000000001", "not int64"],
  [JSON_MONEY, "12.505", "scale 2"],
  [{ type: "string", "connect.type": "bytes" }, '"not base64!"', "not base64"],
])("IO97 rejected on reading: %j %s", async (schema, json, error) => {
  await expect(read(objectOf(schema), `{"a":${json}}`)).rejects.toThrow(new RegExp(`/a is .*${error}`));
});

test.each([
  [objectOf({ type: "number" }), '{"a":1234567890.123456789012}'],
  [objectOf({}), '{"a":[0.10000000000000000001,{"b":1.00000000000000000001}]}'],
  [{ type: "number" }, "1234567890.123456789012"],
])("IO97 a long fraction keeps its digits on its way through Connect: %j", async (schema, json) => {
  const data = await read(schema, json);
  if (typeof data.value === "object") expect(jsonOf(data.value)).toBe(json);
  const bytes = await open({ "use.latest.version": "true" }).fromConnect(`t${topics - 1}`, data);
  expect(Buffer.from(bytes!).toString("utf8", 5)).toBe(json);
});

test("IO97 an absent property that was read as null is written back as absent", async () => {
  const { topic, id } = await register(objectOf({ type: "string" }));
  const [converter, bytes] = [open({ "use.latest.version": "true" }), framed(id, Buffer.from("{}"))];
  expect(await converter.fromConnect(topic, await converter.toConnect(topic, bytes))).toEqual(bytes);
});

test("IO101 the JSON Schema converter's own settings", async () => {
  const positive = objectOf({ type: "integer", minimum: 1 });
  expect((await read(positive, '{"a":0}')).value).toEqual({ a: 0 });
  await expect(read(positive, '{"a":0}', { "json.fail.invalid.schema": "true" })).rejects.toThrow("/a must be >= 1");
  const nullable = objectOf({ type: ["integer", "null"], default: 5 });
  expect((await read(nullable, '{"a":null}', { "replace.null.with.default": "false" })).value).toEqual({ a: null });
  await write({ type: "string" }, "x", { "object.additional.properties": "false" });
  const [, text] = await server.registry.call("GET", `/subjects/t${topics - 1}-value/versions/1/schema`);
  expect(text).toContain('"additionalProperties":false');
  expect(() => open({ "decimal.format": "text" })).toThrow("decimal.format must be BASE64 or NUMERIC, not text");
});
