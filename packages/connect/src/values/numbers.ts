/** Connect's integer and floating-point types on JavaScript's numbers. */
import type { SchemaType } from "../plugin/schema.ts";

const BITS = new Map<SchemaType, number>([
  ["int8", 8],
  ["int16", 16],
  ["int32", 32],
  ["int64", 64],
]);

export function isIntegerType(type: SchemaType): boolean {
  return BITS.has(type);
}

/** The integer as a Connect value, or null if the type cannot hold it. */
export function integerOfType(type: SchemaType, integer: bigint): number | bigint | null {
  if (BigInt.asIntN(BITS.get(type)!, integer) !== integer) return null;
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}

/** The shortest decimal that identifies the nearest float32: 0.1, not 0.10000000149011612. */
export function shortestFloat32(value: number): number {
  const float = Math.fround(value);
  if (float === 0 || !Number.isFinite(float)) return float;
  for (let digits = 6; digits < 9; digits++) {
    const candidate = Number(float.toPrecision(digits));
    if (Math.fround(candidate) === float) return candidate;
  }
  return Number(float.toPrecision(9));
}

/** Whether `JSON.stringify` writes the number as itself. */
export function isJsonNumber(value: number): boolean {
  return Number.isFinite(value) && !Object.is(value, -0);
}
