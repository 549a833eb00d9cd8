import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { COMMON } from "./compile/built-in-files.ts";
import { parseProtobufSchema, ProtobufSchema } from "./protobuf-schema.ts";

function parse(text: string, references: Parameters<typeof parseProtobufSchema>[1] = []): ProtobufSchema {
  const parsed = parseProtobufSchema(text, references);
  if (typeof parsed === "string") throw new Error(parsed);
  return parsed;
}

const proto = (body: string) => `syntax = "proto3"; package shop; ${body}`;
const rulesOf = (reader: string, writer: string) =>
  parse(proto(reader))
    .differencesFrom(parse(proto(writer)))
    .map(({ rule }) => rule);

const ORDER = `syntax = "proto3";

package shop;

import "google/protobuf/timestamp.proto";
import "item.proto";

option java_package = "org.example.shop";
option (owner) = "billing";

message Order {
  reserved 9, 12 to max;
  reserved "old";
  int64 id = 1;
  google.protobuf.Timestamp placed_at = 2;
  map<string, Line> lines = 3;
  optional string note = 4 [deprecated = true];
  repeated Colour colours = 5;
  items.Item item = 6 [json_name = "what"];
  oneof payment {
    string card = 7;
    Line cash = 8;
  }
  message Line {
    uint32 count = 1;
  }
}

enum Colour {
  COLOUR_NONE = 0;
  COLOUR_RED = 1;
}

service Orders {
  rpc Place (Order) returns (stream Order);
}
`;
const ITEM = { name: "item.proto", text: 'syntax = "proto3"; package shop.items; message Item { string name = 1; }' };

test("SR50 every spelling of a file, including its base64 descriptor, has the same canonical text", () => {
  const schema = parse(ORDER, [ITEM]);
  expect(schema.text).toBe(ORDER);
  const spelled = ORDER.replaceAll("\n", " // a comment\n").replaceAll("int64 id", "/* the\nid */ int64   id");
  expect(parse(spelled, [ITEM]).text).toBe(ORDER);
  const descriptor = schema.formatted("serialized")!;
  expect(parse(descriptor, [ITEM]).text).toBe(ORDER);
});

test("SR50 proto2 keeps its labels and defaults, and editions their features", () => {
  const old =
    'syntax = "proto2";\n\nmessage A {\n  required int32 a = 1;\n  optional string b = 2 [default = "x\\"y"];\n}\n';
  expect(parse(old).text).toBe(old);
  const edition = 'edition = "2023";\n\noption features.field_presence = IMPLICIT;\n\nmessage A {\n  int32 a = 1;\n}\n';
  expect(parse(edition).text).toBe(edition);
});

test("SR50 string and bytes literals are preserved", () => {
  const item = { name: "größe.proto", text: 'syntax = "proto2"; message Size { optional int32 a = 1; }' };
  const text = `syntax = "proto2";

import "größe.proto";

message A {
  optional string b = 1 [json_name = "straße", default = "ü"];
  optional bytes c = 2 [default = "\\377\\"a"];
  optional Size size = 3;
}
`;
  const schema = parse(text, [item]);
  expect(schema.text).toBe(text);
  expect(parse(schema.formatted("serialized")!, [item]).text).toBe(text);
  expect(schema.decode(schema.encode({ straße: "x" }) as Uint8Array)).toMatchObject({ value: { b: "x" } });
});

test("SR50 common types need no reference, as serializers expect", () => {
  const schema =
    parse(`syntax = "proto3"; import "confluent/meta.proto"; import "confluent/type/decimal.proto"; import "google/type/datetime.proto";
    import "google/type/money.proto"; import "google/type/month.proto"; import "google/type/phone_number.proto";
    message Bill {
      google.type.Money sum = 1 [(confluent.field_meta) = { tags: ["PII"] }];
      google.type.DateTime due = 2;
      google.type.Month month = 3;
      google.type.PhoneNumber phone = 4;
      confluent.type.Decimal exact = 5;
    }`);
  expect(schema.text).toContain("(confluent.field_meta) = { tags");
  const value = {
    sum: { currency_code: "EUR", units: "7", nanos: 5 },
    due: {
      year: 2026,
      month: 12,
      day: 24,
      hours: 0,
      minutes: 0,
      seconds: 0,
      nanos: 0,
      time_zone: { id: "UTC", version: "" },
    },
    month: "DECEMBER",
    phone: { short_code: { region_code: "DE", number: "112" }, extension: "" },
    exact: { value: "AQ==", precision: 3, scale: 2 },
  };
  expect(schema.decode(schema.encode(value) as Uint8Array)).toEqual({ value, name: "Bill" });
});

