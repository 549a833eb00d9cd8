import { expect, test } from "vitest";
import { MemoryRegistry } from "../test/memory-registry.ts";
import { RegistryError } from "./registry-error.ts";
import { SchemaValues } from "./schema-values.ts";

async function opened(): Promise<SchemaValues> {
  const registry = new MemoryRegistry();
  const schema = JSON.stringify({ type: "record", name: "Order", fields: [{ name: "id", type: "long" }] });
  await registry.call("POST", "/subjects/other/versions", { schema: '"int"' });
  await registry.call("POST", "/subjects/orders-value/versions", { schema });
  return new SchemaValues(registry);
}

test("SR24 values are framed with the id of their schema, and read back with its name", async () => {
  const values = await opened();
  for (const requested of ["latest", "2", "orders-value:1", "orders-value:latest"]) {
    const writer = await values.writerFor("orders", requested);
    if (writer instanceof RegistryError) throw new Error(writer.message);
    expect(await writer.encode(['{"id":9007199254740993}', '{"id":"x"}', "hello"])).toEqual([
      { bytes: Buffer.from([0, 0, 0, 0, 2, 0x82, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x20]) },
      { fault: '/id: "x" is not long' },
      { fault: expect.any(String) as string },
    ]);
  }
  const [seven, text] = [Buffer.from([0, 0, 0, 0, 2, 14]), Buffer.from("hello")];
  expect(await values.decode("orders", [seven, text])).toEqual([
    { json: '{"id":7}', schema: { id: 2, type: "AVRO", subject: "orders-value", version: 1, name: "Order" } },
    null,
  ]);
  // As a serializer of longs writes 7.
  const long = Buffer.from([0, 0, 0, 0, 0, 0, 0, 7]);
  expect(await values.decode("orders", [long])).toEqual([null]);
});

test("SR24 an undecodable value returns the reason", async () => {
  const values = await opened();
  const bad = [Buffer.from([0, 0, 0, 0, 9, 14]), Buffer.from([0, 0, 0, 0, 2])];
  expect(await values.decode("orders", bad)).toEqual([
    { fault: expect.stringContaining("schema 9") as string },
    { fault: expect.stringContaining("does not match its schema 2") as string },
  ]);
  expect(await values.writerFor("bills", "latest")).toMatchObject({ code: 40401 });
  expect(await values.writerFor("orders", "9")).toMatchObject({ code: 40403 });
});

/** Decodes `hex` with a schema of its own, and encodes the text again after `edit`. */
async function edited(body: object, hex: string, edit = (text: string) => text) {
  const registry = new MemoryRegistry();
  expect(await registry.call("POST", "/subjects/orders-value/versions", body)).toEqual([200, { id: 1 }]);
  const values = new SchemaValues(registry);
  const [read] = await values.decodeForEdit("orders", [Buffer.from(`0000000001${hex}`, "hex")]);
  const writer = await values.writerFor("orders", "1");
  if (!read || "fault" in read || writer instanceof RegistryError) return read;
  const again = (await writer.encodeEdited([{ ...read, text: edit(read.text) }]))[0]!;
  const result = "bytes" in again ? { hex: Buffer.from(again.bytes).toString("hex", 5) } : again;
  return { text: read.text, message: read.message, exact: read.exact, ...result };
}

const PROTO = {
  schemaType: "PROTOBUF",
  schema:
    'syntax = "proto3"; package shop; message A { int64 n = 1; } message AB { map<string, int32> m = 2; message C { int64 n = 1; } }',
};
const JSON_SCHEMA = { schemaType: "JSON", schema: '{"type":"object","properties":{"n":{"type":"number"}}}' };

test.each([
  ['["int","long"]', "020e", '{"long":7}'],
  ['["null","string","bytes"]', "040261", '{"bytes":"a"}'],
  ['["float","double"]', "029a9999999999b93f", '{"double":0.1}'],
  ['["null","long"]', "02feffffffffffffffff01", "9223372036854775807"],
  ['"double"', "0000000000000080", "-0.0"],
  ['"bytes"', "ff000d", '"ÿ\\u0000\\r"'],
])("SR27 Avro %s keeps its branch and every bit through an edit", async (schema, hex, text) =>
  expect(await edited({ schema }, hex)).toEqual({ text, message: null, exact: true, hex }),
);

test("SR27 Protobuf is encoded as the message that it was, not as the first of the file", async () => {
  const eight = (text: string) => text.replace("7", "8");
  expect(await edited(PROTO, "000807", eight)).toMatchObject({ message: "shop.A", exact: true, hex: "000808" });
  expect(await edited(PROTO, "0402020807", eight)).toMatchObject({ message: "shop.AB.C", hex: "0402020808" });
  expect(await edited(PROTO, "020212050a01611007", eight)).toMatchObject({ hex: "020212050a01611008" });
});

test("SR27 JSON Schema text is validated and stored as typed", async () => {
  const hexOf = (text: string) => Buffer.from(text).toString("hex");
  const text = '{\r\n "n": 1.50, "id": 9223372036854775807 }\n';
  expect(await edited(JSON_SCHEMA, hexOf(text))).toEqual({ text, message: null, exact: true, hex: hexOf(text) });
  expect(await edited(JSON_SCHEMA, hexOf(text), () => '{"n":"x"}')).toHaveProperty("fault");
});

test("SR27 unknown fields survive an edit, and another spelling of the same value is reported", async () => {
  expect(await edited(PROTO, "0008071001")).toMatchObject({ exact: true, hex: "0008071001" });
  const twoBlocks = "0202020400";
  expect(await edited({ schema: '{"type":"array","items":"int"}' }, twoBlocks)).toMatchObject({
    text: "[1,2]",
    exact: false,
  });
});

test("deleted subjects are not listed", async () => {
  const registry = new MemoryRegistry();
  for (const subject of ["kept", "deleted"])
    await registry.call("POST", `/subjects/${subject}/versions`, { schema: '"int"' });
  await registry.call("DELETE", "/subjects/deleted");
  expect(await new SchemaValues(registry).subjects()).toEqual(["kept"]);
});
