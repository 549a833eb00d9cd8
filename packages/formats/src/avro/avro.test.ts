import avsc from "avsc";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { formatExact } from "../json/stringify.ts";
import { type AvroSchema, parseAvroSchema } from "./avro-schema.ts";

/** Accepts a schema as text or as a JSON value. */
function parse(schema: unknown): AvroSchema {
  const isText = typeof schema === "string" && schema.startsWith("{");
  const parsed = parseAvroSchema(isText ? schema : JSON.stringify(schema), []);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed;
}

const record = (...fields: readonly unknown[]) => ({ type: "record", name: "Order", namespace: "shop", fields });
const rulesOf = (reader: unknown, writer: unknown) =>
  parse(reader)
    .differencesFrom(parse(writer))
    .map(({ rule }) => rule);

test("SR30 white space, member order and redundant nesting do not change a schema", () => {
  const text =
    '{"type":"record","name":"Order","namespace":"shop","doc":"d","fields":[{"name":"id","type":"long","default":9007199254740993}],"owner":"billing"}';
  const spelled = `{ "owner": "billing", "fields": [ {"type": {"type": "long"}, "name": "id", "default": 9007199254740993} ],
    "doc": "d", "name": "shop.Order", "type": "record" }`;
  expect(parse(spelled).text).toBe(text);
  expect(parse(text).text).toBe(text);
  expect(parse('{"type": "string"}').text).toBe('"string"');
});

test.each([
  ["{", /not JSON/],
  [{ type: "record", name: "a-b", fields: [] }, /not a valid name/],
  [{ type: "wort" }, /unknown type wort/],
  [record({ name: "id", type: "long", default: "x" }), /\/fields\/0: the default of id does not fit/],
  [record({ name: "id", type: "long" }, { name: "id", type: "int" }), /twice/],
  [["int", "int"], /has int twice/],
  [{ type: "enum", name: "E", symbols: ["A"], default: "B" }, /not one of the symbols/],
])("SR30 %j is rejected with its path", (schema, message) => {
  expect(parseAvroSchema(typeof schema === "string" ? schema : JSON.stringify(schema), [])).toMatch(message);
});

test("SR31 a type from a referenced schema is resolved and printed by name", () => {
  const item = { name: "shop.Item", text: '{"type":"record","name":"Item","namespace":"shop","fields":[]}' };
  const parsed = parseAvroSchema(JSON.stringify(record({ name: "item", type: "Item" })), [item]) as AvroSchema;
  expect(parsed.text).toContain('"type":"Item"');
  expect(parsed.formatted("resolved")).toContain('"type":{"type":"record","name":"Item"');
});

test("SR31 two references may define the same type, and both are parsed completely", () => {
  const money = { type: "record", name: "Money", fields: [{ name: "cents", type: "long" }] };
  const priced = (name: string) => ({
    name: `shop.${name}`,
    text: JSON.stringify({ ...record({ name: "price", type: money }, { name: "count", type: "int" }), name }),
  });
  const both = record({ name: "item", type: "Item" }, { name: "fee", type: "Fee" }, { name: "sum", type: "Money" });
  const schema = parseAvroSchema(JSON.stringify(both), [priced("Item"), priced("Fee")]) as AvroSchema;
  const value = { item: { price: { cents: 1 }, count: 2 }, fee: { price: { cents: 3 }, count: 4 }, sum: { cents: 5 } };
  expect(schema.decode(schema.encode(value) as Uint8Array)).toEqual({ value });
  const again = record({ name: "sum", type: money });
  expect(parseAvroSchema(JSON.stringify(again), [priced("Item")])).toMatch(/shop\.Money is defined twice/);
});

