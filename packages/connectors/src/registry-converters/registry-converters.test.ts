import { checked, type ConnectValue, type Converter, type Schema, TIMESTAMP } from "@vitrine/connect/plugin";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { anyRecord } from "../../test/any-record.ts";
import { type RegistryServer, serveRegistry } from "../../test/registry-server.ts";
import converters from "./index.ts";

let server: RegistryServer;
beforeAll(async () => void (server = await serveRegistry()));
afterAll(() => server[Symbol.asyncDispose]());

function open(name: string, settings: Readonly<Record<string, string>> = {}): Converter {
  const plugin = converters.find(({ aliases }) => aliases?.includes(name))!;
  return plugin.create(new Map(Object.entries({ "schema.registry.url": server.url, ...settings })), "value");
}

const ORDER: Schema = {
  type: "struct",
  name: "shop.Order",
  fields: [
    { field: "id", schema: { type: "int64" } },
    { field: "note", schema: { type: "string", optional: true } },
  ],
};

test.each(["Avro", "JsonSchema"])("IO93 %s: values round-trip with their schemas", async (name) => {
  const converter = open(name);
  let topics = 0;
  await fc.assert(
    fc.property(anyRecord, async (given) => {
      const topic = `${name}-${topics++}`;
      const read = await converter.toConnect(topic, await converter.fromConnect(topic, given));
      // JSON has the shortest digits of a float32, which is the form that `checked` gives it.
      expect(read).toEqual(name === "Avro" ? given : { ...given, value: checked(given.schema!, given.value) });
    }),
    { numRuns: 40 },
  );
});

test.each(converters.map(({ aliases }) => aliases![1]!))(
  "IO94 %s queries the registry once per schema, and registers only if allowed",
  async (name) => {
    const topic = `orders-${name}`;
    const value = { id: 1, note: null };
    const closed = open(name, { "auto.register.schemas": "false" });
    await expect(closed.fromConnect(topic, { schema: ORDER, value })).rejects.toThrow(
      /Subject 'orders-.*' not found; register the schema/,
    );
    const converter = open(name);
    const before = server.calls.length;
    const bytes = await converter.fromConnect(topic, { schema: ORDER, value });
    for (let id = 0; id < 3; id++)
      await converter.fromConnect(topic, { schema: { ...ORDER }, value: { id, note: null } });
    expect(server.calls.slice(before)).toEqual([
      ...(name === "Protobuf" ? [`GET /subjects/${topic}-value/versions/latest`] : []),
      `POST /subjects/${topic}-value/versions`,
    ]);
    expect(await closed.fromConnect(topic, { schema: ORDER, value })).toEqual(bytes);
    expect(await converter.fromConnect(topic, { value: null })).toBeNull();
    expect(await converter.toConnect(topic, null)).toEqual({ schema: null, value: null });
    // A schemaless value uses the registered schema.
    const latest = open(name, { "use.latest.version": "true" });
    expect(await latest.fromConnect(topic, { value: { id: 1, note: null } })).toEqual(bytes);
    expect(() => latest.fromConnect(topic, { value: { id: "one", note: null } })).toThrow(/does not fit.*id/);
  },
);

const ORDERS = [
  { id: 1, price: 5, note: null },
  { id: 2, price: 5.5, tags: ["a"] },
  { id: 3, price: 7, note: "late", buyer: { name: "Zoë" } },
  { id: 4, buyer: { name: "Ana", age: 30 } },
];

test("IO99 schemaless values share one growing schema, across converters and restarts", async () => {
  const write = async (converter: Converter, value: ConnectValue) =>
    (await converter.toConnect("grown", await converter.fromConnect("grown", { value }))).value;
  const versions = async () => (await server.registry.call("GET", "/subjects/grown-value/versions"))[1];
  const [first, second] = [open("Avro"), open("Avro")];
  for (const [i, value] of ORDERS.entries()) await write(i % 2 === 0 ? first : second, value);
  expect(await versions()).toEqual([1, 2, 3, 4]);
  const again = open("Avro");
  for (const value of ORDERS.toReversed()) expect(await write(again, value)).toMatchObject(value);
  expect(await versions()).toEqual([1, 2, 3, 4]);
  await expect(write(again, { id: "five" })).rejects.toThrow(/fields\/id.*register a schema that fits all values/);
  expect(await write(again, { id: 6 })).toMatchObject({ id: 6, price: null });
});

test.each(["JsonSchema", "Protobuf"])("IO99 %s: a missing list and later fields fit too", async (name) => {
  const topic = `grown-${name}`;
  await server.registry.call("PUT", `/config/${topic}-value`, { compatibilityPolicy: "LENIENT" });
  const values = [{ id: 1, tags: ["a"] }, { id: 2 }, { id: 3, tags: [], city: "Köln" }, { id: 4, note: "x" }];
  for (const value of values) {
    const converter = open(name);
    expect((await converter.toConnect(topic, await converter.fromConnect(topic, { value }))).value).toMatchObject(
      value,
    );
  }
});

