/** Decimals as the schema formats store them: an unscaled two's-complement integer and a scale. */
import { twosComplement, unscaledOf } from "@vitrine/formats/decimal-bytes";
import { Big } from "big.js";
import { ValueError } from "../../language/errors.ts";
import { DECIMAL_PRECISION_MAX } from "../../language/limits.ts";
import type { TypeOf } from "../../language/types.ts";

/** Connect's precision for a decimal that declares none. */
const DEFAULT_PRECISION = 64;

/** From a schema's parameters, which may be text or absent. Null if SQL has no such type. */
export function decimalTypeOf(givenPrecision: unknown, givenScale: unknown): TypeOf<"DECIMAL"> | null {
  const scale = Number(givenScale ?? 0);
  const precision = Math.max(Number(givenPrecision ?? DEFAULT_PRECISION), scale);
  const isValid = Number.isInteger(scale) && Number.isInteger(precision) && scale >= 0 && precision > 0;
  return isValid && precision <= DECIMAL_PRECISION_MAX ? { kind: "DECIMAL", precision, scale } : null;
}

export function readDecimal(unscaled: Uint8Array, scale: number): Big {
  // A byte holds more than a digit, and converting a long value would take noticeable time.
  if (unscaled.length > DECIMAL_PRECISION_MAX)
    throw new ValueError(`a decimal has ${unscaled.length} bytes, more than any DECIMAL holds`);
  return new Big(`${unscaledOf(unscaled)}e${-scale}`);
}

/** The value has at most that scale. */
export function unscaledBytes(value: Big, scale: number): Uint8Array {
  return twosComplement(BigInt(value.toFixed(scale).replace(".", "")));
}