const id = { name: "id", type: "long" };
test.each([
  ["the same", record(id), record(id), []],
  ["a field with a default is added", record(id, { name: "n", type: "int", default: 0 }), record(id), []],
  ["a field without one", record(id, { name: "n", type: "int" }), record(id), ["READER_FIELD_MISSING_DEFAULT_VALUE"]],
  ["a field is removed", record(id), record(id, { name: "n", type: "int" }), []],
  ["a field is renamed with an alias", record({ name: "key", type: "long", aliases: ["id"] }), record(id), []],
  ["int becomes long", "long", "int", []],
  ["long becomes int", "int", "long", ["TYPE_MISMATCH"]],
  ["string becomes bytes", "bytes", "string", []],
  ["another namespace", { ...record(id), namespace: "other" }, record(id), []],
  ["another name", { ...record(id), name: "Bill" }, record(id), ["NAME_MISMATCH"]],
  ["another name with an alias", { ...record(id), name: "Bill", aliases: ["shop.Order"] }, record(id), []],
  ["a union takes more", ["null", "string"], "string", []],
  ["a union takes less", "string", ["null", "string"], ["MISSING_UNION_BRANCH"]],
  ["a fixed of another size", fixed(4), fixed(8), ["FIXED_SIZE_MISMATCH"]],
  ["an enum knows more", symbols("A", "B"), symbols("A"), []],
  ["an enum knows less", symbols("A"), symbols("A", "B"), ["MISSING_ENUM_SYMBOLS"]],
  ["an enum knows less, with a default", { ...symbols("A"), default: "A" }, symbols("A", "B"), []],
])("SR32 reading: %s", (_what, reader, writer, rules) => {
  expect(rulesOf(reader, writer)).toEqual(rules);
});

function fixed(size: number) {
  return { type: "fixed", name: "F", size };
}
function symbols(...names: readonly string[]) {
  return { type: "enum", name: "E", symbols: names };
}

test("SR32 a recursive type is compared once", () => {
  const list = (type: string) => ({
    type: "record",
    name: "Node",
    fields: [
      { name: "value", type },
      { name: "next", type: ["null", "Node"], default: null },
    ],
  });
  expect(rulesOf(list("long"), list("int"))).toEqual([]);
  expect(rulesOf(list("int"), list("string"))).toEqual(["TYPE_MISMATCH"]);
});

/** Schemas of a few kinds, with a value that each can write. */
const typed: fc.Arbitrary<{ schema: unknown; value: fc.Arbitrary<unknown> }> = fc.letrec<{
  typed: { schema: unknown; value: fc.Arbitrary<unknown> };
}>((tie) => ({
  typed: fc.oneof(
    { maxDepth: 3, withCrossShrink: true },
    fc.constantFrom(
      { schema: "int", value: fc.integer() as fc.Arbitrary<unknown> },
      // Beyond this the other implementation rounds.
      { schema: "long", value: fc.integer({ min: -(2 ** 50), max: 2 ** 50 }) },
      { schema: "double", value: fc.double({ noNaN: true }) },
      { schema: "string", value: fc.string({ unit: "binary" }) },
      { schema: "boolean", value: fc.boolean() },
      { schema: symbols("A", "B"), value: fc.constantFrom("A", "B") },
    ),
    tie("typed").map(({ schema, value }) => ({
      schema: { type: "array", items: schema },
      value: fc.array(value, { maxLength: 4 }),
    })),
    tie("typed").map(({ schema, value }) => ({
      schema: { type: "map", values: schema },
      value: fc.dictionary(fc.string(), value, { maxKeys: 4 }),
    })),
  ),
})).typed;

test("SR33 values round-trip through another Avro implementation", async () => {
  await fc.assert(
    fc.property(typed, fc.gen(), ({ schema, value }, draw) => {
      const ours = parse(schema);
      const theirs = avsc.Type.forSchema(schema as never);
      const json = draw(() => value);
      const bytes = ours.encode(json) as Uint8Array;
      const read: unknown = theirs.fromBuffer(Buffer.from(bytes));
      expect(JSON.stringify(read)).toBe(JSON.stringify(json));
      expect(ours.decode(theirs.toBuffer(json))).toEqual({ value: ours.decode(bytes) }.value);
    }),
    { numRuns: 200 },
  );
});

