/** SR29: the same columns in each format. The expected values follow the manual's rules for CSV uploads. */
import { expect, test } from "vitest";
import { parseSchemaText } from "../codecs.ts";
import type { ParsedSchema, SchemaType } from "../schema.ts";
import { typedCells } from "./typed-cells.ts";

function schemaOf(type: SchemaType, source: unknown): ParsedSchema {
  const schema = parseSchemaText(type, typeof source === "string" ? source : JSON.stringify(source), []);
  if (typeof schema === "string") throw new Error(schema);
  return schema;
}

const avroRecord = (fields: Record<string, unknown>) => {
  return { type: "record", name: "Row", fields: Object.entries(fields).map(([name, type]) => ({ name, type })) };
};
const rowOf = (cells: unknown) =>
  typeof cells === "string"
    ? cells
    : { names: Array.isArray(cells) ? null : Object.keys(cells!), cells: Object.values(cells!) as string[] };
const typed = (schema: ParsedSchema, cells: unknown, { infers = false, message = null as string | null } = {}) =>
  JSON.parse(typedCells(schema, { row: rowOf(cells), message, infers })) as unknown;

const ROWS = {
  AVRO: avroRecord({
    zip: "string",
    count: "long",
    price: ["null", "double"],
    paid: "boolean",
    tags: { type: "array", items: "int" },
    size: { type: "enum", name: "Size", symbols: ["S"] },
  }),
  JSON: {
    $defs: { id: { type: ["integer", "string"] } },
    properties: {
      zip: { allOf: [{ $ref: "#/$defs/id" }, { type: "string" }] },
      count: { $ref: "#/$defs/id", type: "integer" },
      price: { oneOf: [{ type: "null" }, { type: "number" }] },
      size: { enum: [1, 2] },
    },
    patternProperties: { "^x": { type: "string" }, "^pa": { const: true } },
    additionalProperties: { type: "array" },
  },
  PROTOBUF: `syntax = "proto3"; import "google/protobuf/wrappers.proto";
    message Row { string zip = 1; int64 count = 2; google.protobuf.DoubleValue price = 3;
      bool is_paid = 4 [json_name = "paid"]; repeated int32 tags = 5; oneof kind { string size = 6; } }`,
};

test.each(["AVRO", "JSON", "PROTOBUF"] as const)("each cell gets the type of its %s column", (type) => {
  const schema = schemaOf(type, ROWS[type]);
  const cells = { tags: "[1, 2]", paid: " True ", price: "-.50e1", count: " +007 ", zip: "007", size: "S" };
  expect(typed(schema, cells)).toEqual({ tags: [1, 2], paid: true, price: -5, count: 7, zip: "007", size: "S" });
  const empty = Object.fromEntries(Object.keys(cells).map((name) => [name, ""]));
  expect(typed(schema, empty)).toEqual(type === "PROTOBUF" ? { zip: "" } : { zip: "", price: null });
  const wrong = { tags: "[1", paid: "yes", price: "1,5", count: "true", zip: "[1]", other: "1" };
  expect(typed(schema, wrong)).toEqual(wrong);
  expect(typed(schema, { paid: "0", count: "0" })).toEqual({ paid: false, count: 0 });
});

test.each<[SchemaType, unknown, unknown, unknown]>([
  ["AVRO", '"int"', "07", 7],
  ["AVRO", avroRecord({ id: "int" }), "07", { id: 7 }],
  ["AVRO", avroRecord({ id: "int" }), '{"id": 8}', { id: 8 }],
  ["AVRO", ["null", avroRecord({ a: "string", b: "int" })], { a: "1", b: "2" }, { a: "1", b: 2 }],
  ["AVRO", { type: "map", values: "int" }, { any: "1" }, { any: 1 }],
  ["AVRO", { type: "array", items: "int" }, ["1", "", "3"], [1, "", 3]],
  [
    "AVRO",
    avroRecord({ a: "bytes", b: { type: "bytes", logicalType: "decimal", precision: 4 } }),
    { a: "", b: "" },
    { a: "" },
  ],
  ["JSON", { type: "boolean" }, "1", true],
  ["JSON", { items: [{ type: "string" }, { type: "number" }, { type: "boolean" }] }, ["1", "1", "1"], ["1", 1, true]],
  [
    "JSON",
    { anyOf: [{ properties: { a: { type: "null" } } }, { properties: { a: { type: "number" } } }] },
    { a: "1" },
    { a: 1 },
  ],
  ["PROTOBUF", 'syntax = "proto3"; message Key { int32 id = 1; }', "07", { id: 7 }],
])("%s %j reads %j as %j", (type, source, cells, expected) => {
  expect(typed(schemaOf(type, source), cells)).toEqual(expected);
});

test("the named message decides the types", () => {
  const schema = schemaOf("PROTOBUF", 'syntax = "proto3"; message A { string id = 1; } message B { bool id = 1; }');
  expect([typed(schema, { id: "1" }), typed(schema, { id: "1" }, { message: "B" })]).toEqual([
    { id: "1" },
    { id: true },
  ]);
});

test("a column that allows a string is inferred only on request, and only if no character is lost", () => {
  const either = { type: ["string", "number", "boolean"] };
  const schema = schemaOf("JSON", { additionalProperties: either, properties: { text: { type: "string" } } });
  const cells = { a: "1.5", b: "1.50", c: "TRUE", d: "True", text: "2" };
  expect(typed(schema, cells)).toEqual(cells);
  expect(typed(schema, cells, { infers: true })).toEqual({ ...cells, a: 1.5, c: true });
});
