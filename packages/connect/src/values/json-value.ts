/** Values as JSON text and back. Numbers keep all their digits, and bytes are base64. */
import { objectOf } from "@vitrine/core";
import { compareDecimals } from "@vitrine/formats/decimal";
import { exactInteger, exactNumber, hasOnlySafeNumbers, isPlainJson, parseWithNumbers } from "@vitrine/formats/json";
import type { ConnectValue, SchemaAndValue } from "../plugin/schema.ts";
import { exactDigits, hasExactDigits, keepDigits } from "./exact-digits.ts";
import { isJsonNumber } from "./numbers.ts";

/** As in Kafka, NaN and the infinities are written as strings. */
export function jsonOf(value: ConnectValue): string {
  return JSON.stringify(isPlainJson(value) && !hasExactDigits(value) ? value : writable(value));
}

function writable(value: ConnectValue): unknown {
  if (typeof value === "bigint") return exactNumber(value);
  if (typeof value === "number" && !isJsonNumber(value)) return value === 0 ? exactNumber("-0.0") : String(value);
  if (value === null || typeof value !== "object") return value;
  if (value instanceof Uint8Array) return value.toBase64();
  const member = (name: string, of: ConnectValue) => {
    const digits = exactDigits(value, name);
    if (digits !== undefined) return JSON.rawJSON(digits);
    return isPlainJson(of) && !hasExactDigits(of) ? of : writable(of);
  };
  if (isList(value)) return value.map((item, at) => member(String(at), item));
  return objectOf(Object.entries(value).map(([name, of]) => [name, member(name, of)]));
}

export function isList(value: object): value is readonly ConnectValue[] {
  return Array.isArray(value);
}

/** Whether the value is an object with members: a struct, a map, or a JSON object. */
export function isMembers(value: ConnectValue): value is Readonly<Record<string, ConnectValue>> {
  return value !== null && typeof value === "object" && !(value instanceof Uint8Array) && !isList(value);
}

/** Parses JSON without losing digits. Throws SyntaxError as `JSON.parse` does. */
export function parseJson(text: string): ConnectValue {
  return parseKeeping(text, isRounded, false);
}

function parseKeeping(text: string, isKept: (literal: string) => boolean, hasMore: boolean): ConnectValue {
  if (!hasMore) {
    const parsed = JSON.parse(text) as ConnectValue;
    if (hasOnlySafeNumbers(parsed) && !hasRoundedFraction(text)) return parsed;
  }
  return parseWithNumbers(text, (source, double, holder, name) => {
    if (isKept(source)) keepDigits(holder, name, source);
    return exactInteger(source, double) ?? double;
  }) as ConnectValue;
}

/**
 * A schemaless key or value. Unlike `parseJson`, it also keeps the digits of a document that is a single number. With
 * `keepsZeros`, so it does for 12.50 and 0.0000001, which a double prints as 12.5 and 1e-7.
 */
export function parseJsonData(text: string, keepsZeros = false): SchemaAndValue {
  const isKept = keepsZeros ? isRespelled : isRounded;
  const data = { schema: null, value: parseKeeping(text, isKept, keepsZeros && MAY_LOSE_ZEROS.test(text)) };
  return typeof data.value === "number" && isKept(text.trim()) ? keepDigits(data, "value", text.trim()) : data;
}

const MAY_LOSE_ZEROS = /\.(?:\d*0(?:[\s,\]}eE]|$)|(?<=(?:^|[\s:,[-])0\.)0{6})/;

/** Only a float has a negative zero, and `jsonOf` writes it. */
function isRespelled(literal: string): boolean {
  const double = Number(literal);
  return literal.includes(".") ? String(double) !== literal && !Object.is(double, -0) : isRounded(literal);
}

/** A double holds 15 digits. A fraction with more has at least 8 on one side of its point, or a negative exponent. */
const LONG_FRACTION = /\.\d{8}|(?<=\d{8})\.|(?<=\d[eE])-\d+\s*(?:[,\]}]|$)/y;

function hasRoundedFraction(text: string): boolean {
  if (!hasLongFractionAt(".", text) && !hasLongFractionAt("-", text)) return false;
  return text.match(/\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g)?.some(isRounded) ?? false;
}

/** Scanning every record with a regular expression costs half as much as parsing it; `indexOf` costs almost nothing. */
function hasLongFractionAt(character: "." | "-", text: string): boolean {
  for (let at = text.indexOf(character); at !== -1; at = text.indexOf(character, at + 1)) {
    // Most hyphens are in dates and UUIDs, and follow no `e` or `E`.
    if (character === "-" && (text.charCodeAt(at - 1) | 0x20) !== 0x65) continue;
    LONG_FRACTION.lastIndex = at;
    if (LONG_FRACTION.test(text)) return true;
  }
  return false;
}

/** Whether the nearest double prints as another number. Integer literals become bigints instead. */
function isRounded(literal: string): boolean {
  if (!/[.eE]/.test(literal)) return false;
  const double = Number(literal);
  return !Number.isFinite(double) || compareDecimals(String(double), literal) !== 0;
}
