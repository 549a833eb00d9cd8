import { expect, test } from "vitest";
import { availableFields, fieldCell, parseFieldColumns } from "./field-columns.ts";

const record = (value: string, fullBytes: number | null = null) =>
  ({ key: '{"id":7}', keyBase64: false, value, encoding: "text", fullBytes }) as const;
const ORDER =
  '{"n":9223372036854775807,"to":{"city":"Zo\\u00eb"},"a,\\"b\\\\":1.50,"items":[{"sku":"x"},2],"__proto__":null}';

test("every listed field survives the URL and yields its exact text", () => {
  const order = record(ORDER);
  const fields = availableFields([order, record("not JSON"), record("{broken")]);
  expect(parseFieldColumns(fields.join(","))).toEqual(fields);
  expect(fields.map((field) => [field, fieldCell(order, field)])).toEqual([
    ["key.id", { json: "7" }],
    ["value.__proto__", { json: "null" }],
    ["value.items", { json: '[{"sku":"x"},2]' }],
    ["value.items[0].sku", { json: '"x"' }],
    ["value.n", { json: "9223372036854775807" }],
    ["value.to.city", { json: '"Zo\\u00eb"' }],
    ['value["a,\\"b\\\\"]', { json: "1.50" }],
  ]);
  expect(fieldCell(order, "value.n.deeper")).toBe("missing");
});

test("invalid and repeated columns in a URL are ignored", () => {
  expect(parseFieldColumns("value,offset,value.a,value.a,xvalue.b,value.c[,key[1]")).toEqual(["value.a", "key[1]"]);
});

test("wherever a value is truncated, a cell is either exact or marked as truncated", () => {
  const fields = availableFields([record(ORDER)]);
  for (let length = 1; length < ORDER.length; length++) {
    const cut = record(ORDER.slice(0, length), ORDER.length);
    for (const field of fields)
      expect([fieldCell(record(ORDER), field), "truncated"]).toContainEqual(fieldCell(cut, field));
  }
  expect(fieldCell(record(ORDER.slice(0, -3), ORDER.length), "value.items[0].sku")).toEqual({ json: '"x"' });
});
