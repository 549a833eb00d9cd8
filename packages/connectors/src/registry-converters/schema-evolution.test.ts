import { type ConnectValue, DECIMAL, type Schema } from "@vitrine/connect/plugin";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RegistryServer, serveRegistry } from "../../test/registry-server.ts";
import converters from "./index.ts";

let server: RegistryServer;
beforeAll(async () => void (server = await serveRegistry()));
afterAll(() => server[Symbol.asyncDispose]());

type Column = readonly [Schema, ConnectValue];

const FORMATS = ["Avro", "JsonSchema", "Protobuf"];
const id: Column = [{ type: "int32" }, 1];
const text: Column = [{ type: "string" }, "a"];
const nullable: Column = [{ type: "string", optional: true }, null];
const price: Column = [{ type: "bytes", name: DECIMAL, parameters: { scale: "2" } }, Buffer.from([4, 226])];
const day: Column = [{ type: "int32", name: "io.debezium.time.Date" }, 19_797];
const nested: Column = [{ type: "struct", name: "shop.Part", fields: [{ field: "id", schema: id[0] }] }, { id: 1 }];

/** Writes a row with a new converter, as after a restart, and expects to read it back. */
async function write(format: string, topic: string, columns: Readonly<Record<string, Column>>, settings = {}) {
  const converter = converters
    .find(({ aliases }) => aliases?.includes(format))!
    .create(new Map(Object.entries({ "schema.registry.url": server.url, ...settings })), "value");
  const fields = Object.entries(columns).map(([field, [schema]]) => ({ field, schema }));
  const value = Object.fromEntries(Object.entries(columns).map(([field, column]) => [field, column[1]]));
  const bytes = await converter.fromConnect(topic, { schema: { type: "struct", name: "shop.Value", fields }, value });
  const read = await converter.toConnect(topic, bytes);
  expect(read.value).toEqual(value);
  const schemaId = Buffer.from(bytes!).readInt32BE(1);
  const { schema } = (await server.registry.call("GET", `/schemas/ids/${schemaId}`))[1] as { schema: string };
  const numbers = schema.match(/\w+ = \d+/g)?.join(", ");
  return { schemaId, numbers, types: read.schema!.fields!.map((field) => field.schema.name) };
}

test.each(FORMATS)("IO103 %s: fields can be added, required and dropped", async (format) => {
  const versions = [
    { id, nested },
    { id, a: nullable },
    { id, a: text },
    { id, a: text, price },
    { id, price, day },
  ];
  for (const columns of [...versions, ...versions]) await write(format, `evolving-${format}`, columns);
});

test.each(FORMATS)("IO100 %s: a rejected schema is fatal, and the error names the fix", async (format) => {
  await write(format, format, { id });
  const message: unknown = expect.stringContaining(`PUT /config/${format}-value {"compatibility":"NONE"}`);
  await expect(write(format, format, { id: text })).rejects.toMatchObject({ fatal: true, message });
  for (const settings of [{ "auto.register.schemas": "false" }, { "use.latest.version": "true" }])
    await expect(write(format, "absent", { id }, settings)).rejects.toMatchObject({ fatal: true });
});

test.each(FORMATS)(
  "IO100 %s: a selected schema that is behind its table is fatal, a bad value is not",
  async (format) => {
    const topic = `selected-${format}`;
    const { schemaId } = await write(format, topic, { id });
    const message: unknown = expect.stringContaining("register a version that fits");
    for (const settings of [{ "use.latest.version": "true" }, { "use.schema.id": String(schemaId) }]) {
      await expect(write(format, topic, { id: text }, settings)).rejects.toMatchObject({ fatal: true, message });
      await expect(write(format, topic, { id: [id[0], "a"] }, settings)).rejects.not.toHaveProperty("fatal");
    }
  },
);

test("IO103 an open JSON Schema subject stays open, and takes a new field after the named fix", async () => {
  const first = await write("JsonSchema", "open", { id }, { "object.additional.properties": "true" });
  expect(await write("JsonSchema", "open", { id })).toEqual(first);
  await expect(write("JsonSchema", "open", { id, nullable })).rejects.toThrow('{"compatibilityPolicy":"LENIENT"}');
  await server.registry.call("PUT", "/config/open-value", { compatibilityPolicy: "LENIENT" });
  await write("JsonSchema", "open", { id, nullable });
});

test("IO104 fields keep their numbers and logical types, and no number is reused", async () => {
  const first = await write("Protobuf", "numbers", { text, price, id });
  expect(await write("Protobuf", "numbers", { price })).toMatchObject({ numbers: "price = 2", types: [DECIMAL] });
  expect((await write("Protobuf", "numbers", { day, price })).numbers).toBe("day = 4, price = 2");
  expect(await write("Protobuf", "numbers", { text, price, id })).toEqual(first);
  expect((await write("Protobuf", "numbers", { id: day })).types).toEqual([day[0].name]);
});

test("IO104 only the fields that an earlier release registered stay without their logical types", async () => {
  const schema = 'syntax = "proto3"; package shop; message Value { bytes price = 1; int32 day = 2; }';
  const body = { schemaType: "PROTOBUF", schema };
  const [, registered] = await server.registry.call("POST", "/subjects/old-value/versions", body);
  expect(registered).toMatchObject({ id: (await write("Protobuf", "old", { price, day })).schemaId });
  const { types } = await write("Protobuf", "old", { day, tax: price, due: day });
  expect(types).toEqual([undefined, DECIMAL, day[0].name]);
});
