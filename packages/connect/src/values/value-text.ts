/** A value as plain text, as Kafka's Cast and header converter write it. */
import { javaDateFormat } from "../java/date-format.ts";
import { DATE, DECIMAL, type SchemaAndValue, TIME, TIMESTAMP } from "../plugin/schema.ts";
import { decimalText } from "./decimal.ts";
import { exactDigits } from "./exact-digits.ts";
import { shortestFloat32 } from "./numbers.ts";
import { readableText, type ValueForms } from "./readable-text.ts";
import { dataJson } from "./typed-json.ts";

export const DAY_MS = 86_400_000;

/** Structs, maps and arrays are JSON. */
export function valueText(data: SchemaAndValue, forms: ValueForms = { numericDecimals: false }): string {
  const { schema, value } = data;
  if (typeof value === "string") return value;
  const readable = schema && readableText(schema, value, forms);
  if (readable) return readable;
  if (value instanceof Uint8Array) return schema?.name === DECIMAL ? decimalText(schema, value) : value.toBase64();
  if (typeof value === "object") return dataJson(data, { ...forms, defaults: "absent" });
  if (typeof value === "boolean") return String(value);
  if (schema?.name === DATE) return dateText("yyyy-MM-dd", Number(value) * DAY_MS);
  if (schema?.name === TIME) return value === DAY_MS ? "24:00:00.000Z" : dateText("HH:mm:ss.SSS'Z'", Number(value));
  if (schema?.name === TIMESTAMP) {
    const isMidnight = value > 0 && Number(value) % DAY_MS === 0;
    return dateText(isMidnight ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", Number(value));
  }
  if (typeof value === "bigint") return String(value);
  if (schema?.type === "float32") return floatText(shortestFloat32(value));
  const isFloat = schema ? schema.type === "float64" : !Number.isSafeInteger(value);
  return exactDigits(data, "value") ?? (isFloat ? floatText(value) : String(value));
}

const FORMATS = new Map<string, (timeMs: number) => string>();

function dateText(pattern: string, timeMs: number): string {
  if (!FORMATS.has(pattern)) FORMATS.set(pattern, javaDateFormat(pattern).format);
  return FORMATS.get(pattern)!(timeMs);
}

/** As Java's `Double.toString`: `1.0`, `0.25`, `1.0E10`. */
function floatText(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  const pointed = (digits: string) => (digits.includes(".") ? digits : `${digits}.0`);
  if (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7) return pointed(String(value));
  const [digits, exponent] = value.toExponential().split("e");
  return `${pointed(digits!)}E${Number(exponent)}`;
}