test("SR50 custom options are preserved, also when encoded in a descriptor", () => {
  const text = `syntax = "proto3";

import "confluent/meta.proto";

message Order {
  string name = 1 [(confluent.field_meta) = { doc : "who \\"pays\\"" , params : [ { key : "a" , value : "b" } ] , tags : [ "PII" , "GDPR" ] }];
}
`;
  expect(parse(text).text).toBe(text);
  const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(parse(text).formatted("serialized")!, "base64"));
  const { options } = file.messageType[0]!.field[0]!;
  options!.uninterpretedOption = [];
  // As protoc writes it: the number, the length, and the message.
  const meta = [
    [1, Buffer.from('who "pays"')],
    [2, Buffer.from([10, 1, 97, 18, 1, 98])],
    [3, Buffer.from("PII")],
    [3, Buffer.from("GDPR")],
  ] as const;
  const data = Buffer.concat(meta.map(([number, bytes]) => Buffer.from([number * 8 + 2, bytes.length, ...bytes])));
  options!.$unknown = [{ no: 1088, wireType: 2, data: Buffer.from([data.length, ...data]) }];
  const descriptor = Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64");
  expect(parse(descriptor).text).toBe(text);
});

test("SR50 every common file is a valid schema", () => {
  for (const [name, text] of COMMON) expect(parseProtobufSchema(text, []), name).toBeInstanceOf(ProtobufSchema);
});

test.each([
  ["message A { int32 a = 1 }", /line 1: expected ";", found "}"/],
  ["message A { B b = 1; }", /shop\.A\.b: unknown type B/],
  ['import "x.proto";', /imports x\.proto/],
  ["message A { int32 a = 0; }", /expected an integer from 1 to .*"0"/],
])("SR50 %s is rejected with its position", (body, message) => {
  expect(parseProtobufSchema(proto(body), [])).toMatch(message);
});

test("SR50 a single word is rejected with an explanation", () => {
  expect(parseProtobufSchema("hello", [])).toMatch(/neither a \.proto file nor a descriptor/);
});

