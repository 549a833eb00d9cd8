import { expect, test } from "vitest";
import type { Converter, ConverterPlugin, SchemaAndValue } from "../plugin/index.ts";
import { readWorkerSettings } from "../worker/worker-settings.ts";
import { CONVERTERS } from "./index.ts";

const named = (name: string): ConverterPlugin => CONVERTERS.find(({ aliases }) => aliases?.includes(name))!;
const create = (name: string, settings: Record<string, string> = {}): Converter =>
  named(name).create(new Map(Object.entries(settings)), "value");
const text = async (converter: Converter, data: SchemaAndValue) =>
  Buffer.from((await converter.fromConnect("t", data)) ?? "null").toString();

test("schemaless JSON preserves every digit and all bytes", async () => {
  const json = create("Json", { "schemas.enable": "false" });
  expect(await text(json, { value: { id: 2n ** 60n, raw: new Uint8Array([1, 2]), list: [1, null] } })).toBe(
    '{"id":1152921504606846976,"raw":"AQI=","list":[1,null]}',
  );
  expect(json.toConnect("t", Buffer.from('{"id":1152921504606846976,"x":1234567890123456.5}'))).toMatchObject({
    value: { id: 2n ** 60n, x: 1234567890123456.5 },
  });
  expect(json.fromConnect("t", { value: null })).toBeNull();
  expect(() => json.toConnect("t", Buffer.from("hello"))).toThrow("a record of t is not valid JSON");
});

test("JSON with schemas matches Kafka's output and round-trips", async () => {
  const json = create("Json");
  const schema = {
    type: "struct",
    name: "Order",
    fields: [
      { field: "id", schema: { type: "int64" } },
      { field: "price", schema: { type: "float64", optional: true } },
      { field: "tags", schema: { type: "array", items: { type: "string" } } },
    ],
  } as const;
  const written = await text(json, { schema, value: { id: 1, tags: ["a"] } });
  expect(JSON.parse(written)).toEqual({
    schema: {
      type: "struct",
      name: "Order",
      optional: false,
      fields: [
        { type: "int64", optional: false, field: "id" },
        { type: "double", optional: true, field: "price" },
        { type: "array", items: { type: "string", optional: false }, optional: false, field: "tags" },
      ],
    },
    payload: { id: 1, price: null, tags: ["a"] },
  });
  expect(json.toConnect("t", Buffer.from(written))).toEqual({ schema, value: { id: 1, price: null, tags: ["a"] } });
  expect(() => json.toConnect("t", Buffer.from('{"id":1}'))).toThrow("set schemas.enable=false");
});

test("a value that does not match its schema is rejected with its path", () => {
  const schema = {
    type: "struct",
    fields: [{ field: "a", schema: { type: "array", items: { type: "int8" } } }],
  } as const;
  const json = create("Json");
  expect(() => json.fromConnect("t", { schema, value: { a: [1, 128] } })).toThrow("a[1] is the number 128, not int8");
  expect(() => json.fromConnect("t", { schema, value: {} })).toThrow("a is missing");
});

test.each([
  ["Boolean", true, "01"],
  ["Short", -2, "fffe"],
  ["Integer", 258, "00000102"],
  ["Long", 2n ** 62n, "4000000000000000"],
  ["Float", 1.5, "3fc00000"],
  ["Double", -0.5, "bfe0000000000000"],
  ["String", "é", "c3a9"],
] as const)("%s is written as Kafka's serializer does", async (name, value, hex) => {
  const converter = create(name);
  const bytes = (await converter.fromConnect("t", { value }))!;
  expect(Buffer.from(bytes).toString("hex")).toBe(hex);
  expect(await converter.toConnect("t", bytes)).toMatchObject({ value });
  expect(await converter.toConnect("t", null)).toMatchObject({ value: null });
});

test("the types of headers are inferred", async () => {
  const header = create("SimpleHeader");
  for (const value of [12, true, "plain", { a: [1] }, 2n ** 60n]) {
    const bytes = await header.fromConnect("t", { value });
    expect(await header.toConnect("t", bytes)).toMatchObject({ value });
  }
  expect(header.toConnect("t", Buffer.from("{broken"))).toMatchObject({ value: "{broken" });
});

test("CN52 a key that is not UTF-8 stays bytes, and such a value is rejected", async () => {
  const bytes = Buffer.from([0, 0, 0, 200]);
  const keys = named("String").create(new Map(), "key");
  expect(await keys.fromConnect("t", await keys.toConnect("t", bytes))).toEqual(bytes);
  expect(() => create("String").toConnect("t", bytes)).toThrow("is not valid UTF-8");
});

test("CN52 text that a sink takes as bytes is still checked, and other encodings are still decoded", () => {
  const read = (bytes: Buffer, encoding: string) =>
    named("String")
      .create(new Map([["converter.encoding", encoding]]), "value", { keepsUtf8: true })
      .toConnect("t", bytes);
  expect(read(Buffer.from("\ufeffé"), "UTF-8")).toMatchObject({ value: Buffer.from("\ufeffé") });
  expect(() => read(Buffer.from([0xe9]), "UTF-8")).toThrow("is not valid UTF-8");
  expect(read(Buffer.from([0xc3, 0xa9]), "ISO-8859-1")).toMatchObject({ value: "Ã©" });
});

test.each(["007", "1.10", "1e3", "-0", '"quoted"', "2024-03-15", "12345678901234567890"])(
  "CN53 the header %s is written as it was read",
  async (given) => {
    const header = create("SimpleHeader");
    expect(await text(header, await header.toConnect("t", Buffer.from(given)))).toBe(given);
  },
);

test("CN55 the worker's default converter keeps a null that has a default, and fills in an absent field", async () => {
  const { converters } = readWorkerSettings(new Map());
  const settings = [...converters].map(([name, value]) => [name.replace("value.converter.", ""), value] as const);
  const field = (name: string) => ({ field: name, schema: { type: "int8", optional: true, default: 5 } }) as const;
  const schema = { type: "struct", fields: [field("a"), field("b")] } as const;
  expect(await text(create("Json", Object.fromEntries(settings)), { schema, value: { a: null } })).toBe(
    '{"a":null,"b":5}',
  );
});

test("NaN and negative zero are not written as null and 0", async () => {
  const json = create("Json", { "schemas.enable": "false" });
  const schema = { type: "array", items: { type: "float64" } } as const;
  expect(await text(json, { schema, value: [NaN, -Infinity, -0] })).toBe('["NaN","-Infinity",-0.0]');
});

test("a float32 is written with the digits that identify it", async () => {
  const schema = { type: "array", items: { type: "float32" } } as const;
  expect(await text(create("Json", { "schemas.enable": "false" }), { schema, value: [Math.fround(0.1), 0.25] })).toBe(
    "[0.1,0.25]",
  );
});
