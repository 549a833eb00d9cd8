/** Estimates the heap that a request needs once its JSON and its statements are parsed (BM8). */
import { type Expansion, jsonExpansion } from "@vitrine/http-server";
import { SCRIPT_CHARS_MAX } from "../language/limits.ts";

/** To keep the text of numbers, V8 builds a second tree beside the values. */
const JSON_FACTOR = 2;
/** With its position and its part of the syntax tree. */
const TOKEN_HEAP_BYTES = 400;

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_BRACE = 0x7b;
const IS_WORD = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number(byte > 0x7f || /\w/.test(String.fromCharCode(byte))),
);

/** For a line of `/inserts-stream`. */
export function rowExpansion(bytes: Uint8Array): Expansion {
  return jsonExpansion(bytes, { factor: JSON_FACTOR });
}

/** For a script, or a JSON object whose strings may hold one. */
export function scriptExpansion(bytes: Uint8Array): Expansion {
  const json = rowExpansion(bytes);
  const measure = () => {
    const isJson = bytes.find((byte) => byte > SPACE) === OPEN_BRACE;
    // A longer script is rejected before it is split into tokens.
    const tokens = Math.min(countTokens(bytes, isJson), SCRIPT_CHARS_MAX);
    const heapBytes = (isJson ? json.measure().heapBytes : bytes.length) + tokens * TOKEN_HEAP_BYTES;
    return { heapBytes, contents: `${bytes.length} bytes of ${isJson ? "JSON" : "SQL"}` };
  };
  const heapBytesMax = json.heapBytesMax + bytes.length * TOKEN_HEAP_BYTES;
  return { sizeBytes: bytes.length, heapBytesMax, measure, advice: "split the script or its lists" };
}

/** Counts words and symbols, also those in SQL's quotes and comments. */
function countTokens(bytes: Uint8Array, isJson: boolean): number {
  let tokens = 0;
  let isInScript = !isJson;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (isJson && byte === QUOTE) isInScript = !isInScript;
    else if (isInScript && byte > SPACE && !(IS_WORD[byte] && IS_WORD[bytes[at - 1] ?? 0])) tokens++;
    if (isJson && byte === BACKSLASH) at++;
  }
  return tokens;
}
