import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type ConnectValue, type Converter, DECIMAL, parseJson, type Schema, TIMESTAMP } from "@vitrine/connect/plugin";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RegistryServer, serveRegistry } from "../../../test/registry-server.ts";
import converters from "../index.ts";

let server: RegistryServer;
beforeAll(async () => void (server = await serveRegistry()));
afterAll(() => server[Symbol.asyncDispose]());

function open(settings: Readonly<Record<string, string>> = {}): Converter {
  return converters[0]!.create(new Map(Object.entries({ "schema.registry.url": server.url, ...settings })), "value");
}

const struct = (name: string, fields: Readonly<Record<string, Schema>>): Schema => ({
  type: "struct",
  name,
  fields: Object.entries(fields).map(([field, schema]) => ({ field, schema })),
});
const decimal = (scale: number, precision?: number): Schema => ({
  type: "bytes",
  name: DECIMAL,
  version: 1,
  parameters: { scale: String(scale), ...(precision && { "connect.decimal.precision": String(precision) }) },
});

async function register(topic: string, fields: Readonly<Record<string, unknown>>) {
  const list = Object.entries(fields).map(([name, type]) => ({ name, type }));
  const schema = JSON.stringify({ type: "record", name: "Row", fields: list });
  const [, body] = await server.registry.call("POST", `/subjects/${topic}-value/versions`, { schema });
  return body as { readonly id: number };
}

async function roundTrip(converter: Converter, topic: string, schema: Schema | null, value: ConnectValue) {
  return converter.toConnect(topic, await converter.fromConnect(topic, { schema, value }));
}

test("IO93 IO102 a Debezium envelope keeps its names, defaults, logical types and nulls", async () => {
  const row = struct("shop.public.orders.Value", {
    id: { type: "int32", default: 0 },
    status: {
      type: "string",
      optional: true,
      name: "io.debezium.data.Enum",
      version: 1,
      parameters: { allowed: "new,paid" },
      default: "new",
    },
    total: { ...decimal(2, 10), default: Buffer.from("09") },
    tiny: decimal(5, 3),
    thousands: decimal(-3, 2),
    ratio: { type: "float64", default: Number.NaN },
    small: { type: "int16", optional: true },
    at: { type: "int64", name: "io.debezium.time.MicroTimestamp", version: 1, default: 0 },
    free: struct("io.debezium.data.VariableScaleDecimal", { scale: { type: "int32" }, value: { type: "bytes" } }),
    tags: { type: "array", items: { type: "string", optional: true }, optional: true, default: ["a"] },
  });
  const optionalRow = { ...row, optional: true };
  const schema = { ...struct("shop.public.orders.Envelope", { before: optionalRow, after: optionalRow }), version: 2 };
  const after = {
    id: 1,
    status: null,
    total: Buffer.from("12"),
    tiny: Buffer.of(0x80),
    thousands: Buffer.of(42),
    ratio: -0,
    small: -32768,
    at: 2n ** 63n - 1n,
    free: { scale: 3, value: Buffer.of(0xff, 0) },
    tags: null,
  };
  const value = { before: null, after };
  expect(await roundTrip(open(), "cdc", schema, value)).toEqual({ schema, value });
  const replaced = await roundTrip(open({ "ignore.default.for.nullables": "false" }), "cdc", schema, value);
  expect(replaced.value).toMatchObject({ after: { status: "new", tags: ["a"] } });
});

test("IO101 IO102 use.schema.id writes with that schema, and rescales exactly or rejects", async () => {
  const sum = { type: "bytes", logicalType: "decimal", precision: 6, scale: 3 };
  const { id } = await register("chosen", { sum, at: ["null", { type: "long", logicalType: "timestamp-micros" }] });
  await register("other", { n: "int" });
  const converter = open({ "use.schema.id": String(id) });
  const write = async (of: Schema, bytes: Uint8Array, at: Schema = { type: "int64" }) =>
    (await roundTrip(converter, "other", struct("Row", { sum: of, at }), { sum: bytes, at: 5 })).value;
  expect(await write(decimal(2), Buffer.of(12))).toEqual({ sum: Buffer.of(120), at: 5 });
  await expect(write(decimal(4), Buffer.of(12))).rejects.toThrow('/sum: "0.0012" has more decimal places');
  await expect(write(decimal(3), Buffer.of(1), { type: "int64", name: TIMESTAMP })).rejects.toThrow(
    "/at: the record has timestamp-millis, but the registered schema has timestamp-micros",
  );
  const plain = await roundTrip(converter, "other", null, { sum: "0.12", at: null });
  expect(plain.value).toEqual({ sum: Buffer.of(120), at: null });
  const long = parseJson('{"sum":0.12000000000000000001,"at":null}');
  await expect(roundTrip(converter, "other", null, long)).rejects.toThrow("more decimal places");
});