test("IO95 a conversion error has the value's path", async () => {
  const avro = open("Avro");
  await avro.fromConnect("t", { schema: ORDER, value: { id: 1 } });
  expect(() => avro.toConnect("t", Buffer.from("hello"))).toThrow("does not begin with a schema id");
  expect(() => avro.fromConnect("t", { schema: ORDER, value: { id: "x" } })).toThrow("id is a string, not int64");
  await expect(avro.toConnect("t", Buffer.from([0, 0, 0, 99, 99]))).rejects.toThrow(
    /Schema 25443 not found; .*in IMPORT mode/,
  );
  const invalid: Schema = { type: "struct", fields: [{ field: "a-b", schema: { type: "string" } }] };
  for (const converter of [avro, open("Protobuf")]) {
    const written = async () => converter.fromConnect("t", { schema: invalid, value: { "a-b": "" } });
    await expect(written()).rejects.toThrow(/^\/a-b: "a-b" is not a valid \w+ name.*ReplaceField\$Value/);
  }
  await expect(avro.fromConnect("t", { value: { Straße: "x" } })).rejects.toThrow(/"Straße" is not a valid Avro name/);
  expect(() => open("Avro", { "schema.registry.url": "" })).toThrow("schema.registry.url is required");
  expect(() => open("Avro", { "use.latest.version": "yes" })).toThrow(
    "use.latest.version must be true or false, not yes",
  );
});

test("IO96 Avro unions, enums and recursive records are preserved", async () => {
  const type = {
    type: "record",
    name: "shop.Node",
    fields: [
      { name: "kind", type: { type: "enum", name: "shop.Kind", symbols: ["LEAF", "TREE"] } },
      { name: "what", type: ["null", "string", "long", { type: "map", values: "string" }] },
      { name: "next", type: ["null", "shop.Node"], default: null },
    ],
  };
  await server.registry.call("POST", "/subjects/nodes-value/versions", { schema: JSON.stringify(type) });
  const avro = open("Avro", { "use.latest.version": "true" });
  const last = { kind: "LEAF", what: { string: null, long: null, map: { string: "x" } }, next: null };
  const value = { kind: "TREE", what: { string: null, long: 7, map: null }, next: last };
  const plain = { kind: "TREE", what: 7, next: { kind: "LEAF", what: { map: { string: "x" } }, next: null } };
  const bytes = await avro.fromConnect("nodes", { value: plain });
  const read = await avro.toConnect("nodes", bytes);
  expect(read.value).toEqual(value);
  expect(await avro.fromConnect("nodes", read)).toEqual(bytes);
  // Writing it again gives the same schema, apart from Connect's annotations.
  expect(await open("Avro").fromConnect("copies", read)).toHaveLength(bytes!.length);
});

test("IO97 a third-party JSON Schema is converted if Connect can express it, and its values are always read", async () => {
  const read = async (topic: string, schema: object, value: object) => {
    await server.registry.call("POST", `/subjects/${topic}-value/versions`, {
      schemaType: "JSON",
      schema: JSON.stringify(schema),
    });
    const json = open("JsonSchema", { "use.latest.version": "true" });
    return json.toConnect(topic, await json.fromConnect(topic, { value: value as ConnectValue }));
  };
  const name = { type: ["string", "null"] };
  const person = { type: "object", properties: { name, age: { $ref: "#/$defs/age" } }, required: ["name"] };
  expect(await read("people", { ...person, $defs: { age: { type: "integer" } } }, { name: "Ada" })).toEqual({
    schema: {
      type: "struct",
      fields: [
        { field: "name", schema: { type: "string", optional: true } },
        { field: "age", schema: { type: "int64", optional: true } },
      ],
    },
    value: { name: "Ada", age: null },
  });
  const node = { type: "object", properties: { id: { type: "integer" }, next: { $ref: "#/$defs/node" } } };
  const either = { type: "object", properties: { id: { type: ["string", "integer"] }, next: node }, $defs: { node } };
  const value = { id: "x", next: { id: 7 } };
  expect(await read("either", either, value)).toEqual({ schema: null, value });
});

test("IO98 Protobuf preserves names, 64-bit integers, times, lists, maps and absent fields", async () => {
  const line: Schema = { type: "struct", name: "shop.Line", fields: [{ field: "sku", schema: { type: "string" } }] };
  const fields = {
    id: [{ type: "int64" }, 2n ** 62n],
    at: [{ type: "int64", name: TIMESTAMP, version: 1, optional: true }, 1_700_000_000_123],
    paid: [{ type: "boolean", optional: true }, null],
    raw: [{ type: "bytes" }, Buffer.from([0, 255])],
    price: [{ type: "float64" }, 1.5],
    lines: [{ type: "array", items: line }, [{ sku: "a" }, { sku: "" }]],
    first: [{ ...line, optional: true }, null],
    counts: [{ type: "map", keys: { type: "string" }, values: { type: "int32" } }, { a: 1 }],
  } satisfies Record<string, readonly [Schema, ConnectValue]>;
  const given = {
    schema: {
      type: "struct",
      name: "shop.Bill",
      fields: Object.entries(fields).map(([field, [schema]]) => ({ field, schema })),
    } satisfies Schema,
    value: Object.fromEntries(Object.entries(fields).map(([field, [, value]]) => [field, value])),
  };
  const protobuf = open("Protobuf");
  expect(await protobuf.toConnect("bills", await protobuf.fromConnect("bills", given))).toEqual(given);
  const lists: Schema = { type: "array", items: { type: "array", items: { type: "string" } } };
  const nested: Schema = { type: "struct", fields: [{ field: "a", schema: lists }] };
  expect(() => protobuf.fromConnect("t", { schema: nested, value: { a: [] } })).toThrow(/^\/a\/items: .*put a struct/);
});
