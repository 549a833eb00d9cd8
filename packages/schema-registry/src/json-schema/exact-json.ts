/** JSON text, read without losing a digit (SR44). */
import { ownValue } from "@vitrine/core";
import { ExactNumber, isNumber, numberKey, numberOf } from "./exact-number.ts";

export type JsonObject = { readonly [name: string]: unknown };

export interface ExactJson {
  /** Its numbers are `JsonNumber`s. */
  readonly value: unknown;
  /** Without white space, needless escapes and duplicate names. Numbers are spelled as they were. */
  readonly compact: string;
}

type Reviver = (name: string, value: unknown, context: { readonly source: string }) => unknown;
const parseWithSource = JSON.parse as unknown as (text: string, reviver: Reviver) => unknown;

/** A double holds every number with up to 15 digits and a small exponent. Strings may match too, which only costs time. */
const MAYBE_INEXACT = /[\d.]{16}|\d[eE][+-]?\d{3}/;
const [SPACE, QUOTE, COLON, BACKSLASH] = [0x20, 0x22, 0x3a, 0x5c];

/** Throws SyntaxError as `JSON.parse` does. */
export function readJson(text: string): ExactJson {
  const value = parseJsonExactly(text);
  const { compact, members } = compacted(text);
  // Only the last of duplicate names is validated, so only that one may be kept.
  return { value, compact: members === membersIn(value) ? compact : JSON.stringify(value) };
}

/** The `value` of `readJson` alone. */
export function parseJsonExactly(text: string): unknown {
  return MAYBE_INEXACT.test(text)
    ? parseWithSource(text, (_name, member, { source }) =>
        typeof member === "number" ? numberOf(source, member) : member,
      )
    : JSON.parse(text);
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
function compacted(text: string): { readonly compact: string; readonly members: number } {
  let [compact, copied, members] = ["", 0, 0];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === COLON) members++;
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
  return { compact: compact + text.slice(copied), members };
}

function membersIn(value: unknown): number {
  let count = 0;
  const open = [value];
  while (open.length > 0) {
    const next = open.pop();
    const inside: readonly unknown[] = Array.isArray(next) ? next : isJsonObject(next) ? Object.values(next) : [];
    if (inside !== next) count += inside.length;
    for (const member of inside) if (typeof member === "object") open.push(member);
  }
  return count;
}
