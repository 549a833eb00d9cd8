/**
 * Rules out most records of a text search without making strings of each. Records are views of a fetch response or of a
 * decompressed batch, so one search of the bytes between two records covers the keys, values and headers of those in
 * between. The filter decides on all the others.
 */
import type { LogRecord } from "@vitrine/kafka-client";

const RUN_RECORDS = 64;
/** A shorter text is in most runs, and a longer one rules out no more. */
const PIECE_CHARS_MIN = 3;
const PIECE_CHARS_MAX = 32;
/** Other scripts have case rules of their own, and JSON may escape the three characters. */
const NOT_LITERAL = /[^ -~]|["\\/]/;
/** The other spellings of ASCII (FL1): its JSON escapes, and the Kelvin sign and İ, whose lower case has k and i. */
const ESCAPED_ASCII = /\\u(?:00[0-7]|212a|0130)/i;
const LETTERS_WITH_ASCII = ["\xe2\x84\xaa", "\xc4\xb0"];

/** Null if the text has too little ASCII. The function returns 1 for each record whose stored bytes lack the text. */
export function textScreenOf(text: string): ((records: readonly LogRecord[]) => Uint8Array) | null {
  const piece = text.split(NOT_LITERAL).reduce((longest, one) => (one.length > longest.length ? one : longest));
  if (piece.length < PIECE_CHARS_MIN) return null;
  const pattern = new RegExp(RegExp.escape(piece.slice(0, PIECE_CHARS_MAX)), "i");
  const mayContain = (bytes: string) =>
    pattern.test(bytes) ||
    LETTERS_WITH_ASCII.some((letter) => bytes.includes(letter)) ||
    (bytes.includes("\\") && ESCAPED_ASCII.test(bytes));
  return (records) => {
    const lacksText = new Uint8Array(records.length);
    for (let first = 0; first + 2 < records.length; first += RUN_RECORDS) {
      const last = Math.min(first + RUN_RECORDS, records.length - 1);
      const [from, to] = [viewOf(records[first]!), viewOf(records[last]!)];
      if (from === null || to === null || from.buffer !== to.buffer || from.byteOffset >= to.byteOffset) continue;
      const { buffer, byteOffset: start } = from;
      const end = to.byteOffset;
      if (mayContain(Buffer.from(buffer, start, end - start).toString("latin1"))) continue;
      for (let at = first + 1; at < last; at++) {
        // A compressed batch in between is elsewhere in memory.
        const view = viewOf(records[at]!);
        if (view?.buffer === buffer && view.byteOffset > start && view.byteOffset < end) lacksText[at] = 1;
      }
    }
    return lacksText;
  };
}

function viewOf({ key, value }: LogRecord): Uint8Array | null {
  return value ?? key;
}
