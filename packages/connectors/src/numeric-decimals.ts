/** Decimals as digits. JSON otherwise has them as Connect does: the unscaled value's bytes in base64. */
import { dataJson, exactDigits, jsonOf, type SchemaAndValue } from "@vitrine/connect/plugin";

export const DECIMAL_FORMAT = {
  type: "string",
  doc: "How JSON shows a Decimal: BASE64 of its unscaled bytes, or NUMERIC.",
  default: "BASE64",
  oneOf: ["BASE64", "NUMERIC"],
  importance: "low",
} as const;

export type DecimalFormat = (typeof DECIMAL_FORMAT.oneOf)[number];

/** Reads big-endian two's complement. */
export function unscaledOf(bytes: Uint8Array): bigint {
  return bytes.length === 0 ? 0n : BigInt.asIntN(bytes.length * 8, BigInt(`0x${Buffer.from(bytes).toString("hex")}`));
}

/** A larger scale is written as an exponent, so that a small value cannot become a huge string. */
const PLAIN_SCALE_MAX = 16_383;

export function decimalDigits(unscaled: bigint, scale: number): string {
  if (scale === 0) return String(unscaled);
  if (scale < 0 || scale > PLAIN_SCALE_MAX) return `${unscaled}E${-scale}`;
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, "0");
  return `${unscaled < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

export function jsonWithDecimals(data: SchemaAndValue, format: DecimalFormat): string {
  if (format === "NUMERIC") return dataJson(data, { defaults: "absent", numericDecimals: true });
  return exactDigits(data, "value") ?? jsonOf(data.value);
}
