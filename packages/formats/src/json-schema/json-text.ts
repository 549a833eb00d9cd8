/** JSON text, read without losing a digit (SR44). */
import { ownValue } from "@vitrine/core";
import { doubleOf, ExactNumber, isNumber, numberKey, numberOf } from "../json/exact-number.ts";
import { exactInteger, MAY_BE_ROUNDED, parseWithNumbers } from "../json/parse.ts";

export type JsonObject = { readonly [name: string]: unknown };

export interface ExactJson {
  /** Its numbers are `JsonNumber`s. */
  readonly value: unknown;
  /** Without white space, needless escapes and duplicate names. Numbers are spelled as they were. */
  readonly compact: string;
}

/** A double holds every number of this length that has no exponent. */
const EXACT_CHARS = 15;
const [SPACE, QUOTE, DOT, ZERO, NINE, COLON, BACKSLASH] = [0x20, 0x22, 0x2e, 0x30, 0x39, 0x3a, 0x5c];
const [UPPER_E, LOWER_E] = [0x45, 0x65];

/** Throws SyntaxError as `JSON.parse` does. */
export function readJson(text: string): ExactJson {
  const rounded: unknown = JSON.parse(text);
  const { compact, members, isExact } = scan(text);
  const value = isExact ? rounded : parseWithNumbers(text, numberOf);
  // Only the last of duplicate names is validated, so only that one may be kept.
  return { value, compact: members === membersIn(value) ? compact : JSON.stringify(value) };
}

export function parseJsonExactly(text: string): unknown {
  return readJson(text).value;
}

/** For applications: long integers become bigints, and only a number that no double stands for stays an ExactNumber. */
export function parseJsonNatively(text: string): unknown {
  if (!MAY_BE_ROUNDED.test(text)) return JSON.parse(text);
  return parseWithNumbers(text, (source, double) => {
    const integer = exactInteger(source, double);
    if (integer !== null) return integer;
    const number = numberOf(source, double);
    return doubleOf(number) ?? number;
  });
}

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof ExactNumber);
}

/** The same text for values that JSON Schema calls equal. */
export function equalityKey(value: unknown): string {
  if (isNumber(value)) return numberKey(value);
  if (Array.isArray(value)) return `[${value.map((item) => equalityKey(item)).join(",")}]`;
  if (!isJsonObject(value)) return JSON.stringify(value);
  const names = Object.keys(value).toSorted();
  return `{${names.map((name) => `${JSON.stringify(name)}:${equalityKey(ownValue(value, name))}`).join(",")}}`;
}

/** `text` is valid JSON. */
function scan(text: string): { readonly compact: string; readonly members: number; readonly isExact: boolean } {
  let compact = "";
  let copied = 0;
  let members = 0;
  let digits = 0;
  let isExact = true;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (digits > 0 && (code === LOWER_E || code === UPPER_E)) isExact = false;
    digits = (code >= ZERO && code <= NINE) || code === DOT ? digits + 1 : 0;
    if (digits > EXACT_CHARS) isExact = false;
    else if (code === COLON) members++;
    else if (code <= SPACE) {
      compact += text.slice(copied, at);
      copied = at + 1;
    } else if (code === QUOTE) {
      const start = at;
      let hasEscape = false;
      for (at++; text.charCodeAt(at) !== QUOTE; at++)
        if (text.charCodeAt(at) === BACKSLASH) [hasEscape, at] = [true, at + 1];
      if (!hasEscape) continue;
      compact += text.slice(copied, start) + JSON.stringify(JSON.parse(text.slice(start, at + 1)));
      copied = at + 1;
    }
  }
  return { compact: compact + text.slice(copied), members, isExact };
}

function membersIn(value: unknown): number {
  if (typeof value !== "object" || value === null || value instanceof ExactNumber) return 0;
  let count = 0;
  if (Array.isArray(value)) for (const item of value) count += membersIn(item);
  else for (const name in value) count += 1 + membersIn(ownValue(value as JsonObject, name));
  return count;
}
