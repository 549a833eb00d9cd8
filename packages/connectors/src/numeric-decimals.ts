/** Decimals as digits. JSON otherwise has them as Connect does: the unscaled value's bytes in base64. */
import { dataJson, exactDigits, jsonOf, type SchemaAndValue } from "@vitrine/connect/plugin";
import { formatDecimal, SCALE_MAX } from "@vitrine/formats/decimal";

export const DECIMAL_FORMAT = {
  type: "string",
  doc: "How JSON shows a Decimal: BASE64 of its unscaled bytes, or NUMERIC.",
  default: "BASE64",
  oneOf: ["BASE64", "NUMERIC"],
  importance: "low",
} as const;

export type DecimalFormat = (typeof DECIMAL_FORMAT.oneOf)[number];

/** A very large scale is written as an exponent, so that a small value cannot become a huge string. */
export function decimalDigits(unscaled: bigint, scale: number): string {
  return scale < 0 || scale > SCALE_MAX ? `${unscaled}E${-scale}` : formatDecimal({ unscaled, scale });
}

export function jsonWithDecimals(data: SchemaAndValue, format: DecimalFormat): string {
  if (format === "NUMERIC") return dataJson(data, { defaults: "absent", numericDecimals: true });
  return exactDigits(data, "value") ?? jsonOf(data.value);
}
