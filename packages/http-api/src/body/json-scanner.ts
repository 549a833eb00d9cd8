/**
 * A JSON scanner (RFC 8259) over bytes that finds the end of a value without building it. Record values are extracted
 * as the bytes that were sent, which preserves 64-bit numbers, key order and spacing. It is as strict as JSON.parse;
 * errors report byte, line and column.
 */
import { firstNotUtf8 } from "./not-utf8.ts";

/** A JSON syntax error at byte offset `at`. */
export class JsonSyntaxError extends Error {
  override readonly name = "JsonSyntaxError";
  readonly at: number;
  readonly hint: string | undefined;

  /**
   * Omits the stack trace, which would make it fifty times as expensive. Invalid JSON is ordinary input, and may occur
   * in millions of records.
   */
  constructor(message: string, at: number, hint?: string) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
    this.at = at;
    this.hint = hint;
  }
}

/** Deeper nesting is rejected, because consumers of the values may parse recursively. */
export const JSON_DEPTH_MAX = 512;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;

const SPACE = new Uint8Array(256);
for (const byte of [0x20, 0x09, 0x0a, 0x0d]) SPACE[byte] = 1;
/** Bytes that end the fast path through a string: quote, backslash, controls. */
const STOPS = new Uint8Array(256);
for (let byte = 0; byte < 0x20; byte++) STOPS[byte] = 1;
STOPS[QUOTE] = 1;
STOPS[BACKSLASH] = 1;

/** Index of the first byte at or after `at` that is not white space. */
export function skipSpace(bytes: Uint8Array, at: number, end: number): number {
  while (at < end && SPACE[bytes[at]!] === 1) at++;
  return at;
}

/** The closing byte of each open container. One stack is enough, because scanning is synchronous and not reentrant. */
const open = new Uint8Array(JSON_DEPTH_MAX);
/** The bitwise OR of all string bytes scanned since the last reset. It is below 0x80 if all were ASCII. */
let stringBits = 0;

/** Validates the value that starts exactly at `at`, and returns the index after it. */
export function scanValue(bytes: Uint8Array, at: number, end: number): number {
  let depth = 0;
  for (;;) {
    // A value begins at `at`.
    const byte = at < end ? bytes[at]! : -1;
    if (byte === OPEN_BRACE || byte === OPEN_BRACKET) {
      if (depth >= JSON_DEPTH_MAX) throw new JsonSyntaxError(`nested deeper than ${JSON_DEPTH_MAX} levels`, at);
      at = skipSpace(bytes, at + 1, end);
      const close = byte === OPEN_BRACE ? CLOSE_BRACE : CLOSE_BRACKET;
      if (at >= end || bytes[at] !== close) {
        open[depth++] = close;
        if (close === CLOSE_BRACE) at = scanName(bytes, at, end);
        continue;
      }
      at += 1;
    } else at = scanScalar(bytes, at, end, byte);
    // A value ended before `at`. Pop the containers that end here.
    for (;;) {
      if (depth === 0) return at;
      const close = open[depth - 1]!;
      at = skipSpace(bytes, at, end);
      const next = at < end ? bytes[at] : -1;
      if (next === COMMA) {
        at = skipSpace(bytes, at + 1, end);
        if (close === CLOSE_BRACE) at = scanName(bytes, at, end);
        break;
      }
      if (next !== close) throw unexpected(bytes, at, end, close === CLOSE_BRACE ? "a comma or }" : "a comma or ]");
      depth -= 1;
      at += 1;
    }
  }
}

/** Scans a property name and its colon, and returns the start of the value. */
function scanName(bytes: Uint8Array, at: number, end: number): number {
  if (at >= end || bytes[at] !== QUOTE) throw unexpected(bytes, at, end, "a property name in double quotes");
  at = skipSpace(bytes, scanString(bytes, at, end), end);
  if (at >= end || bytes[at] !== COLON) throw unexpected(bytes, at, end, "a colon");
  return skipSpace(bytes, at + 1, end);
}

function scanScalar(bytes: Uint8Array, at: number, end: number, byte: number): number {
  switch (byte) {
    case QUOTE:
      return scanString(bytes, at, end);
    case 0x74:
      return scanWord(bytes, at, end, "true");
    case 0x66:
      return scanWord(bytes, at, end, "false");
    case 0x6e:
      return scanWord(bytes, at, end, "null");
    default:
      if (byte === 0x2d || isDigit(byte)) return scanNumber(bytes, at, end);
      throw unexpected(bytes, at, end, "a value");
  }
}

