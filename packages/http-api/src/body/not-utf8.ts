/** Errors for text that is not UTF-8 and declares no encoding: the position of the first invalid byte, and the fix. */
import { isUtf8 } from "node:buffer";
import { rejectRequest } from "@vitrine/operations";

export const BYTES_HINT = "send binary data to /values as application/octet-stream";
export const ENCODING_HINT = `save it as UTF-8, or specify its encoding in the Content-Type, for example charset=windows-1252; ${BYTES_HINT}`;

/** Index of the first byte that is not UTF-8; -1 when all are. */
export function firstNotUtf8(bytes: Uint8Array): number {
  if (isUtf8(bytes)) return -1;
  // Halving finds the longest good prefix; only faulty texts pay for it.
  let good = 0;
  let bad = bytes.length;
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (isUtf8(trimmed(bytes, middle))) good = middle;
    else bad = middle;
  }
  return trimmed(bytes, good).length;
}

/** The first `length` bytes without a character cut at the end. */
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

/** What stands around the byte, in the code page that Windows and spreadsheets of the West save in: its sender sees whether that is right. */
export function readAsWindows1252(bytes: Uint8Array, at: number): string {
  const around = new TextDecoder("windows-1252").decode(bytes.subarray(Math.max(0, at - 12), at + 12));
  return `as windows-1252 it reads ${JSON.stringify(around)}`;
}

/** A line as it is. 400 when it is not UTF-8: readers could not show it as text. */
export function textLine(line: Uint8Array): Uint8Array {
  const at = firstNotUtf8(line);
  if (at === -1) return line;
  return rejectRequest({
    status: 400,
    slug: "not-utf-8",
    title: "Not UTF-8",
    detail: `the line is not UTF-8 at byte ${at}; ${readAsWindows1252(line, at)}`,
    hint: ENCODING_HINT,
    extra: { byte: at },
  });
}
