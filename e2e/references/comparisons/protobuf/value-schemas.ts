/** The .proto files of the value comparison. */

const SCALARS =
  "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes".split(" ");
const KEYS = SCALARS.filter((type) => !["double", "float", "bytes"].includes(type));
const WELL_KNOWN = "Any Timestamp Duration FieldMask Struct Value ListValue Empty NullValue".split(" ");
const WRAPPERS = "Double Float Int64 UInt64 Int32 UInt32 Bool String Bytes".split(" ").map((name) => `${name}Value`);

/** Numbered from `first`, and named after their numbers. */
const fields = (first: number, types: readonly string[]) =>
  types.map((type, at) => `${type} f_${first + at} = ${first + at};`).join(" ");
const each = (types: readonly string[], make: (type: string) => string) => types.map(make);
const known = each([...WELL_KNOWN, ...WRAPPERS], (name) => `google.protobuf.${name}`);
/** Python's JSON parser rejects a list of NullValue. */
const listable = known.filter((type) => !type.endsWith(".NullValue"));
const imports = "any timestamp duration field_mask struct empty wrappers"
  .split(" ")
  .map((name) => `import "google/protobuf/${name}.proto";`);

/** Imports come first. */
export const VALUE_SCHEMAS: Readonly<Record<string, string>> = {
  "money.proto": `syntax = "proto3"; package common; message Money { sint64 cents = 1; string currency = 2; }`,
  "line.proto": `syntax = "proto3"; package common; import "money.proto"; message Line { Money price = 1; }`,
  "three.proto": `syntax = "proto3"; package three; import "money.proto"; import "line.proto"; ${imports.join(" ")}
    enum Colour { option allow_alias = true; NONE = 0; RED = 1; CRIMSON = 1; MINUS = -1; }
    message Scalars { ${fields(1, [...SCALARS, "Colour"])} }
    message Optionals { ${fields(
      1,
      each([...SCALARS, "Colour"], (type) => `optional ${type}`),
    )} }
    message Lists {
      ${fields(
        1,
        each([...SCALARS, "Colour", "Scalars"], (type) => `repeated ${type}`),
      )}
      repeated sint32 loose = 536870911 [packed = false];
    }
    message Maps {
      ${fields(
        1,
        each(KEYS, (key) => `map<${key}, string>`),
      )}
      ${fields(
        20,
        each([...SCALARS, "Colour", "common.Money"], (value) => `map<string, ${value}>`),
      )}
    }
    message Choice {
      oneof one { ${fields(1, [...SCALARS, "Colour", "Choice"])} }
      oneof other { ${fields(20, known)} }
    }
    message Known { ${fields(1, known)} ${fields(
      30,
      each(listable, (type) => `repeated ${type}`),
    )} }
    message Order { common.Money sum = 1; repeated common.Line lines = 2; Order next = 3; }
    message Names { string __proto__ = 1; string constructor = 2; int64 to_string = 3 [json_name = "x", jstype = JS_STRING]; }
    message Event {
      map<string, string> tags = 1;
      message Paid { string payer = 1; }
      map<string, Paid> parts = 2;
      message Sent { string carrier = 1; map<int32, bool> by = 2; message Late { string why = 1; } }
    }`,
  "two.proto": `syntax = "proto2"; package two;
    enum Closed { FIVE = 5; SIX = 6; }
    message Old {
      ${fields(
        1,
        each([...SCALARS, "Closed"], (type) => `optional ${type}`),
      )}
      required int32 id = 20; optional int32 seven = 21 [default = 7]; repeated Closed packed = 22 [packed = true];
      option deprecated_legacy_json_field_conflicts = true; optional int32 foo_bar = 23; optional string fooBar = 24;
      optional group One = 25 { optional string a = 1; } repeated group Many = 26 { optional Closed c = 1; }
    }
    message Extended { extensions 100 to 200; }
    extend Extended { optional string note = 100; repeated int64 marks = 101; }`,
  "edition.proto": `edition = "2023"; package edition;
    message New {
      int32 explicit = 1; int32 implicit = 2 [features.field_presence = IMPLICIT];
      New delimited = 3 [features.message_encoding = DELIMITED];
      repeated int32 expanded = 4 [features.repeated_field_encoding = EXPANDED];
    }`,
};