/** Validates the string that opens at `at`, and returns the index after its closing quote. */
export function scanString(bytes: Uint8Array, at: number, end: number): number {
  const start = at;
  let bits = 0;
  at += 1;
  for (;;) {
    let byte = 0;
    for (; at < end; at++) {
      byte = bytes[at]!;
      if (STOPS[byte] === 1) break;
      bits |= byte;
    }
    if (at >= end) throw new JsonSyntaxError("unterminated string", start);
    stringBits |= bits;
    if (byte === QUOTE) return at + 1;
    if (byte !== BACKSLASH) throw new JsonSyntaxError("a control character inside a string must be escaped", at);
    at = scanEscape(bytes, at, end);
  }
}

function scanEscape(bytes: Uint8Array, at: number, end: number): number {
  switch (bytes[at + 1]) {
    case QUOTE:
    case BACKSLASH:
    case 0x2f:
    case 0x62:
    case 0x66:
    case 0x6e:
    case 0x72:
    case 0x74:
      if (at + 1 < end) return at + 2;
      break;
    case 0x75:
      if (at + 6 > end) break;
      for (let i = at + 2; i < at + 6; i++)
        if (!isHex(bytes[i]!)) throw new JsonSyntaxError("\\u needs four hexadecimal digits", i);
      return at + 6;
    default:
  }
  throw new JsonSyntaxError("invalid escape sequence", at);
}

function scanNumber(bytes: Uint8Array, at: number, end: number): number {
  if (bytes[at] === 0x2d) at += 1;
  if (at < end && bytes[at] === 0x30) at += 1;
  else at = scanDigits(bytes, at, end);
  if (at < end && bytes[at] === 0x2e) at = scanDigits(bytes, at + 1, end);
  if (at < end && (bytes[at] === 0x65 || bytes[at] === 0x45)) {
    at += 1;
    if (at < end && (bytes[at] === 0x2b || bytes[at] === 0x2d)) at += 1;
    at = scanDigits(bytes, at, end);
  }
  return at;
}

function scanDigits(bytes: Uint8Array, at: number, end: number): number {
  if (at >= end || !isDigit(bytes[at]!)) throw unexpected(bytes, at, end, "a digit");
  while (at < end && isDigit(bytes[at]!)) at++;
  return at;
}

function scanWord(bytes: Uint8Array, at: number, end: number, word: string): number {
  for (let i = 0; i < word.length; i++)
    if (at + i >= end || bytes[at + i] !== word.charCodeAt(i))
      throw unexpected(bytes, Math.min(at + i, end), end, word);
  return at + word.length;
}

function isDigit(byte: number): boolean {
  return byte >= 0x30 && byte <= 0x39;
}

function isHex(byte: number): boolean {
  return isDigit(byte) || (byte >= 0x61 && byte <= 0x66) || (byte >= 0x41 && byte <= 0x46);
}

function unexpected(bytes: Uint8Array, at: number, end: number, wanted: string): JsonSyntaxError {
  if (at >= end) return new JsonSyntaxError(`expected ${wanted} but the input ended`, end);
  const byte = bytes[at]!;
  const found =
    byte > 0x20 && byte < 0x7f ? `'${String.fromCharCode(byte)}'` : `byte 0x${byte.toString(16).padStart(2, "0")}`;
  return new JsonSyntaxError(`expected ${wanted} but found ${found}`, at);
}

export interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the span of a document's value, excluding surrounding whitespace. Throws for trailing content or invalid
 * UTF-8. `scan` can be a walk, so that one pass validates and reads the value.
 */
export function scanText(bytes: Uint8Array, start = 0, end = bytes.length, scan = scanValue): Span {
  const from = skipSpace(bytes, start, end);
  stringBits = 0;
  const to = scan(bytes, from, end);
  const rest = skipSpace(bytes, to, end);
  if (rest < end) {
    const error = unexpected(bytes, rest, end, "the end of the input");
    if (bytes[rest] !== OPEN_BRACE && bytes[rest] !== OPEN_BRACKET) throw error;
    throw new JsonSyntaxError(
      error.message,
      rest,
      "send multiple JSON documents, one per line, as application/x-ndjson",
    );
  }
  // The scanner accepts non-ASCII bytes only inside strings.
  const invalidAt = stringBits < 0x80 ? -1 : firstNotUtf8(bytes.subarray(start, end));
  if (invalidAt !== -1) throw new JsonSyntaxError("the text is not UTF-8", start + invalidAt);
  return { start: from, end: to };
}

/** Whether the bytes are exactly one JSON value, with optional whitespace. */
export function isJson(bytes: Uint8Array): boolean {
  if (!hasEndsOfJson(bytes)) return false;
  try {
    scanText(bytes);
    return true;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return false;
    throw error;
  }
}

/** A cheap check of the first and last byte, which rules out most non-JSON text without throwing. */
function hasEndsOfJson(bytes: Uint8Array): boolean {
  const start = skipSpace(bytes, 0, bytes.length);
  let end = bytes.length;
  while (end > start && SPACE[bytes[end - 1]!] === 1) end--;
  const first = bytes[start];
  const last = bytes[end - 1];
  switch (first) {
    case OPEN_BRACE:
      return last === CLOSE_BRACE;
    case OPEN_BRACKET:
      return last === CLOSE_BRACKET;
    case QUOTE:
      return last === QUOTE;
    case 0x74:
    case 0x66:
    case 0x6e:
      // true, false, null
      return end - start <= 5;
    default:
      return first !== undefined && last !== undefined && (first === 0x2d || isDigit(first)) && isDigit(last);
  }
}

