import { type ConnectValue, DATE, DECIMAL, parseJson, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { framed, parseSchemaText } from "@vitrine/formats/codecs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RegistryServer, serveRegistry } from "../../../test/registry-server.ts";
import converters from "../index.ts";

type Settings = Readonly<Record<string, string>>;

let server: RegistryServer;
beforeAll(async () => void (server = await serveRegistry()));
afterAll(() => server[Symbol.asyncDispose]());

const open = (settings: Settings = {}) =>
  converters
    .find(({ aliases }) => aliases?.includes("Protobuf"))!
    .create(new Map(Object.entries({ "schema.registry.url": server.url, ...settings })), "value");

const PRICE: Schema = { type: "bytes", name: DECIMAL, version: 1, parameters: { scale: "2" } };
const row = (schema: Schema, v: ConnectValue) =>
  ({ schema: { type: "struct", name: "Row", fields: [{ field: "v", schema }] }, value: { v } }) as const;

let topics = 0;

/** Registers a message with the one field `v` for a new topic. */
async function register(field: string, imports: readonly string[] = [], syntax = "proto3") {
  const topic = `t${topics++}`;
  const head = `syntax = "${syntax}"; ${imports.map((name) => `import "${name}.proto";`).join(" ")}`;
  const text = `${head} message Row { ${field}; }`;
  const [, reply] = await server.registry.call("POST", `/subjects/${topic}-value/versions`, {
    schemaType: "PROTOBUF",
    schema: text,
  });
  const { id } = reply as { id: number };
  const schema = parseSchemaText("PROTOBUF", text, []) as Exclude<ReturnType<typeof parseSchemaText>, string>;
  return {
    topic,
    id,
    read: async (json: object, settings?: Settings) =>
      open(settings).toConnect(topic, framed(id, schema.encode(json) as Uint8Array)),
    write: async (data: ReturnType<typeof row>) => {
      const bytes = await open({ "use.latest.version": "true" }).fromConnect(topic, data);
      return schema.decode(bytes!.subarray(5));
    },
  };
}

test("IO98 a value that Connect's types cannot hold is rejected, and the error names the setting", async () => {
  const big = await register("uint64 v = 1");
  await expect(big.read({ v: 2n ** 63n })).rejects.toThrow(/Row\.v is 9223372036854775808.*uint64\.handling\.mode/);
  expect(await big.read({ v: 255 }, { "uint64.handling.mode": "decimal" })).toMatchObject({
    schema: { fields: [{ schema: { name: DECIMAL } }] },
    value: { v: Buffer.from([0, 255]) },
  });
  const time = await register("google.protobuf.Timestamp v = 1", ["google/protobuf/timestamp"]);
  const v = "1970-01-01T00:00:00.001500Z";
  await expect(time.read({ v })).rejects.toThrow(/only milliseconds; set timestamp\.handling\.mode/);
  expect((await time.read({ v }, { "timestamp.handling.mode": "truncate" })).value).toEqual({ v: 1 });
  expect((await time.read({ v }, { "timestamp.handling.mode": "string" })).value).toEqual({ v });
  const unknown = { v: 1, "@unknown": "EAE=" };
  await expect(big.read(unknown)).rejects.toThrow("ignore.unknown.fields=true");
  expect((await big.read(unknown, { "ignore.unknown.fields": "true" })).value).toEqual({ v: 1 });
});

test.each([
  ["FieldMask", "field_mask", "user.displayName,photo", "user.displayName,photo"],
  ["Duration", "duration", "3s", "3s"],
  ["Value", "struct", "text", '"text"'],
])("IO98 a google.protobuf.%s from %s with the JSON %j is the string %s", async (type, file, json, text) => {
  const name = `google.protobuf.${type}`;
  const { read, write } = await register(`${name} v = 1`, [`google/protobuf/${file}`]);
  const data = row({ type: "string", name, optional: true }, text);
  expect(await read({ v: json })).toEqual(data);
  expect(await write(data)).toMatchObject({ value: { v: json } });
});

test("IO98 a decimal is rescaled to the scale of its field, unless digits would be lost", async () => {
  const { read } = await register(
    'confluent.type.Decimal v = 1 [(confluent.field_meta) = { params: { key: "scale" value: "2" } }]',
    ["confluent/meta", "confluent/type/decimal"],
  );
  expect(await read({ v: { value: "AQ==", scale: 1 } })).toEqual(row({ ...PRICE, optional: true }, Buffer.from([10])));
  await expect(read({ v: { value: "AQ==", scale: 3 } })).rejects.toThrow("cannot hold");
});

test("IO98 an absent proto2 field is null in an optional field, and enums can be numbers", async () => {
  const { read } = await register("optional int32 v = 1", [], "proto2");
  expect(await read({})).toEqual(row({ type: "int32", optional: true }, null));
  const choice = await register("enum E { A = 0; B = 5; } E v = 1");
  expect((await choice.read({ v: "B" }, { "int.for.enums": "true" })).value).toEqual({ v: 5 });
});

test.each<readonly [string, Schema, ConnectValue, unknown]>([
  ["string", PRICE, Buffer.from([4, 210]), "12.34"],
  ["int64", { type: "int64", name: TIMESTAMP }, 5, "5"],
  ["float", { type: "float64" }, 0.5, 0.5],
  ["double", PRICE, Buffer.from([4, 210]), /would be rounded/],
  ["int32", PRICE, Buffer.from([4, 210]), /expected an integer/],
  ["string", { type: "bytes" }, Buffer.from([255]), /cannot hold bytes/],
  ["bytes", { type: "string" }, "text", /expected bytes/],
  ["float", { type: "float64" }, 16_777_217, /more digits than a float/],
  ["double", { type: "int64" }, 2n ** 53n + 1n, /more digits than a double/],
  ["uint64", { type: "int64" }, -1, /expected an integer from 0/],
])("IO98 a registered %s field takes %j only unchanged", async (type, schema, value, result) => {
  const written = (await register(`${type} v = 1`)).write(row(schema, value));
  if (result instanceof RegExp) await expect(written).rejects.toThrow(result);
  else expect(await written).toMatchObject({ value: { v: result } });
});

test("IO98 dates and times that Protobuf's types do not have are rejected", async () => {
  const write = async (name: string, value: number) => open().fromConnect(name, row({ type: "int32", name }, value));
  await expect(write(DATE, -719_163)).rejects.toThrow("outside the years 1 to 9999");
  await expect(write(TIME, -1)).rejects.toThrow("not a time of day");
});

test.each(["true", "false"])(
  "IO98 a subject with a Decimal as bytes keeps its schema (auto: %s)",
  async (registers) => {
    const { topic, id } = await register("bytes v = 1");
    const bytes = await open({ "auto.register.schemas": registers }).fromConnect(topic, row(PRICE, Buffer.from([7])));
    expect(Buffer.from(bytes!)).toEqual(Buffer.from(framed(id, Uint8Array.of(0, 10, 1, 7))));
  },
);

test("IO98 a JSON number with more digits than a double is rejected", async () => {
  const write = async (json: string) => open().fromConnect("digits", { value: parseJson(json) });
  await expect(write('{"a":0.10000000000000001}')).resolves.toBeInstanceOf(Uint8Array);
  await expect(write('{"a":0.12345678901234567891}')).rejects.toThrow("/a: 0.12345678901234567891 would be rounded");
});

test("IO98 names that differ only in JSON stay apart, and invalid ones can be scrubbed", async () => {
  const converter = open({ "scrub.invalid.names": "true" });
  const bytes = await converter.fromConnect("names", { value: { order_id: 1, orderId: "a", "a-b": true } });
  expect((await converter.toConnect("names", bytes)).value).toEqual({ order_id: 1, orderId: "a", a_b: true });
  expect(() => open({ "flatten.unions": "false" })).toThrow("flatten.unions=false is not supported");
});

const TAGS: Schema = { type: "array", items: { type: "string" }, optional: true };
const COUNTS: Schema = { type: "map", keys: { type: "string" }, values: { type: "int32" }, optional: true };
const EMPTYING = { "null.handling.mode": "empty" };

test.each<readonly [string, Schema, ConnectValue, ConnectValue]>([
  ["list", TAGS, [], ["a"]],
  ["map", COUNTS, {}, { a: 1 }],
])(
  "IO105 a null %s stays apart from an empty one, also in a subject that lacked the flag",
  async (kind, of, ...values) => {
    const topic = `nullable-${kind}`;
    const earlier = await open(EMPTYING).fromConnect(topic, row(of, null));
    const closed = open({ "auto.register.schemas": "false" });
    expect(await closed.fromConnect(topic, row(of, values[0]))).toEqual(earlier);
    await expect(async () => closed.fromConnect(topic, row(of, null))).rejects.toThrow(
      new RegExp(`/v: null would be read back as an empty ${kind}; .*null\\.handling\\.mode=empty`),
    );
    for (const converter of [
      open(),
      open({ "auto.register.schemas": "false" }),
      open({ "use.latest.version": "true" }),
    ]) {
      for (const value of [null, ...values])
        expect(await converter.toConnect(topic, await converter.fromConnect(topic, row(of, value)))).toEqual(
          row(of, value),
        );
      expect((await converter.toConnect(topic, earlier)).value).toEqual({ v: values[0] });
    }
    expect(await server.registry.call("GET", `/subjects/${topic}-value/versions`)).toEqual([200, [1, 2]]);
  },
);

test("IO105 null flags work without a schema, in nested structs, and beside a field of their name", async () => {
  const full = { tags: ["a"], tags_is_null: "own", inner: { ids: [1] } };
  for (const value of [full, { ...full, tags: null, inner: { ids: null } }, { ...full, tags: [], added: 1 }]) {
    const converter = open();
    expect((await converter.toConnect("flags", await converter.fromConnect("flags", { value }))).value).toEqual(value);
  }
});

test("IO105 null is rejected as an item, and for a scalar that cannot be absent", async () => {
  const items: Schema = { type: "array", items: { type: "string", optional: true } };
  await expect(open().fromConnect("null-item", row(items, ["a", null]))).rejects.toThrow(/\/v\/1.*null/);
  const { topic, write } = await register("int32 v = 1");
  const data = row({ type: "int32", optional: true }, null);
  await expect(write(data)).rejects.toThrow("/v: null would be read back as zero or empty");
  const emptying = open({ ...EMPTYING, "use.latest.version": "true" });
  expect((await emptying.toConnect(topic, await emptying.fromConnect(topic, data))).value).toEqual({ v: 0 });
});

test("a struct is written as the message of its name, or else as the schema's first message", async () => {
  const names = ["Order", "Payment", "Refund"];
  const messages = names.map((name, index) => `message ${name} { int32 v = ${index + 1}; }`);
  const schema = `syntax = "proto3"; ${messages.join(" ")}`;
  await server.registry.call("POST", "/subjects/several-value/versions", { schemaType: "PROTOBUF", schema });
  const converter = open({ "use.latest.version": "true" });
  for (const [index, name] of [...names, "Unknown"].entries()) {
    const data = row({ type: "int32" }, 10 + index);
    const bytes = await converter.fromConnect("several", { ...data, schema: { ...data.schema, name } });
    expect(await converter.toConnect("several", bytes)).toMatchObject({
      schema: { name: names[index] ?? "Order" },
      value: data.value,
    });
  }
});
