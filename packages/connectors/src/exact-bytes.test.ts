/** IO8: the text that sinks write for typed values, and Debezium's placeholder in each type. */
import { DECIMAL, type Schema, valueForms } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { LONG_FRACTION, TYPED_JSON, TYPED_ROW } from "../test/typed-row.ts";
import { exactBytes, memberOf, textOrBytes } from "./exact-bytes.ts";
import { UNAVAILABLE, unavailableValue } from "./unavailable-value.ts";

const FORMS = {
  READABLE: valueForms(null, "ISO"),
  BASE64: valueForms("BASE64", "NUMERIC"),
  NUMERIC: valueForms("NUMERIC", "NUMERIC"),
};

test.each(["READABLE", "BASE64", "NUMERIC"] as const)("a row and its members keep their digits in %s", (format) => {
  expect(exactBytes(TYPED_ROW, FORMS[format]).toString()).toBe(TYPED_JSON[format]);
  const members = ["price", "prices", "raw", "id", "rate", "missing"].map((name) => memberOf(TYPED_ROW, name));
  expect(members.map((member) => textOrBytes(exactBytes(member, FORMS[format])))).toEqual([
    "12.50",
    format === "BASE64" ? '["BOI="]' : "[12.50]",
    Buffer.of(0, 0xff),
    "9007199254740993",
    LONG_FRACTION,
    "",
  ]);
});

test("a number that JSON lacks is plain text, and text that UTF-8 lacks is an error", () => {
  expect(exactBytes({ value: -Infinity }, FORMS.READABLE).toString()).toBe("-Infinity");
  expect(() => exactBytes({ value: "a\ud800" }, FORMS.READABLE)).toThrow("unpaired surrogate");
});

const BYTES = Buffer.from(UNAVAILABLE);
const decimal = (precision: number): Schema => {
  return { type: "bytes", name: DECIMAL, parameters: { "connect.decimal.precision": String(precision) } };
};

test.each<[Schema, unknown]>([
  [{ type: "array", items: { type: "string" } }, [UNAVAILABLE]],
  [
    { type: "array", items: { type: "string", name: "io.debezium.data.Uuid" } },
    ["b68a35a7-17ad-35b3-af2a-ae46edb4545a"],
  ],
  [{ type: "array", items: { type: "int64" } }, [...BYTES]],
  [{ type: "array", items: { type: "boolean" } }, null],
  [{ type: "map" }, { [UNAVAILABLE]: UNAVAILABLE }],
  [
    { type: "struct", name: "io.debezium.data.VariableScaleDecimal" },
    { scale: 0, value: BYTES },
  ],
  [decimal(68), BYTES],
  [decimal(66), null],
])("the placeholder of %j", (schema, expected) => {
  expect(unavailableValue(schema, UNAVAILABLE)).toEqual(expected);
});
