/** Decimals as digits. JSON otherwise has them as Connect does: the unscaled value's bytes in base64. */
import { type ConnectValue, DECIMAL, isMembers, jsonOf, type Schema } from "@vitrine/connect/plugin";

export const DECIMAL_FORMAT = {
  type: "string",
  doc: "How JSON shows a Decimal: BASE64 of its unscaled bytes, or NUMERIC.",
  default: "BASE64",
  oneOf: ["BASE64", "NUMERIC"],
  importance: "low",
} as const;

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

export function jsonWithNumericDecimals(schema: Schema | null | undefined, value: ConnectValue): string {
  if (schema === null || schema === undefined || value === null) return jsonOf(value);
  if (value instanceof Uint8Array)
    return schema.name === DECIMAL
      ? decimalDigits(unscaledOf(value), Number(schema.parameters?.["scale"] ?? 0))
      : jsonOf(value);
  if (Array.isArray(value))
    return `[${value.map((item: ConnectValue) => jsonWithNumericDecimals(schema.items, item)).join(",")}]`;
  if (!isMembers(value)) return jsonOf(value);
  const fields = new Map(schema.fields?.map((field) => [field.field, field.schema]));
  const members = Object.entries(value).map(
    ([name, member]) => `${JSON.stringify(name)}:${jsonWithNumericDecimals(schema.values ?? fields.get(name), member)}`,
  );
  return `{${members.join(",")}}`;
}
