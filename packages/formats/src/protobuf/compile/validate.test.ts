/** Pairs of files that differ in one place. By the Protobuf language specification, only the second breaks a rule. */
import { expect, test } from "vitest";
import { parseProtobufSchema } from "../protobuf-schema.ts";

const HEADERS = new Map([
  [2, 'syntax = "proto2";'],
  [3, 'syntax = "proto3";'],
  [2023, 'edition = "2023";'],
  [2024, 'edition = "2024";'],
]);

function violationOf(version: number, body: string): string | null {
  const schema = parseProtobufSchema(`${HEADERS.get(version)} ${body}`, []);
  return typeof schema === "string" ? schema : (schema.violation ?? null);
}

const inMessage = (fields: string) => `message M { ${fields} }`;
const extending = (range: string, fields: string) => `message M { extensions ${range}; } extend M { ${fields} }`;
const DECLARED =
  '5 to 6 [declaration = {number: 5, full_name: ".a", type: "bool"}, ' +
  'declaration = {number: 6, full_name: ".b", type: "int32"}]';

/** «valid|invalid» marks the place. */
test.each<[version: number, body: string, message: string]>([
  [3, inMessage("int32 a = «20000|19999»;"), "19000 to 19999"],
  [3, inMessage("int32 a = 1; int32 b = «6|5»; reserved 3 to 5;"), "conflicts with reserved range 3 to 5"],
  [3, inMessage('int32 a = 1; int32 «c|b» = 2; reserved "z", "b";'), "the name b is reserved"],
  [3, inMessage("int32 a_b = 1; int32 «ab|aB» = 2;"), "the same JSON name, aB"],
  [
    2,
    inMessage('optional int32 a = 1 [json_name = "x"]; optional int32 b = 2 [json_name = "«y|x»"];'),
    "the same JSON name",
  ],
  [3, inMessage("repeated «bool|bytes» a = 1 [packed = true];"), "can be packed"],
  [3, inMessage("«M|string» a = 1 [lazy = true];"), "can be lazy"],
  [3, inMessage("«sfixed64|sfixed32» a = 1 [jstype = JS_STRING];"), "64-bit"],
  [2, inMessage("«optional|repeated» int32 a = 1 [default = 1];"), "default"],
  [2, `enum E { A = 1; B = 2; } ${inMessage("optional E a = 1 [default = «B|C»];")}`, "has no value C"],
  [2, `enum E { A = «0|1»; B = 2; } ${inMessage("map<int32, E> a = 1;")}`, "must be 0"],
  [3, "enum E { «A = 0; B = 1|B = 1; A = 0»; }", "the first value of an open enum"],
  [3, "enum E { A = 0; B = 1; C = «2|1»; }", "allow_alias = true"],
  [3, "enum E { option allow_alias = true; A = 0; B = «0|1»; }", "has no effect"],
  [3, "enum Colour { COLOUR_RED = 0; «BLUE|RED» = 1; }", "the same name"],
  [3, "enum E { A = 0; B = «4|3»; reserved 2 to 3; }", "conflicts with reserved range 2 to 3"],
  [2, extending("1 to 2, 5 to 6", "optional int32 a = «6|7»;"), "no extension range with the number 7"],
  [2, extending("5 to 6", "optional int32 a = 5; optional int32 b = «6|5»;"), "used more than once"],
  [2, extending("5", "«optional|required» int32 a = 5;"), "cannot be required"],
  [2, extending(DECLARED, "optional «int32|bool» b = 6;"), "does not match the declaration of number 6"],
  [2, extending(DECLARED, "«optional|repeated» int32 b = 6;"), "does not match the declaration"],
  [2, extending(DECLARED, "optional int32 «b|a» = 6;"), "does not match the declaration"],
  [
    2023,
    inMessage("repeated int32 a = 1 [«features.repeated_field_encoding = PACKED|packed = true»];"),
    "instead of packed",
  ],
  [2023, inMessage("«int32|M» a = 1 [features.field_presence = IMPLICIT];"), "cannot have implicit presence"],
  [
    2023,
    inMessage("«|repeated» int32 a = 1 [features.field_presence = EXPLICIT];"),
    "cannot set features.field_presence",
  ],
  [2023, inMessage("«repeated|» int32 a = 1 [features.repeated_field_encoding = EXPANDED];"), "only repeated fields"],
  [2023, inMessage("map<«string|int32», bytes> a = 1 [features.utf8_validation = NONE];"), "only string fields"],
  [2023, inMessage("«M|map<int32, M>» a = 1 [features.message_encoding = DELIMITED];"), "only message fields"],
  [
    2023,
    inMessage("int32 a = 1 [default = 1, features.field_presence = «EXPLICIT|IMPLICIT»];"),
    "cannot have a default",
  ],
  [2023, "option features.field_presence = «IMPLICIT|LEGACY_REQUIRED»;", "cannot be the default presence"],
  [2023, "option features.«json_format = ALLOW|enforce_naming_style = STYLE_LEGACY»;", "needs a later edition"],
  [2024, "package a.«b_c|bC»;", "must be lower_snake_case"],
  [2024, inMessage("message N { int32 a = 1; int32 «a_b|a_1» = 2; }"), "a_1 must be lower_snake_case"],
  [2024, inMessage("enum E { A = 0; «B_C|Bc» = 1; }"), "Bc must be UPPER_SNAKE_CASE"],
  [2024, inMessage("oneof «kind|Kind» { int32 a = 1; }"), "Kind must be lower_snake_case"],
  [2024, "message M {} service S { rpc «Get|get»(M) returns (M); }", "get must be TitleCase"],
  [
    2024,
    inMessage("option features.enforce_naming_style = «STYLE_LEGACY|STYLE2024»; message n {}"),
    "n must be TitleCase",
  ],
  [
    2024,
    `option features.default_symbol_visibility = STRICT; ${inMessage("«local|export» message N {}")}`,
    "M.N: a nested",
  ],
])("SR53 in version %i: %s", (version, body, message) => {
  const [valid, invalid] = ["$1", "$2"].map((choice) => violationOf(version, body.replace(/«(.*)\|(.*)»/, choice)));
  expect([valid, invalid]).toEqual([null, expect.stringContaining(message)]);
});
