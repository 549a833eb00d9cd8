/** Decodes a record's bytes as text, and explains the error if they are not valid in the configured character set. */
import { isUtf8 } from "node:buffer";

export interface FileText {
  readonly text: string;
  /** Null if the bytes are valid. */
  readonly error: string | null;
}

/** Bytes that an error quotes on each side of an invalid one. */
const SHOWN_AROUND = 12;

// oxlint-disable-next-line no-control-regex
const NOT_IN_TEXT = /[\0-\x08\x0E-\x1A\x1C-\x1F]/;
const NO_TEXT = "it is not text; decompress the file, or save it as text (a spreadsheet as CSV)";

/** Why the start of a file cannot be a CSV header row, or null. */
export function binaryContentError(bytes: Buffer): string | null {
  return NOT_IN_TEXT.test(bytes.toString("latin1")) ? NO_TEXT : null;
}

export function textReader(charset: string): (bytes: Buffer) => FileText {
  const decoder = new TextDecoder(charset, { fatal: true });
  if (decoder.encoding === "utf-8")
    return (bytes) => {
      const text = bytes.toString();
      return { text, error: text.includes("\uFFFD") && !isUtf8(bytes) ? notUtf8(bytes, text) : null };
    };
  return (bytes) => {
    try {
      return { text: decoder.decode(bytes), error: null };
    } catch {
      return { text: "", error: `it is not valid ${charset}; set file.charset to the character set of the file` };
    }
  };
}

/** Line breaks are found by byte value, which does not work in UTF-16. */
export function hasSingleByteBreaks(charset: string): boolean {
  return !new TextDecoder(charset).encoding.startsWith("utf-16");
}

/** Windows programs start a file with a byte order mark. */
export function withoutMark(text: string): string {
  return text.charCodeAt(0) === 0xfeff ? text.slice(1) : text;
}

export function hasUtf16Mark(bytes: Buffer): boolean {
  const mark = bytes.toString("latin1", 0, 2);
  return mark === "\xff\xfe" || mark === "\xfe\xff";
}

function notUtf8(bytes: Buffer, text: string): string {
  if (hasUtf16Mark(bytes)) return "the file is UTF-16; save it as UTF-8, for example with iconv -f UTF-16 -t UTF-8";
  if (NOT_IN_TEXT.test(text)) return NO_TEXT;
  const at = Buffer.byteLength(text.slice(0, text.indexOf("\uFFFD")));
  // Windows-1252 is the likeliest encoding, and a sample lets the user confirm it.
  const around = new TextDecoder("windows-1252").decode(
    bytes.subarray(Math.max(0, at - SHOWN_AROUND), at + SHOWN_AROUND),
  );
  return `it is not UTF-8; as windows-1252 it reads ${JSON.stringify(around)}: if that is right, set file.charset=windows-1252`;
}
