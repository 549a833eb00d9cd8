/** UTF-8 strings and JSON. Both reject what they could not read back unchanged. */
import { isUtf8 } from "node:buffer";
import { ownValue } from "@vitrine/core";
import { exactNumber, parseExact } from "@vitrine/formats/json";
import type { Serde } from "../api/serde.ts";
import { type BinaryString, bufferOf, withBinaryStrings } from "./binary-string.ts";
import { rejectValue } from "./reject-value.ts";

const NON_ASCII = /[\u0080-\uffff]/;
/** V8 copies a shorter substring. A longer one refers to the whole string that it was taken from. */
const SLICE_LENGTH_MIN = 13;
const JSON_DEPTH_MAX = 1_000;
const JSON_FIX = "convert it to plain objects, arrays, strings and finite numbers, or pass another serde";

function checkedString(value: unknown): string {
  if (typeof value !== "string") rejectValue("string", value, "pass a serde for this type, such as serdes.json()");
  if (!value.isWellFormed()) rejectValue("string", value, "it has a lone surrogate; call toWellFormed()");
  return value;
}

export function decodeUtf8(bytes: Uint8Array): string {
  const text = bufferOf(bytes).toString();
  if (text.includes("\ufffd") && !isUtf8(bytes))
    throw new TypeError("the bytes are not valid UTF-8; read them with serdes.bytes() or the topic's own serde");
  return text;
}

export const toBinary = (text: string): BinaryString =>
  NON_ASCII.test(text) ? Buffer.from(text).toString("latin1") : text;
/** Only ASCII has the same length in UTF-8, and measuring that is several times as fast as a regular expression. */
export const fromBinary = (bytes: BinaryString) =>
  Buffer.byteLength(bytes) === bytes.length ? bytes : decodeUtf8(Buffer.from(bytes, "latin1"));

/**
 * A copy that retains no larger string, which a cache could not account for. `join` returns a flat string, which a
 * `Map` compares faster than a slice.
 */
function detached(text: string): string {
  return text.length < SLICE_LENGTH_MIN ? text : [text[0], text.slice(1)].join("");
}

export const STRING = withBinaryStrings<string>(
  { serialize: (value) => Buffer.from(checkedString(value)), deserialize: decodeUtf8 },
  {
    toBinaryString: (value) =>
      typeof value === "string" && !NON_ASCII.test(value) ? detached(value) : toBinary(checkedString(value)),
    fromBinaryString: fromBinary,
  },
);

/** Throws for a part that `JSON.stringify` would change. Returns whether it has a bigint or an unsafe number. */
export function checkJson(value: unknown, depth = 0): boolean {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return false;
  if (typeof value === "bigint") return true;
  if (typeof value === "number" && Number.isFinite(value)) return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (depth === JSON_DEPTH_MAX) rejectValue("json", value, `it is circular, or more than ${depth} levels deep`);
  let needsReplacer = false;
  if (Array.isArray(value))
    for (const item of value) needsReplacer = checkJson(item ?? null, depth + 1) || needsReplacer;
  else if (Object.prototype.toString.call(value) !== "[object Object]") rejectValue("json", value, JSON_FIX);
  else
    for (const name in value as object)
      needsReplacer = checkJson(ownValue(value as Record<string, unknown>, name) ?? null, depth + 1) || needsReplacer;
  return needsReplacer;
}

export function stringify(value: unknown): string {
  if (!checkJson(value)) return JSON.stringify(value);
  return JSON.stringify(value, (_name, part: unknown) => (typeof part === "bigint" ? exactNumber(part) : part));
}

export function jsonSerde(write: (value: unknown) => string, parse: (text: string) => unknown): Serde<unknown> {
  return withBinaryStrings<unknown>(
    { serialize: (value) => Buffer.from(write(value)), deserialize: (bytes) => parse(decodeUtf8(bytes)) },
    { toBinaryString: (value) => toBinary(write(value)), fromBinaryString: (bytes) => parse(fromBinary(bytes)) },
  );
}

export const JSON_TEXT = jsonSerde(stringify, parseExact);
