import { expect, test } from "vitest";
import { InvalidValue } from "../../schema.ts";
import { parseProtobufSchema, type ProtobufSchema } from "../protobuf-schema.ts";

const imports = ["any", "duration", "struct", "timestamp"].map((name) => `import "google/protobuf/${name}.proto";`);
const schema = parseProtobufSchema(
  `syntax = "proto3"; ${imports.join(" ")}
  message M {
    int32 i = 1; uint64 u = 2; float f = 3; double d = 4; string s = 5; bytes b = 6; repeated int32 list = 7;
    map<int32, string> by = 8; oneof o { int32 x = 9; M m = 10; } google.protobuf.Timestamp at = 11;
    google.protobuf.Duration took = 12; google.protobuf.Any any = 13; google.protobuf.Value value = 14;
    message Paid { string payer = 1; } message Sent { int32 count = 1; }
  }`,
  [],
) as ProtobufSchema;

const decode = (hex: string) => schema.decode(Buffer.from(hex, "hex"));

test.each<readonly [unknown, string]>([
  [{ i: 2 ** 31 }, "/i: expected an integer from -2147483648 to 2147483647"],
  [{ i: 1.5 }, "/i: expected an integer"],
  [{ u: "-1" }, "/u: expected an integer from 0"],
  [{ u: 2 ** 53 + 2 }, "/u: expected an integer"],
  [{ f: 1e39 }, "/f: expected a float"],
  [{ s: "\ud800" }, "/s: expected a string without unpaired surrogates"],
  [{ b: "not base64!" }, "/b: expected base64"],
  [{ list: [1, null] }, "/list/1: expected an integer"],
  [{ by: { "1": "a", "01": "b" } }, "the map has this key twice"],
  [{ x: 1, m: {} }, "oneof o is set more than once"],
  [{ m: { typo: 1 } }, "/m/typo: M has no such field"],
  [{ at: "2023-02-30T00:00:00Z" }, "/at: expected a time"],
  [{ took: "1.0000000001s" }, "/took: expected a duration"],
  [{ took: "5sec" }, "/took: expected a duration"],
  [{ any: { "@type": "x/Other", a: 1 } }, "the schema does not import x/Other"],
  [{ value: 2n ** 53n + 1n }, "/value: expected an integer that the floating-point type can hold"],
  [{ f: 2 ** 24 + 1 }, "/f: expected an integer that the floating-point type can hold"],
  [{ "@unknown": "CA==" }, "/@unknown: expected encoded Protobuf fields"],
  [{ i: 1, "@unknown": "CAI=" }, "i is also set in @unknown"],
])("SR56 %o is rejected", (value, message) => {
  expect(schema.encode(value)).toEqual(new InvalidValue(expect.stringContaining(message) as string));
});

test("SR56 an integer may be written in any exact way", () => {
  for (const u of [10n ** 19n, 1e19, "1e19", "10000000000000000000.0"])
    expect(schema.decode(schema.encode({ u }) as Uint8Array)).toMatchObject({ value: { u: "10000000000000000000" } });
});

test("SR56 a field with another wire type is unknown, and truncated bytes are rejected", () => {
  expect(decode("000a0141")).toMatchObject({ value: { i: 0, "@unknown": "CgFB" } });
  for (const hex of ["", "0008", "002a0541", "0052020880", "000c", "002a01ff"])
    expect(decode(hex), hex).toBeInstanceOf(InvalidValue);
});

test("SR55 message indexes count map entries, unless only the other way fits", () => {
  expect(decode("0400020a0141")).toEqual({ name: "M.Paid", value: { payer: "A" } });
  expect(decode("0400040807")).toEqual({ name: "M.Sent", value: { count: 7 } });
  expect(decode("0400000a0141")).toEqual({ name: "M.Paid", value: { payer: "A" } });
  expect(decode("0400020807")).toEqual({ name: "M.Sent", value: { count: 7 } });
});

test("SR56 a value that is too deep to decode is not encoded", () => {
  const nested = (depth: number): object => (depth === 0 ? {} : { m: nested(depth - 1) });
  expect(schema.decode(schema.encode(nested(100)) as Uint8Array)).toHaveProperty("value");
  expect(schema.encode(nested(101))).toEqual(new InvalidValue("messages are nested more than 100 deep"));
});

/** From the Protobuf language guide's JSON mapping: 0, 3, 6 or 9 fraction digits, and times in UTC. */
test.each<readonly [given: object, hex: string, printed: object | null]>([
  [{ at: "1970-01-01T01:00:02.5+01:00" }, "5a0808021080cab5ee01", { at: "1970-01-01T00:00:02.500Z" }],
  [{ at: "1970-01-01T00:00:03.000007Z" }, "5a05080310d836", null],
  [{ took: "2.000000003s" }, "620408021003", null],
  [{ took: "-0.000000001s" }, "620b10ffffffffffffffffff01", null],
  [{ value: { a: [true, "b", null] } }, "72182a160a140a0161120f320d0a0220010a031a01620a020800", null],
])("SR56 %j is %s", (given, hex, printed) => {
  expect(Buffer.from(schema.encode(given) as Uint8Array).toString("hex")).toBe(`00${hex}`);
  expect(decode(`00${hex}`)).toMatchObject({ value: printed ?? given });
});
