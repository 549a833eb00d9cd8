/** An independent Avro library writes the input and reads the result. */
import avsc from "avsc";
import { expect, test } from "vitest";
import { parseAvroSchema } from "./avro-schema.ts";
import { invalidDefault } from "./default-value.ts";
import { resolveAvro } from "./resolve.ts";

const recordOf = (fields: readonly object[]) => JSON.stringify({ type: "record", name: "Order", fields });
const int = (name: string, ...aliases: string[]) => ({ name, aliases, type: "int" });

function rootOf(text: string) {
  const parsed = parseAvroSchema(text, []);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed.root;
}

test.each([
  ["by name, in any order", [int("c"), int("a")], { c: 3, a: 1 }],
  ["by an alias", [int("x", "c"), int("y", "unknown", "a"), int("b")], { x: 3, y: 1, b: 2 }],
  ["by name before an alias", [int("b", "a")], { b: 2 }],
  [
    "by an alias before its default",
    [
      { ...int("x", "b"), default: 8 },
      { ...int("y"), default: 9 },
    ],
    { x: 2, y: 9 },
  ],
])("a reader's field gets the writer's value %s", (_name, fields, expected) => {
  const [reader, writer] = [recordOf(fields), recordOf([int("a"), int("b"), int("c")])];
  const written = avsc.parse(writer).toBuffer({ a: 1, b: 2, c: 3 });
  const resolved = resolveAvro(rootOf(reader), rootOf(writer), written);
  expect(avsc.parse(reader).fromBuffer(Buffer.from(resolved))).toEqual(expected);
});

const named = (name: string, fields: readonly object[]) => ({ type: "record", name, fields });
const enumOf = (...symbols: string[]) => ({ type: "enum", name: "Size", symbols, default: symbols[1] });
const decimal = (scale: number) => ({ type: "bytes", logicalType: "decimal", precision: 6, scale });
const [CARD, CASH] = [named("Card", [int("a")]), named("Cash", [int("a")])];

/** The values are in Avro's JSON encoding, and the results follow the section "Schema Resolution". */
test.each<[writer: unknown, value: unknown, reader: unknown, expected: unknown]>([
  ["int", 2 ** 24 + 1, "float", 2 ** 24],
  ["int", 2 ** 24 + 1, "double", 2 ** 24 + 1],
  ["string", "é", "bytes", "\u00c3\u00a9"],
  ["bytes", "\u00c3\u00a9", "string", "é"],
  ["int", 5, ["null", "string", "double", "long"], { double: 5 }],
  ["long", 5, ["double", "long"], { long: 5 }],
  [["null", "int"], { int: 5 }, "long", 5],
  [["null", "int"], null, ["long", "null"], null],
  [["string", "null", "int"], { int: 5 }, ["long", "string"], { long: 5 }],
  [[CARD, CASH], { Cash: { a: 1 } }, [CASH, CARD], { Cash: { a: 1 } }],
  [CASH, { a: 1 }, [CARD, { ...CASH, name: "Coins", aliases: ["Cash"] }], { Coins: { a: 1 } }],
  [{ type: "array", items: enumOf("S", "M", "L") }, ["L", "S"], { type: "array", items: enumOf("L", "X") }, ["L", "X"]],
  [
    { type: "map", values: "int" },
    { a: 1, b: 2 },
    { type: "map", values: "float" },
    { a: 1, b: 2 },
  ],
  [decimal(1), "\u000c", decimal(2), "x"],
])("%j with the value %j is read as %j", (writer, value, reader, expected) => {
  const [from, to] = [writer, reader].map((type) => recordOf([{ name: "field", type }])) as [string, string];
  const [fromType, toType] = [avsc.parse(from, { wrapUnions: true }), avsc.parse(to, { wrapUnions: true })];
  const written = fromType.toBuffer(fromType.fromString(JSON.stringify({ field: value })));
  const resolved = resolveAvro(rootOf(to), rootOf(from), written);
  expect(JSON.parse(toType.toString(toType.fromBuffer(Buffer.from(resolved))))).toEqual({ field: expected });
});

test.each<[type: unknown, valid: unknown, invalid: unknown]>([
  ["int", -(2 ** 31), 2 ** 31],
  ["long", 2 ** 40, 0.5],
  ["float", "NaN", "1"],
  ["boolean", false, null],
  ["bytes", "a\u00ff", "a\u0100"],
  [{ type: "fixed", name: "Two", size: 2 }, "ab", "a"],
  [enumOf("S", "M"), "M", "L"],
  [{ type: "array", items: "int" }, [1, 2], [1, "2"]],
  [
    { type: "map", values: "string" },
    { a: "1", b: "2" },
    { a: "1", b: 2 },
  ],
  [["null", "int"], 1, "1"],
  [named("Line", [{ ...int("a"), default: 1 }, int("b")]), { b: 2 }, { a: 2 }],
  [named("Line", [int("a"), { name: "b", type: "string" }]), { a: 1, b: "2" }, { a: 1, b: 2 }],
])("a field of the type %j can default to %j, but not to %j", (type, valid, invalid) => {
  const root = rootOf(JSON.stringify(type));
  expect([valid, invalid].map((value) => invalidDefault(root, value as never))).toEqual([null, expect.any(String)]);
});