/** Calls `member` for each property of the object at `at`, and returns the index after the object. */
export function walkObject(
  bytes: Uint8Array,
  at: number,
  end: number,
  member: (name: string, value: Span, nameAt: number) => void,
): number {
  at = skipSpace(bytes, at + 1, end);
  if (at < end && bytes[at] === CLOSE_BRACE) return at + 1;
  for (;;) {
    const nameAt = at;
    const valueAt = scanName(bytes, at, end);
    const valueEnd = scanValue(bytes, valueAt, end);
    member(decodeName(bytes, nameAt, scanString(bytes, nameAt, end)), { start: valueAt, end: valueEnd }, nameAt);
    at = skipSpace(bytes, valueEnd, end);
    if (at < end && bytes[at] === CLOSE_BRACE) return at + 1;
    if (at >= end || bytes[at] !== COMMA) throw unexpected(bytes, at, end, "a comma or }");
    at = skipSpace(bytes, at + 1, end);
  }
}

/** Calls `element` for each item of the array at `at`, and returns the index after the array. */
export function walkArray(bytes: Uint8Array, at: number, end: number, element: (value: Span) => void): number {
  at = skipSpace(bytes, at + 1, end);
  if (at < end && bytes[at] === CLOSE_BRACKET) return at + 1;
  for (;;) {
    const valueEnd = scanValue(bytes, at, end);
    element({ start: at, end: valueEnd });
    at = skipSpace(bytes, valueEnd, end);
    if (at < end && bytes[at] === CLOSE_BRACKET) return at + 1;
    if (at >= end || bytes[at] !== COMMA) throw unexpected(bytes, at, end, "a comma or ]");
    at = skipSpace(bytes, at + 1, end);
  }
}

/** Decodes a validated string literal. Throws for a lone surrogate, which has no UTF-8 encoding. */
export function decodeString(bytes: Uint8Array, start: number, end: number): string {
  const raw = Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString("utf8");
  if (!raw.includes("\\")) return raw.slice(1, -1);
  const text = JSON.parse(raw) as string;
  if (!text.isWellFormed()) throw new JsonSyntaxError("the string contains an unpaired surrogate", start);
  return text;
}

interface KnownName {
  readonly literal: Uint8Array;
  readonly text: string;
}

const NAME_BYTES_MAX = 32;
/**
 * A direct-mapped cache of property names. They repeat across records, and comparing is several times faster than
 * decoding.
 */
const knownNames: (KnownName | null)[] = Array.from({ length: 64 }, () => null);

/** A cached `decodeString` for property names. */
function decodeName(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length > NAME_BYTES_MAX) return decodeString(bytes, start, end);
  const slot = (length * 8 + bytes[start + 1]!) % knownNames.length;
  const known = knownNames[slot]!;
  if (known !== null && isAt(bytes, start, length, known.literal)) return known.text;
  const text = decodeString(bytes, start, end);
  knownNames[slot] = { literal: Uint8Array.from(bytes.subarray(start, end)), text };
  return text;
}

function isAt(bytes: Uint8Array, start: number, length: number, wanted: Uint8Array): boolean {
  if (wanted.length !== length) return false;
  for (let i = 0; i < length; i++) if (bytes[start + i] !== wanted[i]) return false;
  return true;
}

/** Decodes a string literal to UTF-8. Without escapes, it returns a view of the input. */
export function decodeBytes(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const last = end - 1;
  let at = start + 1;
  while (at < last && bytes[at] !== BACKSLASH) at++;
  if (at === last) return bytes.subarray(start + 1, last);
  const text = Buffer.allocUnsafe(last - start);
  let length = 0;
  for (at = start + 1; at < last; at++) {
    let byte = bytes[at]!;
    // JSON inside a string has many escaped quotes, which need only lose their backslash.
    if (byte === BACKSLASH && (byte = bytes[++at]!) !== QUOTE && byte !== BACKSLASH)
      return Buffer.from(decodeString(bytes, start, end));
    text[length++] = byte;
  }
  return text.subarray(0, length);
}

/** The 1-based line and column of a byte. Columns count bytes. */
export function lineAndColumn(bytes: Uint8Array, at: number): { line: number; column: number } {
  let line = 1;
  let lineStart = 0;
  for (let i = bytes.indexOf(0x0a); i !== -1 && i < at; i = bytes.indexOf(0x0a, i + 1)) {
    line += 1;
    lineStart = i + 1;
  }
  return { line, column: at - lineStart + 1 };
}
