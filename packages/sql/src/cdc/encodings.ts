/**
 * Reads the fields of events that have neither a schema nor a type header (XD3). There, 34200000 is 09:30 in
 * milliseconds or 00:00:34.2 in microseconds, and "1500" is that number or the bytes of -2646732. The declared type
 * does not tell which, so the statement must.
 */
import { ValueError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import type { Field, SqlType } from "../language/types.ts";
import { isNumeric } from "../values/cast.ts";
import { type FieldType, type Plain, plainValue } from "./field-values.ts";

const UNIT_PREFIXES = new Map([
  ["millis", ""],
  ["micros", "Micro"],
  ["nanos", "Nano"],
]);
const BASE64 = /^(?:[A-Za-z\d+/]{4})*[A-Za-z\d+/]{2}(?:[A-Za-z\d+/][A-Za-z\d+/=]|==)$/;
/** An integer that a double would round is stored as text, and has at least this many digits. */
const LONG_INTEGER = /^\d{16,}$/;
/** As milliseconds this is the year 5138, and as microseconds 1973. */
const MICROSECONDS_MIN = 1e14;

export class UnstatedEncodingError extends ValueError {}

/** Returns the type by which to decode the value; undefined if it is read as it is. */
export type Decoding = (value: Plain, type: SqlType) => FieldType | undefined;

const isTime = ({ kind }: SqlType) => kind === "TIME" || kind === "TIMESTAMP";
const itemOf = (type: SqlType): SqlType => (type.kind === "ARRAY" ? itemOf(type.item) : type);

export function isEncodingOf(type: SqlType, encoding: string): boolean {
  if (isTime(itemOf(type))) return UNIT_PREFIXES.has(encoding);
  return isNumeric(itemOf(type)) && /^(?:text|base64\(-?\d{1,3}\))$/.test(encoding);
}

export const ENCODINGS_HELP =
  "a TIME or TIMESTAMP is in millis, micros or nanos, and a number is text, or base64(N) with its source's scale N";

/** It throws if the value needs an encoding, and `encoding` is undefined. */
export function statedDecoding({ name }: Field, encoding: string | undefined): Decoding {
  const unstated = (value: Plain, what: string, example: string, others: string) =>
    new UnstatedEncodingError(
      `the events have no schema, so ${what} of ${JSON.stringify(value)} is unknown; state it in WITH, as in ` +
        `ENCODING = '${formatName(name)}=${example}' (${others})`,
    );
  return (value, type) => {
    if (isTime(type)) {
      if (typeof value === "object" || !/^-?\d+$/.test(String(value))) return undefined;
      if (encoding === undefined) throw unstated(value, "the unit", "micros", "or millis, or nanos");
      return { name: UNIT_PREFIXES.get(encoding)! + (type.kind === "TIME" ? "Time" : "Timestamp"), scale: 0 };
    }
    if (!isNumeric(type)) return undefined;
    if (typeof value === "object") return { name: "VariableScaleDecimal", scale: 0 };
    if (typeof value !== "string" || !BASE64.test(value) || encoding === "text") return undefined;
    if (encoding !== undefined) return { name: "Decimal", scale: Number(encoding.slice("base64(".length, -1)) };
    if (value === "Infinity" || (type.kind === "BIGINT" && LONG_INTEGER.test(value))) return undefined;
    throw unstated(value, "the encoding", "base64(2)", "with the source column's scale, or text");
  };
}

/** For stored plans of release 0.6.0, which keep their results. */
export const guessedDecoding: Decoding = (value, type) => {
  if (type.kind === "DECIMAL") {
    if (typeof value === "object") return { name: "VariableScaleDecimal", scale: 0 };
    if (typeof value !== "string" || !BASE64.test(value)) return undefined;
    if (type.scale > 0 || /\D/.test(value)) return { name: "Decimal", scale: type.scale };
    throw new ValueError(`'${value}' may be digits or base64, and the event has no schema`);
  }
  if (type.kind === "TIME") return { name: "MicroTime", scale: 0 };
  if (type.kind !== "TIMESTAMP") return undefined;
  return { name: Math.abs(Number(value)) < MICROSECONDS_MIN ? "Timestamp" : "MicroTimestamp", scale: 0 };
};

export function decoded(value: Plain, type: SqlType, decoding: Decoding): Plain {
  if (type.kind === "ARRAY" && Array.isArray(value))
    return value.map((item: Plain) => decoded(item, type.item, decoding));
  return value === null ? null : plainValue(value, decoding(value, type));
}
