/** Converts an input to what is written for an Avro type that has no parts, or explains why it does not fit. */
import { twosComplement, unscaledOf } from "../decimal/bytes.ts";
import { type Decimal, formatDecimal, rescaled } from "../decimal/decimal.ts";
import { shortJson } from "../json/stringify.ts";
import { DECIMAL_BYTES_MAX, type DecimalType, decimalTypeOf, parseBoundedDecimal } from "./decimal.ts";
import { isBytes, isLong, NON_FINITE } from "./default-value.ts";
import { type AvroInput, type InputForm, Numeral, ScaledBytes } from "./input.ts";
import { type AvroEnum, type AvroFixed, type AvroPrimitive, type AvroType, describeType } from "./types.ts";

export type AvroScalar = AvroPrimitive | AvroEnum | AvroFixed;

/** An enum is its index; a `big-decimal` is a Decimal. */
export type ScalarValue = null | boolean | number | bigint | string | Uint8Array | Decimal;

export class Mismatch {
  /** null: the value has another type. */
  readonly reason: string | null;

  constructor(reason: string | null) {
    this.reason = reason;
  }

  describe(type: AvroType, value: AvroInput): string {
    const isDecimal = value instanceof ScaledBytes && value.bytes.length <= DECIMAL_BYTES_MAX;
    const shown = isDecimal ? formatDecimal({ unscaled: unscaledOf(value.bytes), scale: value.scale }) : value;
    const text = shown instanceof Uint8Array ? `a value of ${shown.length} bytes` : shortJson(shown);
    return `${text} ${this.reason ?? `is not ${describeType(type)}`}`;
  }
}

export const OTHER_TYPE = new Mismatch(null);

export function scalarValue(type: AvroScalar, value: AvroInput, form: InputForm): ScalarValue | Mismatch {
  switch (type.kind) {
    case "null":
      return value === null ? null : OTHER_TYPE;
    case "boolean":
      return typeof value === "boolean" ? value : OTHER_TYPE;
    case "int":
    case "long": {
      const integer = value instanceof Numeral ? integerOf(value) : value;
      if (!isLong(integer)) return OTHER_TYPE;
      return type.kind === "long" || (integer >= -(2 ** 31) && integer < 2 ** 31) ? integer : OTHER_TYPE;
    }
    case "float":
    case "double":
      return floatingPoint(type.kind, value);
    case "string":
      if (typeof value !== "string") return OTHER_TYPE;
      return value.isWellFormed() ? value : new Mismatch("has an unpaired surrogate, which UTF-8 cannot encode");
    case "enum": {
      const index = typeof value === "string" ? type.symbols.indexOf(value) : -1;
      if (index !== -1) return index;
      return new Mismatch(`is not a symbol of ${type.name}, which has ${type.symbols.slice(0, 20).join(", ")}`);
    }
    case "bytes":
    case "fixed": {
      const decimal = decimalTypeOf(type);
      const sizeBytes = type.kind === "fixed" ? type.sizeBytes : null;
      if (decimal !== null && !(value instanceof Uint8Array)) return decimalValue(decimal, sizeBytes, value);
      if (form === "native" && typeof value === "string")
        return new Mismatch("is a string; pass bytes as a Uint8Array");
      const bytes = value instanceof ScaledBytes ? value.bytes : isBytes(value) ? Buffer.from(value, "latin1") : value;
      return bytes instanceof Uint8Array && bytes.length === (sizeBytes ?? bytes.length) ? bytes : OTHER_TYPE;
    }
  }
}

/** For a value that fits: whether reading gives it back unchanged. A union prefers a branch where it does. */
export function isExact({ kind }: AvroScalar, value: AvroInput): boolean {
  if (kind === "int" || kind === "long") return !Object.is(value, -0);
  if (kind !== "float" && kind !== "double") return true;
  // A string prefers a string branch, even "NaN".
  if (typeof value === "string" || value instanceof Numeral) return false;
  return kind === "double" || Object.is(Math.fround(Number(value)), Number(value));
}

function integerOf({ text }: Numeral): bigint | null {
  const decimal = parseBoundedDecimal(text);
  return decimal && rescaled(decimal, 0);
}

/** A fraction becomes the nearest binary fraction, as in every Avro writer. An integer keeps its digits (SR36). */
function floatingPoint(kind: "float" | "double", value: AvroInput): number | Mismatch {
  if (typeof value === "string") return NON_FINITE.has(value) ? Number(value) : OTHER_TYPE;
  if (typeof value === "number" && (kind === "double" || !Number.isFinite(value))) return value;
  if (typeof value !== "number" && typeof value !== "bigint" && !(value instanceof Numeral)) return OTHER_TYPE;
  const text = value instanceof Numeral ? value.text : String(value);
  const double = value instanceof Numeral ? Number(text) : Number(value);
  const stored = kind === "float" ? Math.fround(double) : double;
  if (!Number.isFinite(stored) || (stored === 0 && /^[^eE]*[1-9]/.test(text)))
    return new Mismatch(`is outside the range of ${kind}`);
  if (!/^-?\d+$/.test(text) || BigInt(stored) === BigInt(text) || String(stored) === text) return stored;
  const digits = Math.min(100, text.replace(/^-|0+$/g, "").length);
  if (rescaled(parseBoundedDecimal(stored.toPrecision(digits))!, 0) === BigInt(text)) return stored;
  return new Mismatch(`has more digits than a ${kind} holds and would become ${BigInt(stored)}`);
}

/** Avro's own JSON spells a decimal as its bytes. Only a control character tells those from a mistyped number. */
// oxlint-disable-next-line no-control-regex -- that is what it looks for
const BINARY = /[\0-\x08\x0e-\x1f\x7f-\x9f]/;

function decimalValue(type: DecimalType, sizeBytes: number | null, value: AvroInput): ScalarValue | Mismatch {
  const isBinary = isBytes(value) && BINARY.test(value);
  if (isBinary && type.scale === null) return Buffer.from(value, "latin1");
  const given = isBinary ? new ScaledBytes(Buffer.from(value, "latin1"), type.scale!) : value;
  const decimal = decimalOf(given);
  if (decimal === null) return new Mismatch('is not a decimal number such as "12.34"');
  if (type.scale === null) return decimal;
  const unscaled = rescaled(decimal, type.scale);
  if (unscaled === null) return new Mismatch(`has more decimal places than the scale ${type.scale} allows`);
  if (String(unscaled < 0n ? -unscaled : unscaled).length > type.precision)
    return new Mismatch(`has more digits than the precision ${type.precision} allows at scale ${type.scale}`);
  if ((sizeBytes ?? 0) > DECIMAL_BYTES_MAX) return new Mismatch(`would take more than ${DECIMAL_BYTES_MAX} bytes`);
  const bytes = twosComplement(unscaled, sizeBytes ?? 1);
  return bytes.length > (sizeBytes ?? Infinity) ? new Mismatch(`does not fit into ${sizeBytes} bytes`) : bytes;
}

function decimalOf(value: AvroInput): Decimal | null {
  if (value instanceof ScaledBytes)
    return value.bytes.length > DECIMAL_BYTES_MAX ? null : { unscaled: unscaledOf(value.bytes), scale: value.scale };
  if (value instanceof Numeral) return parseBoundedDecimal(value.text);
  const isNumeric = typeof value === "string" || typeof value === "number" || typeof value === "bigint";
  return isNumeric ? parseBoundedDecimal(String(value)) : null;
}