test.each([
  ["a message added", "message A {} message B {}", "message A {}", []],
  ["a message removed", "message A {}", "message A {} message B {}", ["MESSAGE_REMOVED"]],
  ["a field added", "message A { int32 a = 1; }", "message A {}", []],
  ["a field removed", "message A {}", "message A { int32 a = 1; }", []],
  ["a field renamed", "message A { int32 b = 1; }", "message A { int32 a = 1; }", []],
  ["a number as wide", "message A { int64 a = 1; }", "message A { int32 a = 1; }", []],
  ["another encoding", "message A { sint32 a = 1; }", "message A { int32 a = 1; }", ["FIELD_SCALAR_KIND_CHANGED"]],
  ["another kind", "message A { A a = 1; }", "message A { int32 a = 1; }", ["FIELD_KIND_CHANGED"]],
  ["many texts", "message A { repeated string a = 1; }", "message A { string a = 1; }", []],
  [
    "many numbers",
    "message A { repeated int32 a = 1; }",
    "message A { int32 a = 1; }",
    ["FIELD_NUMERIC_LABEL_CHANGED"],
  ],
  ["a number that becomes an enum", "message A { E a = 1; } enum E { X = 0; }", "message A { int32 a = 1; }", []],
  ["an enum that becomes a number", "message A { int64 a = 1; }", "message A { E a = 1; } enum E { X = 0; }", []],
  [
    "another enum",
    "message A { F e = 1; } enum E { X = 0; } enum F { Y = 0; }",
    "message A { E e = 1; } enum E { X = 0; }",
    [],
  ],
  [
    "an enum in another encoding",
    "message A { sint32 a = 1; }",
    "message A { E a = 1; } enum E { X = 0; }",
    ["FIELD_SCALAR_KIND_CHANGED"],
  ],
  ["many messages", "message A { repeated B b = 1; } message B {}", "message A { B b = 1; } message B {}", []],
  [
    "many values of an enum",
    "message A { repeated E e = 1; } enum E { X = 0; }",
    "message A { E e = 1; } enum E { X = 0; }",
    ["FIELD_NUMERIC_LABEL_CHANGED"],
  ],
  [
    "an enum value removed",
    "message A { E e = 1; } enum E { X = 0; }",
    "message A { E e = 1; } enum E { X = 0; Y = 1; }",
    [],
  ],
  ["a oneof around one field", "message A { oneof o { int32 a = 1; } }", "message A { int32 a = 1; }", []],
  [
    "a oneof around two",
    "message A { oneof o { int32 a = 1; int32 b = 2; } }",
    "message A { int32 a = 1; int32 b = 2; }",
    ["MULTIPLE_FIELDS_MOVED_TO_ONEOF"],
  ],
  [
    "a field of a oneof removed",
    "message A { oneof o { int32 a = 1; } }",
    "message A { oneof o { int32 a = 1; int32 b = 2; } }",
    ["ONEOF_FIELD_REMOVED"],
  ],
  ["a oneof removed", "message A { int32 a = 1; }", "message A { oneof o { int32 a = 1; int32 b = 2; } }", []],
  [
    "a field added to a oneof",
    "message A { oneof o { int32 a = 1; B b = 2; } } message B {}",
    "message A { oneof o { int32 a = 1; } }",
    [],
  ],
  [
    "a field moved to an old oneof",
    "message A { oneof o { int32 a = 1; int32 b = 2; } }",
    "message A { oneof o { int32 a = 1; } int32 b = 2; }",
    ["FIELD_MOVED_TO_EXISTING_ONEOF"],
  ],
  [
    "two oneofs that become one",
    "message A { oneof p { int32 a = 1; int32 b = 2; } }",
    "message A { oneof o { int32 a = 1; } oneof p { int32 b = 2; } }",
    ["FIELD_MOVED_TO_EXISTING_ONEOF"],
  ],
  [
    "a field that moves into a renamed oneof",
    "message A { oneof p { int32 a = 1; int32 b = 2; int32 c = 3; } }",
    "message A { int32 a = 1; oneof o { int32 b = 2; int32 c = 3; } }",
    ["FIELD_MOVED_TO_EXISTING_ONEOF"],
  ],
  [
    "a field removed from a renamed oneof",
    "message A { oneof p { int32 a = 1; } }",
    "message A { oneof o { int32 a = 1; int32 b = 2; } }",
    ["ONEOF_FIELD_REMOVED"],
  ],
  [
    "a oneof renamed",
    "message A { oneof p { int32 a = 1; int32 b = 2; } }",
    "message A { oneof o { int32 a = 1; int32 b = 2; } }",
    [],
  ],
  ["messages in another order", "message B {} message A {}", "message A {} message B {}", []],
  ["an enum removed", "message A {}", "message A {} enum E { X = 0; }", []],
  ["an enum value renamed", "message A { E e = 1; } enum E { Y = 0; }", "message A { E e = 1; } enum E { X = 0; }", []],
  [
    "another message in a field",
    "message A { C b = 1; } message B {} message C {}",
    "message A { B b = 1; } message B {} message C {}",
    ["FIELD_NAMED_TYPE_CHANGED"],
  ],
  ["a map of more", "message A { map<int64, int64> a = 1; }", "message A { map<int32, int32> a = 1; }", []],
  [
    "other keys of a map",
    "message A { map<string, int32> a = 1; }",
    "message A { map<int32, int32> a = 1; }",
    ["FIELD_SCALAR_KIND_CHANGED"],
  ],
  ["a map for one", "message A { map<int32, int32> a = 1; }", "message A { int32 a = 1; }", ["FIELD_KIND_CHANGED"]],
  [
    "a field in a nested message",
    "message A { message B { string a = 1; } B b = 1; }",
    "message A { message B { int32 a = 1; } B b = 1; }",
    ["FIELD_SCALAR_KIND_CHANGED"],
  ],
])("SR51 reading: %s", (_what, reader, writer, rules) => {
  expect(rulesOf(reader, writer)).toEqual(rules);
});

test("SR51 a required proto2 field cannot be added or removed", () => {
  const old = (fields: string) => parse(`syntax = "proto2"; message A { ${fields} }`);
  const rules = (reader: string, writer: string) =>
    old(reader)
      .differencesFrom(old(writer))
      .map(({ rule }) => rule);
  expect(rules("required int32 a = 1;", "")).toEqual(["REQUIRED_FIELD_ADDED"]);
  expect(rules("", "required int32 a = 1;")).toEqual(["REQUIRED_FIELD_REMOVED"]);
  expect(rules("optional int32 a = 1;", "")).toEqual([]);
});

test("SR51 changing the package is incompatible", () => {
  expect(parse('syntax = "proto3"; package a;').differencesFrom(parse('syntax = "proto3"; package b;'))).toMatchObject([
    { rule: "PACKAGE_CHANGED" },
  ]);
});

test("SR52 values are encoded as the first message, and decoded by their message indexes", () => {
  const schema = parse(ORDER, [ITEM]);
  const value = { id: "9007199254740993", lines: { x: { count: 2 } }, placed_at: "2026-01-01T00:00:00Z", card: "4" };
  const bytes = schema.encode(value) as Uint8Array;
  expect(bytes[0]).toBe(0);
  expect(schema.decode(bytes)).toMatchObject({ value });
  // Order.Line, counted without the map entry before it.
  expect(schema.decode(Buffer.from([4, 0, 0, 8, 7]))).toEqual({ value: { count: 7 }, name: "shop.Order.Line" });
  expect(schema.decode(Buffer.from([2, 8, 8, 7]))).toHaveProperty("detail");
  expect(schema.encode({ id: "x" })).toHaveProperty("detail");
  expect(schema.encode({ wrong: 1 })).toHaveProperty("detail");
});
