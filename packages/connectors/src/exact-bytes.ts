/** Values for targets that take strings or bytes. Nothing is rounded or replaced silently (IO8). */
import { isUtf8 } from "node:buffer";
import type { Schema, SchemaAndValue, ValueForms } from "@vitrine/connect/plugin";
import { DECIMAL, exactDigits, isMembers, keepDigits, readableText } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { compareDecimals } from "@vitrine/formats/decimal";
import { sinkJson } from "./value-forms.ts";

const NUMERIC: ValueForms = { numericDecimals: true };

/** Throws for a string that UTF-8 cannot encode. */
export function wellFormed(text: string): string {
  if (text.isWellFormed()) return text;
  throw new Error(`${JSON.stringify(text.slice(0, 100))} has an unpaired surrogate, which UTF-8 cannot encode`);
}

/** Strings and bytes are unchanged, a decimal is its digits, a time has no quotes, and anything else is JSON. */
export function exactValue(data: SchemaAndValue, forms: ValueForms): string | Uint8Array {
  const { schema, value } = data;
  if (typeof value === "string") return wellFormed(value);
  const readable = schema && readableText(schema, value, forms);
  if (readable) return readable;
  if (value instanceof Uint8Array) return schema?.name === DECIMAL ? sinkJson(data, NUMERIC) : value;
  // JSON has NaN and the infinities in quotes.
  if (typeof value === "number" && !Number.isFinite(value)) return exactDigits(data, "value") ?? String(value);
  return sinkJson(data, forms);
}

/** A copy, because a view would keep its whole fetch in memory. Null gives no bytes. */
export function exactBytes(data: SchemaAndValue, forms: ValueForms): Buffer {
  return Buffer.from(data.value === null ? "" : exactValue(data, forms));
}

/** The digits of the number `holder[name]` if its double is another number, as it is not for 12.50. */
export function roundedDigits(holder: object, name: string): string | undefined {
  const digits = exactDigits(holder, name);
  if (digits === undefined) return undefined;
  return Number.isFinite(Number(digits)) && compareDecimals(String(Number(digits)), digits) === 0 ? undefined : digits;
}

/** A string if the bytes are UTF-8, otherwise the bytes. */
export function textOrBytes(bytes: Buffer): string | Buffer {
  return isUtf8(bytes) ? bytes.toString("utf8") : bytes;
}

/** A member of a struct, map or JSON object, with its schema and all its digits. A missing one is null. */
export function memberOf({ schema, value }: SchemaAndValue, name: string): SchemaAndValue {
  const of = (schema && (schema.values ?? fieldSchemas(schema).get(name))) ?? null;
  if (!isMembers(value)) return { schema: of, value: null };
  return keepDigits({ schema: of, value: ownValue(value, name) ?? null }, "value", exactDigits(value, name));
}

/** Records of a topic share a few schemas. */
const FIELD_SCHEMAS = new WeakMap<Schema, ReadonlyMap<string, Schema>>();

export function fieldSchemas(struct: Schema): ReadonlyMap<string, Schema> {
  return FIELD_SCHEMAS.getOrInsertComputed(struct, () => new Map(struct.fields?.map((one) => [one.field, one.schema])));
}
