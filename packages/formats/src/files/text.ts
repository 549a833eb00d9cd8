/**
 * Turns bytes into text as the Encoding standard does (RF1): a byte order mark selects the encoding, or else the given
 * charset, or else UTF-8. Nothing is guessed, and invalid bytes are never replaced.
 */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { anyLineBreak, concatBytes, LF, RecordSplitter } from "../lines.ts";
import { FileError, lineName, type OptionSpelling, orFileError, shown } from "./file-error.ts";

export { getBOMEncoding as markedEncoding };

const MARK_BYTES_MAX = 3;
const NO_BYTES = new Uint8Array(0);
/** The standard reads this label as windows-1252, which would garble UTF-8 text that is labelled so. */
const ASCII_LABEL = /^(?:us-)?ascii$/i;

export const encodingFix = (spell: OptionSpelling) =>
  `save it as UTF-8 text, or name its encoding, as in ${spell("charset", "windows-1252")}; ` +
  "extract a compressed file, and export a spreadsheet as CSV";

/** Decodes one encoding, and keeps byte order marks. */
export class StrictDecoder {
  readonly #decoder: InstanceType<typeof TextDecoder>;

  /** Throws if the charset is unknown. */
  constructor(charset: string | null) {
    try {
      const label = charset === null || ASCII_LABEL.test(charset) ? "utf-8" : charset;
      this.#decoder = new TextDecoder(label, { fatal: true, ignoreBOM: true });
    } catch {
      const fix = () => "use a name from the Encoding standard, such as utf-8, windows-1252, shift_jis or utf-16le";
      throw new FileError("unsupported-charset", null, `the encoding ${shown(charset!)} is not supported`, fix);
    }
  }

  get encoding(): string {
    return this.#decoder.encoding;
  }

  /** `subject` is a line number, or a name for the bytes. With `stream`, they may end inside a character. */
  decode(bytes: Uint8Array, subject: number | string | null, options?: { readonly stream: boolean }): string {
    try {
      return this.#decoder.decode(bytes, options);
    } catch {
      const { encoding } = this;
      const [line, name] = typeof subject === "string" ? [null, subject] : [subject, lineName(subject)];
      const kind = encoding === "utf-8" ? "not-utf-8" : "wrong-encoding";
      throw new FileError(kind, line, `${name} is not valid ${encoding.toUpperCase()}`, encodingFix);
    }
  }
}

export const UTF8 = new StrictDecoder(null);

type BufferModule = { readonly isUtf8: (bytes: Uint8Array) => boolean };
const { process } = globalThis as { process?: { getBuiltinModule?: (id: "node:buffer") => BufferModule } };
/** Validates without building a string. Browsers have no such function. */
const isUtf8 = process?.getBuiltinModule?.("node:buffer").isUtf8;

/** Null if the line is valid UTF-8. */
export function utf8Error(bytes: Uint8Array, line: number): FileError | null {
  if (isUtf8?.(bytes) === true) return null;
  return orFileError(() => void UTF8.decode(bytes, line)) ?? null;
}

/** Converts a stream to UTF-8 without a byte order mark. UTF-8 passes through, so its reader must validate it. */
export class Utf8Converter {
  #decoder: StrictDecoder;
  /** The first bytes while they may still become a byte order mark, and null afterwards. */
  #head: Uint8Array | null = NO_BYTES;

  constructor(charset: string | null) {
    this.#decoder = charset === null ? UTF8 : new StrictDecoder(charset);
  }

  push(chunk: Uint8Array, isLast = false): Uint8Array {
    let bytes = chunk;
    if (this.#head !== null) {
      if (this.#head.length > 0) bytes = concatBytes([this.#head, chunk]);
      // Every mark begins with a byte of at least 0xEF, so a first line such as `7` is not delayed.
      const isUndecided = !isLast && bytes.length < MARK_BYTES_MAX && (bytes[0] ?? 0xef) >= 0xef;
      this.#head = isUndecided ? bytes : null;
      if (isUndecided) return NO_BYTES;
      const marked = getBOMEncoding(bytes);
      if (marked !== null) {
        this.#decoder = new StrictDecoder(marked);
        bytes = bytes.subarray(marked === "utf-8" ? 3 : 2);
      }
    }
    if (this.#decoder.encoding === "utf-8") return bytes;
    return new TextEncoder().encode(this.#decoder.decode(bytes, "the text", { stream: !isLast }));
  }

  end(): Uint8Array {
    return this.push(NO_BYTES, true);
  }
}

/** For a parser that works on UTF-8 bytes, and validates them. */
export function toUtf8(bytes: Uint8Array, charset: string | null): Uint8Array {
  return new Utf8Converter(charset).push(bytes, true);
}

/** The text of a whole file. */
export function decodeText(bytes: Uint8Array, charset: string | null = null): string {
  const utf8 = toUtf8(bytes, charset);
  const text = orFileError(() => UTF8.decode(utf8, "the text"));
  if (text instanceof FileError) {
    // Names the first invalid line. The added LF completes the last one.
    const lines = new RecordSplitter(anyLineBreak()).push(concatBytes([utf8, Uint8Array.of(LF)]));
    for (const [at, line] of lines.entries()) UTF8.decode(line, at + 1);
    throw text;
  }
  rejectNul(text.includes("\0"), null);
  // DOS tools such as `copy` end a file with Ctrl-Z.
  return text.endsWith("\x1a") ? text.slice(0, -1) : text;
}

/** UTF-16 without a byte order mark can be valid UTF-8, in which every second character is NUL. */
export function rejectNul(hasNul: boolean, line: number | null): void {
  if (!hasNul) return;
  const message = `${line === null ? "the text" : lineName(line)} has NUL characters, as UTF-16 and binary files do`;
  const fix = (spell: OptionSpelling) => encodingFix((option) => spell(option, "utf-16le"));
  throw new FileError("not-utf-8", line, message, fix);
}

/** Files that were joined with `cat` have a byte order mark at the start of any line. */
export function withoutMark(text: string): string {
  return text.charCodeAt(0) === 0xfeff ? text.slice(1) : text;
}
