/** Decimal numbers without rounding: as text, and as the bytes of Connect's Decimal type. */
import type { Schema } from "../plugin/schema.ts";

/** The number `unscaled` * 10^-`scale`. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** More digits than PostgreSQL's numeric has; keeps `1e999999999` from becoming a huge integer. */
const DIGITS_MAX = 200_000;

/** Null if the text is not a decimal number. */
export function parseDecimal(text: string): Decimal | null {
  const [, sign, whole = "", fraction = "", exponent = "0"] =
    /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? [];
  const scale = fraction.length - Number(exponent);
  if (whole + fraction === "" || text.length + Math.abs(scale) > DIGITS_MAX) return null;
  return { unscaled: BigInt(`${sign}${whole}${fraction}`), scale };
}

/** The unscaled value at another scale. Surplus digits are cut off, and `isExact` is false if any was not zero. */
export function rescale({ unscaled, scale }: Decimal, to: number): { unscaled: bigint; isExact: boolean } {
  const factor = 10n ** BigInt(Math.abs(to - scale));
  if (to >= scale) return { unscaled: unscaled * factor, isExact: true };
  return { unscaled: unscaled / factor, isExact: unscaled % factor === 0n };
}

function scaleOf({ parameters }: Schema): number {
  const text = parameters?.["scale"] ?? "";
  if (/^-?\d{1,5}$/.test(text)) return Number(text);
  throw new Error(`a Decimal schema needs an integer as its scale parameter, not ${JSON.stringify(text)}`);
}

/** As Java's `BigDecimal.toString` writes it: `12.50`, `1E-7`. */
export function decimalText(schema: Schema, bytes: Uint8Array): string {
  if (bytes.length === 0) throw new Error("a Decimal value has no bytes");
  const scale = scaleOf(schema);
  const unscaled = BigInt.asIntN(bytes.length * 8, BigInt(`0x${Buffer.from(bytes).toString("hex")}`));
  const sign = unscaled < 0n ? "-" : "";
  const digits = String(unscaled).slice(sign.length);
  const exponent = digits.length - 1 - scale;
  const pointed = (text: string, at: number) => (at === text.length ? text : `${text.slice(0, at)}.${text.slice(at)}`);
  if (scale < 0 || exponent < -6) return `${sign}${pointed(digits, 1)}E${exponent < 0 ? "" : "+"}${exponent}`;
  const padded = digits.padStart(scale + 1, "0");
  return sign + pointed(padded, padded.length - scale);
}

/** Null if the text is not a number, or has more decimal places than the schema's scale. */
export function decimalBytes(schema: Schema, text: string): Uint8Array | null {
  const decimal = parseDecimal(text);
  if (decimal === null) return null;
  const { unscaled, isExact } = rescale(decimal, scaleOf(schema));
  if (!isExact) return null;
  const magnitude = unscaled < 0n ? ~unscaled : unscaled;
  const length = Math.floor(magnitude.toString(2).length / 8) + 1;
  const hex = BigInt.asUintN(length * 8, unscaled).toString(16);
  return Buffer.from(hex.padStart(length * 2, "0"), "hex");
}
