/**
 * Estimates the heap that a JSON text needs once it is parsed, without building its objects. The sizes are those of V8
 * on a 64-bit machine, rounded up. Invalid JSON is left to the parser.
 */
import type { Expansion } from "./body-memory.ts";

/** The densest input is `{"34":`. */
const JSON_RATIO_MAX = 70;
/** The decoded text, and the strings in it. */
const TEXT_RATIO = 3;

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const OPEN_BRACE = 0x7b;

interface JsonOptions {
  /** Its strings are parsed too, as a schema is. */
  readonly hasNestedJson?: boolean;
  /** How many times the memory of `JSON.parse` its parser and its route need. */
  readonly factor?: number;
}

export function jsonExpansion(text: Uint8Array | string, { hasNestedJson, factor = 1 }: JsonOptions = {}): Expansion {
  const measure = () => {
    const bytes = typeof text === "string" ? Buffer.from(text) : text;
    return { heapBytes: parsedHeapBytes(bytes, hasNestedJson, factor), contents: `${bytes.length} bytes of JSON` };
  };
  const advice = "split the list over several requests";
  return { sizeBytes: text.length, heapBytesMax: text.length * JSON_RATIO_MAX * factor, measure, advice };
}

export function parsedHeapBytes(bytes: Uint8Array, hasNestedJson = false, factor = 1): number {
  let objectBytes = 0;
  let isIndex = false;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === QUOTE) {
      if (!hasNestedJson) at = closingQuote(bytes, at);
      const last = bytes[bytes[at - 1] === BACKSLASH ? at - 2 : at - 1]!;
      isIndex = last >= 0x30 && last <= 0x39;
    } else if (byte === OPEN_BRACE || byte === OPEN_BRACKET) objectBytes += 64;
    else if (byte === COMMA) objectBytes += 32;
    // For a name such as "34", V8 allocates an array with that many slots.
    else if (byte === COLON) objectBytes += isIndex ? 320 : 120;
  }
  return bytes.length * TEXT_RATIO + objectBytes * factor;
}

function closingQuote(bytes: Uint8Array, opening: number): number {
  let at = opening + 1;
  while (at < bytes.length && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1;
  return at;
}
