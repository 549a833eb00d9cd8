/** Converts one value to a primitive type. A value that the type cannot hold is rejected, never wrapped (CN54). */
import { parseDecimal, rescaled, truncateToScale } from "@vitrine/formats/decimal";
import { decimalText } from "../values/decimal.ts";
import { exactDigits } from "../values/exact-digits.ts";
import { integerOfType, isIntegerType, shortestFloat32 } from "../values/numbers.ts";
import { kindOf } from "../values/typed-value.ts";
import { valueText } from "../values/value-text.ts";
import { type ConnectValue, DECIMAL, type SchemaAndValue, type SchemaType } from "../plugin/schema.ts";

/** Kafka reads every string but "true" as false. For these, that is what the string means. */
const FALSE_WORDS = new Set(["false", "f", "no", "n", "off", "0", ""]);

/** `subject` names the field in the error. */
export function castValue(data: SchemaAndValue, type: SchemaType, subject: string): ConnectValue {
  const { value } = data;
  if (value === null) return null;
  if (type === "string") return valueText(data);
  const result = typeof value === "string" ? fromString(value.trim(), type) : fromNumber(numberText(data), type);
  if (result !== null) return result;
  const text = numberText(data);
  const shown =
    typeof value === "string" ? JSON.stringify(value.slice(0, 100)) : (text?.slice(0, 100) ?? kindOf(value));
  throw new Error(`${subject}: ${shown} is not a valid ${type}; choose a type that can hold it`);
}

function numberText(data: SchemaAndValue): string | null {
  const { schema, value } = data;
  if (value instanceof Uint8Array) return schema?.name === DECIMAL ? decimalText(schema, value) : null;
  if (typeof value === "boolean") return value ? "1" : "0";
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "number") return null;
  const number = schema?.type === "float32" ? Math.fround(value) : value;
  if (Object.is(number, -0)) return "-0";
  return exactDigits(data, "value") ?? String(Number.isInteger(number) ? BigInt(number) : number);
}

/** A fraction is cut off, as in any cast to an integer. */
function fromNumber(text: string | null, type: SchemaType): ConnectValue {
  if (text === null) return null;
  if (type === "float32" || type === "float64") {
    const number = type === "float32" ? shortestFloat32(Number(text)) : Number(text);
    return Number.isFinite(number) || /^[+-]?(?:NaN|Infinity)$/.test(text) ? number : null;
  }
  const decimal = parseDecimal(text);
  if (decimal === null) return null;
  const unscaled = truncateToScale(decimal, 0);
  return type === "boolean" ? unscaled !== 0n : integerOfType(type, unscaled);
}

function fromString(text: string, type: SchemaType): ConnectValue {
  if (type === "boolean") return text.toLowerCase() === "true" || (FALSE_WORDS.has(text.toLowerCase()) ? false : null);
  if (isIntegerType(type)) {
    const decimal = parseDecimal(text);
    return decimal !== null && rescaled(decimal, 0) !== null ? fromNumber(text, type) : null;
  }
  // Java allows a type suffix, as in 1.5f.
  const literal = text.replace(/(?<=[\d.])[fFdD]$/, "");
  return parseDecimal(literal) !== null || /^[+-]?(?:NaN|Infinity)$/.test(literal) ? fromNumber(literal, type) : null;
}
