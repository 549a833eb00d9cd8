/** Converts between text and the values of Connect's Decimal type. */
import { formatDecimal, parseDecimal, rescaled } from "@vitrine/formats/decimal";
import { twosComplement, unscaledOf } from "@vitrine/formats/decimal-bytes";
import type { Schema } from "../plugin/schema.ts";

export function scaleOf({ parameters }: Schema): number {
  const text = parameters?.["scale"] ?? "";
  if (/^-?\d{1,5}$/.test(text)) return Number(text);
  throw new Error(`a Decimal schema needs an integer as its scale parameter, not ${JSON.stringify(text)}`);
}

/** As Java's `BigDecimal.toString` writes it: `12.50`, `1E-7`. */
export function decimalText(schema: Schema, bytes: Uint8Array): string {
  if (bytes.length === 0) throw new Error("a Decimal value has no bytes");
  const scale = scaleOf(schema);
  const unscaled = unscaledOf(bytes);
  const laterDigits = String(unscaled).length - (unscaled < 0n ? 2 : 1);
  const exponent = laterDigits - scale;
  if (scale >= 0 && exponent >= -6) return formatDecimal({ unscaled, scale });
  return `${formatDecimal({ unscaled, scale: laterDigits })}E${exponent < 0 ? "" : "+"}${exponent}`;
}

/** Null if the text is not a number, or has more decimal places than the schema's scale. */
export function decimalBytes(schema: Schema, text: string): Uint8Array | null {
  const decimal = parseDecimal(text);
  const unscaled = decimal && rescaled(decimal, scaleOf(schema));
  return unscaled === null ? null : twosComplement(unscaled);
}
