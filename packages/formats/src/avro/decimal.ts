/** Avro's decimal logical types: between decimal text and two's-complement bytes, without rounding (SR35). */
import type { AvroType } from "./types.ts";

/** PostgreSQL's largest NUMERIC fits; converting more would take noticeable time. */
export const DECIMAL_BYTES_MAX = 64 * 1024;
const DIGITS_MAX = 150_000;
export const SCALE_MAX = 16_383;

/** `unscaled` × 10^-`scale`. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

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

const NUMERAL = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,5}))?$/;

/** null: the text is not a number, or one of unreasonable size. */
export function parseDecimal(text: string): Decimal | null {
  const match = text.length > DIGITS_MAX ? null : NUMERAL.exec(text);
  if (match === null) return null;
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = match;
  const scale = fraction.length - Number(exponent);
  if (whole + fraction === "" || Math.abs(scale) > SCALE_MAX) return null;
  return { unscaled: BigInt(sign + whole + fraction), scale };
}

/** The unscaled value at another scale; null if digits would be lost. */
export function rescaled({ unscaled, scale }: Decimal, to: number): bigint | null {
  if (to === scale) return unscaled;
  const factor = 10n ** BigInt(Math.abs(to - scale));
  if (to > scale) return unscaled * factor;
  return unscaled % factor === 0n ? unscaled / factor : null;
}

export function formatDecimal({ unscaled, scale }: Decimal): string {
  if (scale <= 0) return scale === 0 ? String(unscaled) : `${unscaled}E+${-scale}`;
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, "0");
  return `${unscaled < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

export function unscaledOf(bytes: Uint8Array): bigint {
  if (bytes.length === 0) return 0n;
  const hex = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x${hex}`));
}

/** The shortest form, sign-extended to at least `sizeBytes`. */
export function twosComplement(unscaled: bigint, sizeBytes = 1): Uint8Array {
  const magnitude = (unscaled < 0n ? ~unscaled : unscaled).toString(16);
  const digits = magnitude.length + (magnitude >= "8" ? 1 : 0);
  const length = Math.max(sizeBytes, Math.ceil(digits / 2));
  const hex = BigInt.asUintN(length * 8, unscaled).toString(16);
  return Buffer.from(hex.padStart(length * 2, "0"), "hex");
}
