/** Avro's decimal logical types and their size limits (SR35). */
import { type Decimal, parseDecimal, SCALE_MAX } from "../decimal/decimal.ts";
import type { AvroType } from "./types.ts";

/** PostgreSQL's largest NUMERIC fits; converting more would take noticeable time. */
export const DECIMAL_BYTES_MAX = 64 * 1024;
const DIGITS_MAX = 150_000;

export interface DecimalType {
  /** null: `big-decimal`, where each value has its own scale. */
  readonly scale: number | null;
  readonly precision: number;
}

/** null: the type is not a decimal. */
export function decimalTypeOf(type: AvroType): DecimalType | null {
  if (type.kind !== "bytes" && type.kind !== "fixed") return null;
  const { properties } = type;
  const logicalType = properties.get("logicalType");
  if (logicalType === "big-decimal" && type.kind === "bytes") return { scale: null, precision: DIGITS_MAX };
  if (logicalType !== "decimal") return null;
  const scale = Number(properties.get("scale") ?? 0);
  if (!Number.isInteger(scale) || Math.abs(scale) > SCALE_MAX) return null;
  const precision = Number(properties.get("precision"));
  return { scale, precision: precision > 0 ? Math.min(precision, DIGITS_MAX) : DIGITS_MAX };
}

/** Null if the text is not a number, or exceeds the codecs' limits. */
export function parseBoundedDecimal(text: string): Decimal | null {
  const decimal = text.length > DIGITS_MAX || /[eE][+-]?\d{6}/.test(text) ? null : parseDecimal(text);
  return decimal !== null && Math.abs(decimal.scale) <= SCALE_MAX ? decimal : null;
}