test("IO101 latest.cache.ttl.sec picks up a new version", async () => {
  const converter = open({ "use.latest.version": "true", "latest.cache.ttl.sec": "0" });
  for (const type of ["int", "long"]) {
    const { id } = await register("ttl", { count: type });
    expect(Buffer.from((await converter.fromConnect("ttl", { value: { count: 1 } }))!).readUInt32BE(1)).toBe(id);
  }
});

test("IO101 a GUID in a header names the schema, even if the value begins like a prefix", async () => {
  const { id } = await register("headers", { raw: { type: "fixed", name: "Raw", size: 5 } });
  const guid = createHash("md5").update(server.registry.known.state.schema(".", id)!.content.text).digest("hex");
  const headers = [{ key: "__value_schema_id", value: Buffer.from(`01${guid}`, "hex") }];
  const raw = Buffer.of(0, 0, 0, 0, 1);
  expect((await open().toConnect("headers", raw, headers)).value).toEqual({ raw });
});

test.each([
  ["use.latest.with.metadata", "major=1"],
  ["use.schema.guid", "0b0b0b0b-0b0b-0b0b-0b0b-0b0b0b0b0b0b"],
  ["use.schema.id", "seven"],
  ["value.schema.id.serializer", "io.confluent.kafka.serializers.schema.id.HeaderSchemaIdSerializer"],
  ["context.name.strategy", "com.example.ByTopic"],
  ["rule.executors", "encrypt"],
  ["generalized.sum.type.support", "true"],
])("IO101 %s=%s is rejected", (name, value) => expect(() => open({ [name]: value })).toThrow(name));

test("IO101 scrub.invalid.names and connect.meta.data shape the registered schema", async () => {
  const converter = open({ "scrub.invalid.names": "true", "connect.meta.data": "false" });
  const schema = struct("my-shop.Row", { "unit price": { type: "int16" }, "1st": { type: "boolean" } });
  expect(await roundTrip(converter, "scrubbed", schema, { "unit price": 3, "1st": true })).toEqual({
    schema: struct("my_shop.Row", { unit_price: { type: "int32" }, x1st: { type: "boolean" } }),
    value: { unit_price: 3, x1st: true },
  });
});

test("IO96 a fixed decimal beside bytes in a union keeps its branch", async () => {
  const money = { type: "fixed", name: "Money", size: 2, logicalType: "decimal", precision: 4, scale: 2 };
  const { id } = await register("either", { v: ["bytes", money] });
  const read = await open().toConnect("either", Buffer.of(0, 0, 0, 0, id, 2, 0, 7));
  expect(await roundTrip(open(), "either-copy", read.schema!, read.value)).toEqual(read);
});

test("IO99 every item of an array counts for a derived schema", async () => {
  const value = { lines: [null, { n: 1, sku: null }, { n: 2.5, sku: "a" }] };
  expect((await roundTrip(open(), "lines", null, value)).value).toEqual(value);
  await expect(roundTrip(open(), "mixed", null, { n: [0.5, 2n ** 60n + 1n] })).rejects.toThrow("different types");
});

test.each([
  [503, "maintenance"],
  [401, '{"error_code":40101,"message":"Unauthorized"}'],
  [404, "default backend"],
  [200, "<html>Sign in</html>"],
  [422, '{"error_code":42205,"message":"read-only mode"}'],
])("IO100 status %d with %s is retriable, not a bad record", async (status, body) => {
  const broken = createServer((_request, reply) => reply.writeHead(status, { connection: "close" }).end(body));
  await once(broken.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void broken.close());
  const converter = open({ "schema.registry.url": `http://127.0.0.1:${(broken.address() as AddressInfo).port}` });
  await expect(converter.fromConnect("t", { value: { n: 1 } })).rejects.toMatchObject({ retriable: true });
  await expect(converter.toConnect("t", Buffer.of(0, 0, 0, 0, 1))).rejects.toMatchObject({ retriable: true });
});
