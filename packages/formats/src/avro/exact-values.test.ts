import * as fc from "fast-check";
import { expect, test } from "vitest";
import { twosComplement, unscaledOf } from "../decimal/bytes.ts";
import { formatEditable } from "../json/stringify.ts";
import { type AvroSchema, parseAvroSchema } from "./avro-schema.ts";
import { decodeAvro } from "./decode-value.ts";
import { encodeAvro } from "./encode-value.ts";
import { parseAvroInput } from "./input.ts";

const typeOf = (schema: unknown) => (parseAvroSchema(JSON.stringify(schema), []) as AvroSchema).root;
const write = (schema: unknown, json: string) =>
  Buffer.from(encodeAvro(typeOf(schema), parseAvroInput(json))).toString("hex");
const read = (schema: unknown, hex: string) => formatEditable(decodeAvro(typeOf(schema), Buffer.from(hex, "hex")));

const record = (name: string, type: unknown, more = {}) => ({
  type: "record",
  name,
  fields: [{ name: "v", type, ...more }],
});
const decimal = (precision: number, scale: number) => ({ type: "bytes", logicalType: "decimal", precision, scale });
const MONEY = decimal(6, 2);
const LONGS = { type: "map", values: "long" };

test.each([
  [[record("Created", "long"), record("Deleted", "long")], "000e", '{"v":7}'],
  [[record("Created", "long"), record("Deleted", "long")], "020e", '{"Deleted":{"v":7}}'],
  [["float", "long"], "02aab4de75", "123456789"],
  [["float", "double"], "029a9999999999b93f", "0.1"],
  [["long", "double"], "020000000000001c40", '{"double":7}'],
  [["long", "double"], "020000000000000080", "-0.0"],
  [["long", "double"], "02000000000000b043", '{"double":1152921504606847000}'],
  [["double", "string"], "00000000000000f87f", '{"double":"NaN"}'],
  [["int", "long", LONGS], "020e", '{"long":7}'],
  [["int", "long", LONGS], "0402086c6f6e670e00", '{"map":{"long":7}}'],
  [["long", LONGS], "0202086c6f6e670e00", '{"long":7}'],
  [["string", MONEY], "020404d2", '{"bytes":"12.34"}'],
  [MONEY, "fb", '"-0.05"'],
  [{ ...MONEY, type: "fixed", name: "F", size: 3 }, "fffffb", '"-0.05"'],
  [{ type: "bytes", logicalType: "big-decimal" }, "0404d206", '"1.234"'],
  ["bytes", "ff00", '"ÿ\\u0000"'],
])("SR33 %j: %s is %s in both directions", (schema, hex, json) => {
  expect(read(schema, hex)).toBe(json);
  expect(write(schema, json)).toBe(hex);
});

test.each([
  [MONEY, "12.34", "04d2"],
  [MONEY, '"1.23400e1"', "04d2"],
  [MONEY, '"\\u0004Ò"', "04d2"],
  [decimal(30, 20), "0.10000000000000000001", "008ac7230489e80001"],
  [record("R", MONEY, { default: "12" }), "{}", "043132"],
  ["float", "0.1", "cdcccc3d"],
  ["float", "100000000000000000000", "ec78ad60"],
])("SR35 SR36 %j accepts %s", (schema, json, hex) => expect(write(schema, json)).toBe(hex));

test.each([
  [MONEY, '"12.345"', "more decimal places than the scale 2"],
  [MONEY, "12.340000000000000001", "more decimal places"],
  [MONEY, '"12345.6"', "precision 6"],
  [MONEY, '"12,34"', "not a decimal number"],
  [MONEY, '"£12"', "not a decimal number"],
  [{ ...MONEY, type: "fixed", name: "F", size: 1 }, "1.28", "does not fit into 1 bytes"],
  ["float", "1e39", "outside the range of float"],
  ["double", "1e999", "outside the range of double"],
  ["float", "123456789", "would become 123456792"],
  ["double", "9007199254740993", "would become 9007199254740992"],
  ["long", "1.00000000000000000001", "is not long"],
  ["string", '"\\ud800"', "unpaired surrogate"],
])("SR35 SR36 %j rejects %s", (schema, json, reason) => expect(() => write(schema, json)).toThrow(reason));

test("SR34 bytes that would be shown as another value are rejected", () => {
  expect(() => read("string", "02ff")).toThrow("not valid UTF-8");
  expect(() => read("int", "8080808010")).toThrow("2147483648 is not an int");
});

test("SR35 two's complement is the shortest form of every integer", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 0, max: 130 }),
      fc.bigInt({ min: -2n, max: 2n }),
      fc.boolean(),
      (bits, near, isNegative) => {
        const integer = (isNegative ? -1n : 1n) * 2n ** BigInt(bits) + near;
        const bytes = twosComplement(integer);
        expect(unscaledOf(bytes)).toBe(integer);
        expect(bytes.length === 1 || unscaledOf(bytes.subarray(1)) !== integer).toBe(true);
      },
    ),
  );
});

test("SR33 nested ambiguous unions do not take exponential time", () => {
  const node = (name: string, next: unknown, last: string) => ({
    type: "record",
    name,
    fields: [
      { name: "next", type: next },
      { name: "last", type: last },
    ],
  });
  const schema = node("A", ["null", "A", node("B", ["null", "A", "B"], "string")], "int");
  const json = `{"next":${'{"next":'.repeat(100)}null${',"last":"b"}'.repeat(100)},"last":1}`;
  expect(read(schema, write(schema, json))).toBe(json);
});
