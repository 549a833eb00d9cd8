/** Exact decimal numbers: parsing, comparing, rescaling and printing. It uses no Node API. */

/** `unscaled` × 10^-`scale`, as Java's `BigDecimal`. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** `sign` × `digits` × 10^`exponent`. The digits have no leading or trailing zeros, so zero has none. */
export interface NormalizedDecimal {
  readonly sign: number;
  readonly digits: string;
  readonly exponent: number;
}

/** The largest scale of PostgreSQL's NUMERIC. */
export const SCALE_MAX = 16_383;
/** More digits than PostgreSQL's NUMERIC has. It keeps `1e999999999` from becoming a huge integer. */
const DIGITS_MAX = 200_000;
const NUMBER = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/;

/** Null if the text is not a number, or is too large to expand. */
export function parseDecimal(text: string): Decimal | null {
  const [, sign, integer = "", fraction = "", exponent = "0"] = NUMBER.exec(text) ?? [];
  const scale = fraction.length - Number(exponent);
  if (integer + fraction === "" || text.length + Math.abs(scale) > DIGITS_MAX) return null;
  return { unscaled: BigInt(sign + integer + fraction), scale };
}

/**
 * Null if the text is not a number, apart from white space around it. It takes linear time, so it needs no size limit.
 */
export function normalizeDecimal(text: string): NormalizedDecimal | null {
  const [, sign, integer = "", fraction = "", power = "0"] = NUMBER.exec(text.trim()) ?? [];
  const all = integer + fraction;
  if (all === "") return null;
  let first = 0;
  while (all[first] === "0") first++;
  if (first === all.length) return { sign: 0, digits: "", exponent: 0 };
  let end = all.length;
  while (all[end - 1] === "0") end--;
  return { sign: sign === "-" ? -1 : 1, digits: all.slice(first, end), exponent: Number(power) + integer.length - end };
}

/** Returns -1, 0 or 1. Both texts must be numbers. */
export function compareDecimals(left: string, right: string): number {
  if (left === right) return 0;
  const [x, y] = [Number(left), Number(right)];
  // Rounding preserves order, so the digits matter only if both round to the same double.
  if (x !== y) return x < y ? -1 : 1;
  const [a, b] = [normalizeDecimal(left)!, normalizeDecimal(right)!];
  if (a.sign !== b.sign) return a.sign < b.sign ? -1 : 1;
  const [magnitude, other] = [a.digits.length + a.exponent, b.digits.length + b.exponent];
  if (magnitude !== other) return magnitude < other ? -a.sign : a.sign;
  return a.digits === b.digits ? 0 : a.digits < b.digits ? -a.sign : a.sign;
}

/** The unscaled value at another scale, rounded toward zero. */
export function truncateToScale({ unscaled, scale }: Decimal, to: number): bigint {
  if (to === scale) return unscaled;
  const factor = 10n ** BigInt(Math.abs(to - scale));
  return to > scale ? unscaled * factor : unscaled / factor;
}

/** The unscaled value at another scale, or null if digits would be lost. */
export function rescaled(decimal: Decimal, to: number): bigint | null {
  const isExact = to >= decimal.scale || decimal.unscaled % 10n ** BigInt(decimal.scale - to) === 0n;
  return isExact ? truncateToScale(decimal, to) : null;
}

/** `12.50`. Only a negative scale is written as an exponent: `12E+3`. */
export function formatDecimal({ unscaled, scale }: Decimal): string {
  if (scale <= 0) return scale === 0 ? String(unscaled) : `${unscaled}E+${-scale}`;
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, "0");
  return `${unscaled < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}
