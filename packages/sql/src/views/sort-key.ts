/**
 * Encodes values as ASCII text that SQLite orders as `comparatorFor` orders the values (XV1). No encoding is a prefix
 * of another, so concatenated keys order by their first difference. Views store these keys.
 */
import type { Big } from "big.js";
import type { SqlType } from "../language/types.ts";
import type { Row, Value } from "../values/value.ts";

type Encoder = (value: Value) => string;

/** Ends a value of variable length, and is smaller than anything that could continue it. */
const END = "\x02";
const NULL_FIRST = "\x03";
const PRESENT = "\x04";
const ESCAPE_LOW = "\x05";
const ESCAPE_HIGH = "~";
const NULL_LAST = "~";
/** Larger than every character of a key. */
export const AFTER_ALL = "\x7F";
/** The character of zero. An integer starts with the character that is its number of digits away from it. */
const ZERO = 0x40;

const doubleBits = new DataView(new ArrayBuffer(8));

/** NULL is smallest. */
export function sortKeyFor(type: SqlType): Encoder {
  const encode = nonNullEncoderFor(type);
  return (value) => (value === null ? NULL_FIRST : PRESENT + encode(value as never));
}

export function orderKeyFor(type: SqlType, isDescending: boolean, isNullFirst: boolean): Encoder {
  const encode = nonNullEncoderFor(type);
  const nullKey = isNullFirst ? NULL_FIRST : NULL_LAST;
  if (isDescending) return (value) => (value === null ? nullKey : PRESENT + invert(encode(value as never)));
  return (value) => (value === null ? nullKey : PRESENT + encode(value as never));
}

/** The key of a row, from its values at these indexes. */
export function rowKeyFor(
  types: readonly SqlType[],
  indexes: readonly number[] = [...types.keys()],
): (row: Row) => string {
  const parts = indexes.map((index) => ({ index, encode: sortKeyFor(types[index]!) }));
  return (row) => {
    let key = "";
    for (const { index, encode } of parts) key += encode(row[index]!);
    return key;
  };
}

function nonNullEncoderFor(type: SqlType): (value: never) => string {
  switch (type.kind) {
    case "NULL":
    case "BOOLEAN":
      return (value: boolean) => (value ? "1" : "0");
    case "INTEGER":
    case "BIGINT":
    case "DATE":
    case "TIME":
    case "TIMESTAMP":
      return encodeInteger;
    case "DOUBLE":
      return encodeDouble;
    case "DECIMAL":
      return encodeDecimal;
    case "STRING":
      return (value: string) => value.replaceAll(/[^ -}]/g, escapeCodeUnit) + END;
    case "BYTES":
      return (value: Uint8Array) => Buffer.from(value.buffer, value.byteOffset, value.length).toString("hex") + END;
    case "ARRAY": {
      const encodeItem = sortKeyFor(type.item);
      return (value: Row) => value.map(encodeItem).join("") + END;
    }
    case "MAP": {
      const encodeEntry = rowKeyFor([type.key, type.value]);
      return (value: ReadonlyMap<Value, Value>) => Array.from(value, encodeEntry).toSorted().join("") + END;
    }
    case "STRUCT":
      return rowKeyFor(type.fields.map((field) => field.type));
  }
}

function invert(key: string): string {
  const bytes = Buffer.from(key, "latin1");
  for (let index = 0; index < bytes.length; index++) bytes[index] = 0x80 - bytes[index]!;
  return bytes.toString("latin1");
}

function escapeCodeUnit(unit: string): string {
  return (unit < " " ? ESCAPE_LOW : ESCAPE_HIGH) + unit.charCodeAt(0).toString(16).padStart(4, "0");
}

function encodeInteger(value: number | bigint): string {
  const text = String(value);
  if (value >= 0) return String.fromCharCode(ZERO + text.length) + text;
  return String.fromCharCode(ZERO - text.length) + invert(text);
}

function encodeDouble(value: number): string {
  if (Number.isNaN(value)) return "3";
  doubleBits.setFloat64(0, Math.abs(value));
  const magnitude = doubleBits.getBigUint64(0).toString(16).padStart(16, "0");
  return value < 0 ? `1${invert(magnitude)}` : `2${magnitude}`;
}

/** Big has no leading or trailing zeros in its digits. */
function encodeDecimal({ c: digits, e: exponent, s: sign }: Big): string {
  if (digits[0] === 0) return "2";
  const magnitude = encodeInteger(exponent) + digits.join("") + END;
  return sign < 0 ? `1${invert(magnitude)}` : `3${magnitude}`;
}
