/** Values as JSON text and back. Numbers keep all their digits, and bytes are base64. */
import { objectOf, ownValue } from "@vitrine/core";
import { exactNumber, hasOnlySafeNumbers } from "@vitrine/formats/json";
import type { ConnectValue, SchemaAndValue } from "../plugin/schema.ts";
import { exactDigits, hasExactDigits, keepDigits } from "./exact-digits.ts";
import { isJsonNumber } from "./numbers.ts";

/** ECMAScript 2026, which TypeScript's library does not have yet. */
const json = JSON as unknown as {
  parse(
    text: string,
    reviver: (this: object, name: string, value: unknown, context: { readonly source?: string }) => unknown,
  ): ConnectValue;
  rawJSON(text: string): unknown;
};

/** As in Kafka, NaN and the infinities are written as strings. */
export function jsonOf(value: ConnectValue): string {
  return JSON.stringify(isPlain(value) && !hasExactDigits(value) ? value : writable(value));
}

/** Whether `JSON.stringify` writes the value correctly, as it does for most records. */
function isPlain(value: ConnectValue): boolean {
  if (typeof value === "number") return isJsonNumber(value);
  if (value === null || typeof value !== "object") return typeof value !== "bigint";
  if (value instanceof Uint8Array) return false;
  if (isList(value)) return value.every(isPlain);
  // Object.values would cost more than the check.
  for (const name in value) if (!isPlain(ownValue(value, name) ?? null)) return false;
  return true;
}

function writable(value: ConnectValue): unknown {
  if (typeof value === "bigint") return exactNumber(value);
  if (typeof value === "number" && !isJsonNumber(value)) return value === 0 ? exactNumber("-0.0") : String(value);
  if (value === null || typeof value !== "object") return value;
  if (value instanceof Uint8Array) return base64Of(value);
  const member = (name: string, of: ConnectValue) => {
    const digits = exactDigits(value, name);
    if (digits !== undefined) return json.rawJSON(digits);
    return isPlain(of) && !hasExactDigits(of) ? of : writable(of);
  };
  if (isList(value)) return value.map((item, at) => member(String(at), item));
  return objectOf(Object.entries(value).map(([name, of]) => [name, member(name, of)]));
}

export function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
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
  const parsed = JSON.parse(text) as ConnectValue;
  if (hasOnlySafeNumbers(parsed) && !hasRoundedFraction(text)) return parsed;
  return json.parse(text, function (name, value, { source }) {
    if (typeof value !== "number" || source === undefined) return value;
    if (/^-?\d+$/.test(source)) return Number.isSafeInteger(value) ? value : BigInt(source);
    if (isRounded(source)) keepDigits(this, name, source);
    return value;
  });
}

/** A schemaless key or value. Unlike `parseJson`, it also keeps the digits of a document that is a single number. */
export function parseJsonData(text: string): SchemaAndValue {
  const data = { schema: null, value: parseJson(text) };
  return typeof data.value === "number" && isRounded(text.trim()) ? keepDigits(data, "value", text.trim()) : data;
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
    LONG_FRACTION.lastIndex = at;
    if (LONG_FRACTION.test(text)) return true;
  }
  return false;
}

/** Whether the nearest double prints as another number. Integer literals become bigints instead. */
function isRounded(literal: string): boolean {
  if (!/[.eE]/.test(literal)) return false;
  const printed = String(Number(literal));
  return printed !== literal && significantDigits(printed) !== significantDigits(literal);
}

function significantDigits(literal: string): string {
  const digits = literal.split(/e/i)[0]!.replaceAll(/[-.]/g, "");
  return /[1-9](?:\d*[1-9])?|Infinity/.exec(digits)?.[0] ?? "";
}
