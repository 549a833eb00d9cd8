import { decimalBytes } from "../values/decimal.ts";
import { fromEntries } from "../values/exact-digits.ts";
import { type ConnectValue, DATE, DECIMAL, type SchemaAndValue, TIME, TIMESTAMP } from "../plugin/schema.ts";
import { castValue } from "./cast-value.ts";
import { forKeyAndValue } from "./key-and-value.ts";
import { changeFields, dataOf, fieldEntries, fieldSchema, NULL_SETTING } from "./members.ts";

export const maskField = forKeyAndValue({
  name: "MaskField",
  doc: "Replaces fields with the empty value of their type, or with a fixed value.",
  config: {
    fields: { type: "list", doc: "The fields to mask." },
    replacement: { type: "string", doc: "The value for masked strings and numbers.", default: null },
    ...NULL_SETTING,
  },
  create({ fields, replacement, "replace.null.with.default": replacesNull }) {
    const names = new Set(fields);
    return (data) => {
      if (data.value === null) return data;
      const value = changeFields(data, names, "MaskField", replacesNull, (field, name) =>
        mask(field, name, replacement),
      );
      return { schema: data.schema ?? null, value };
    };
  },
});

function mask(data: SchemaAndValue, name: string, replacement: string | null): ConnectValue {
  const { schema, value } = data;
  const subject = `MaskField's replacement for ${name}`;
  if (value === null) return null;
  if (typeof value === "string") return replacement ?? "";
  if (typeof value === "boolean") return false;
  if (typeof value === "number" || typeof value === "bigint") {
    if (replacement === null || schema?.name === DATE || schema?.name === TIME || schema?.name === TIMESTAMP) return 0;
    const isInteger = /^[+-]?\d+$/.test(replacement);
    return castValue({ value: replacement }, schema?.type ?? (isInteger ? "int64" : "float64"), subject);
  }
  if (value instanceof Uint8Array) {
    if (schema?.name !== DECIMAL) return new Uint8Array();
    const bytes = decimalBytes(schema, replacement ?? "0");
    if (bytes !== null) return bytes;
    throw new Error(`${subject}: ${replacement} is not a decimal with scale ${schema.parameters?.["scale"]}`);
  }
  if (Array.isArray(value)) return [];
  if (schema?.type !== "struct") return {};
  // A struct keeps its fields, because its schema may require them.
  const entries = fieldEntries(data, "MaskField", true);
  return fromEntries(
    entries.map((entry) => [entry[0], mask(dataOf(fieldSchema(schema, entry[0]), entry), name, null)]),
  );
}