test("SR33 longs keep every digit, unions take the branch that fits, and absent fields their default", () => {
  const schema = parse(
    record(
      id,
      { name: "note", type: ["null", "string"], default: null },
      { name: "n", type: ["int", "long"], default: 1 },
    ),
  );
  const bytes = schema.encode({ id: 9007199254740993n, n: 2 ** 40 }) as Uint8Array;
  expect(schema.decode(bytes)).toEqual({ value: { id: 9007199254740993n, note: null, n: 2 ** 40 } });
});

test.each([
  [{ id: "7" }, '/id: "7" is not long'],
  [{}, "/id is missing: shop.Order requires it, as long"],
  [{ id: 1, more: 2 }, "/more: shop.Order has no such field"],
])("SR33 %j is rejected with its path", (value, detail) => {
  expect(parse(record(id)).encode(value)).toEqual({ detail });
});

test("SR34 malformed bytes are rejected", () => {
  const schema = parse({ type: "array", items: "null" });
  expect(schema.decode(Buffer.from([0xfe, 0xff, 0xff, 0xff, 0x7f]))).toHaveProperty("detail");
  expect(parse("string").decode(Buffer.from([20, 65]))).toHaveProperty("detail");
  // Five bytes that declare ten million empty items.
  expect(schema.decode(Buffer.from([0x80, 0xda, 0xc4, 0x09, 0]))).toHaveProperty("detail");
});

test("SR34 a value that is too deep to decode is not encoded", () => {
  const type = { type: "record", name: "Node", fields: [{ name: "next", type: ["null", "Node"], default: null }] };
  const nested = (depth: number) => {
    let value: object | null = null;
    for (let at = 0; at < depth; at++) value = { next: value };
    return value;
  };
  const schema = parse(type);
  expect(schema.decode(schema.encode(nested(200)) as Uint8Array)).toEqual({ value: nested(200) });
  for (const depth of [300, 20_000])
    expect(schema.encode(nested(depth))).toEqual({ detail: "the value is nested deeper than 500" });
});

test("SR33 NaN and the infinities are strings in JSON", () => {
  const schema = parse({ type: "array", items: ["null", "double"] });
  const bytes = schema.encode(["NaN", "-Infinity", 1]) as Uint8Array;
  expect(schema.decode(bytes)).toEqual({ value: ["NaN", "-Infinity", 1] });
  expect(formatExact([Number.NaN, -Infinity, 1])).toBe('["NaN","-Infinity",1]');
  expect(parse(["double", "string"]).encode("NaN")).toEqual(Buffer.from([2, 6, 78, 97, 78]));
});

test("SR30 an enum may have as many symbols as fit into a schema", () => {
  const symbolsTo = (count: number) => symbols(...Array.from({ length: count }, (_, at) => `S${at}`));
  expect(rulesOf(symbolsTo(200_000), symbolsTo(200_001))).toEqual(["MISSING_ENUM_SYMBOLS"]);
});

test("SR33 longs and strings of every size have the reference's bytes, which later values do not change", () => {
  const schema = { type: "array", items: ["long", "string"] };
  const [ours, reference] = [parse(schema), avsc.Type.forSchema(schema as avsc.Schema)];
  const powers = Array.from({ length: 52 }, (_, bits) => 2 ** bits);
  const longs = powers.flatMap((power) => [power - 1, power, power + 1, -power, -power - 1]);
  const texts = [0, 1, 47, 48, 49, 63, 64, 70_000].flatMap((length) => ["x".repeat(length), `${"x".repeat(length)}é`]);
  const values = [longs, ...texts.map((text) => [7, text, -7])];
  const encoded = values.map((value) => ours.encode(value) as Uint8Array);
  const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
  expect(encoded.map(hex)).toEqual(values.map((value) => hex(reference.toBuffer(value))));
  const edges = [2 ** 52 - 1, 2 ** 52, 1 - 2 ** 52, -(2 ** 52), Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER];
  expect(hex(ours.encode(edges) as Uint8Array)).toBe(hex(ours.encode(edges.map(BigInt)) as Uint8Array));
});
