/** Errors for text that is not UTF-8 and declares no encoding: the position of the first invalid byte, and the fix. */
import { isUtf8 } from "node:buffer";
import { rejectRequest } from "@vitrine/operations";

export const BYTES_HINT = "send binary data to /values as application/octet-stream";
export const ENCODING_HINT = `save it as UTF-8, or specify its encoding in the Content-Type, for example charset=windows-1252; ${BYTES_HINT}`;

/** The index of the first invalid UTF-8 byte, or -1. */
export function firstNotUtf8(bytes: Uint8Array): number {
  if (isUtf8(bytes)) return -1;
  // Binary search for the longest valid prefix.
  let good = 0;
  let bad = bytes.length;
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (isUtf8(trimmed(bytes, middle))) good = middle;
    else bad = middle;
  }
  return trimmed(bytes, good).length;
}

/** The first `length` bytes, excluding an incomplete final character. */
function trimmed(bytes: Uint8Array, length: number): Uint8Array {
  let cut = length;
  for (let i = 1; i <= 3 && i <= length; i++) {
    const byte = bytes[length - i]!;
    if (byte >= 0xc0) {
      const size = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
      if (size > i) cut = length - i;
      break;
    }
    if (byte < 0x80) break;
  }
  return bytes.subarray(0, cut);
}

/**
 * Shows the bytes around `at` as windows-1252, the usual encoding of Western spreadsheets, so that the sender can check
 * that guess.
 */
export function readAsWindows1252(bytes: Uint8Array, at: number): string {
  const around = new TextDecoder("windows-1252").decode(bytes.subarray(Math.max(0, at - 12), at + 12));
  return `as windows-1252 it reads ${JSON.stringify(around)}`;
}

/** Returns the line unchanged, or fails with 400 if it is not UTF-8. */
export function textLine(line: Uint8Array): Uint8Array {
  const at = firstNotUtf8(line);
  if (at === -1) return line;
  return rejectNotUtf8(`the line is not UTF-8 at byte ${at}; ${readAsWindows1252(line, at)}`, { byte: at });
}

export function rejectNotUtf8(detail: string, extra: { line: number } | { byte: number }): never {
  rejectRequest({ status: 400, slug: "not-utf-8", title: "Not UTF-8", detail, hint: ENCODING_HINT, extra });
}
