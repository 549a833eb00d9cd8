/** Reads a file as lines, JSON Lines or a JSON text sequence (RF2, RF3). The lines stay bytes. */
import { anyLineBreak, CR, LF, RecordSplitter } from "../lines.ts";
import { FileError, orFileError, recordTooLarge } from "./file-error.ts";
import type { FileReader } from "./file-reader.ts";
import { rejectNul, Utf8Converter, utf8Error } from "./text.ts";

/** A line of this many times the limit ends the file, because it may be endless. */
const SKIP_FACTOR = 64;
const MARK_BYTES = 3;

export interface LineOptions {
  /** `bytes` are split at LF, and are otherwise unchanged. The caller parses JSON, which validates its UTF-8. */
  readonly format: "lines" | "bytes" | "ndjson" | "json-seq";
  readonly charset: string | null;
  readonly recordBytesMax: number;
}

export interface FileLine {
  /** From 1. In a JSON text sequence, the number of the item. */
  readonly line: number;
  /** UTF-8, unless the format is `bytes`. */
  readonly bytes: Uint8Array;
}

export class LineReader implements FileReader<FileLine> {
  error: FileError | null = null;
  readonly #options: LineOptions;
  readonly #converter: Utf8Converter | null;
  readonly #splitter: RecordSplitter;
  #line = 0;
  #isFirst = true;

  /** Throws if the charset is unknown. */
  constructor(options: LineOptions) {
    const { format, charset, recordBytesMax } = options;
    const mode = format === "bytes" ? "lines" : format === "json-seq" ? format : anyLineBreak();
    this.#options = options;
    this.#converter = format === "bytes" ? null : new Utf8Converter(charset);
    this.#splitter = new RecordSplitter(mode, recordBytesMax * SKIP_FACTOR, recordBytesMax);
  }

  push(chunk: Uint8Array): (FileLine | FileError)[] {
    return this.#read(chunk, false);
  }

  isHolding(): boolean {
    return false;
  }

  release(): never[] {
    return [];
  }

  end(): (FileLine | FileError)[] {
    return this.#read(new Uint8Array(0), true);
  }

  #read(chunk: Uint8Array, isLast: boolean): (FileLine | FileError)[] {
    const items: (FileLine | FileError)[] = [];
    const error = orFileError(() => {
      if (this.error !== null) return;
      for (const bytes of this.#splitter.push(this.#converter?.push(chunk, isLast) ?? chunk)) this.#add(bytes, items);
      if (this.#splitter.overflow) throw this.#tooLarge(this.#line + 1);
      const last = isLast ? this.#splitter.end() : null;
      if (last !== null) this.#add(last, items);
    });
    this.error ??= error ?? null;
    return items;
  }

  #add(written: Uint8Array, items: (FileLine | FileError)[]): void {
    const { format, recordBytesMax } = this.#options;
    const line = ++this.#line;
    if (written.length > recordBytesMax) return void items.push(this.#tooLarge(line));
    if (format === "bytes") return void items.push({ line, bytes: written });
    const bytes = format === "lines" ? written : trimmedJson(written);
    if (bytes.length === 0 && format !== "lines") return;
    if (this.#isFirst) {
      rejectNul(bytes.includes(0), line);
      if (format === "ndjson") rejectDocument(bytes, line);
      this.#isFirst = false;
    }
    items.push((format === "lines" ? utf8Error(bytes, line) : null) ?? { line, bytes });
  }

  #tooLarge(line: number): FileError {
    return recordTooLarge(line, this.#options.recordBytesMax, "shorten it");
  }
}

const isSpace = (byte: number | undefined) => byte === 0x20 || byte === 0x09 || byte === LF || byte === CR;

/** Without surrounding whitespace, and without the byte order mark that a file joined with `cat` can have. */
export function trimmedJson(line: Uint8Array): Uint8Array {
  let from = line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf ? MARK_BYTES : 0;
  let to = line.length;
  while (isSpace(line[from])) from++;
  while (to > from && isSpace(line[to - 1])) to--;
  return from === 0 && to === line.length ? line : line.subarray(from, to);
}

/** Throws for the first line of a JSON document that spans lines: `{`, `[`, `[{` or `[{"id":1},`. */
export function rejectDocument(trimmed: Uint8Array, line: number | null): void {
  const [first, last] = [String.fromCharCode(trimmed[0]!), String.fromCharCode(trimmed.at(-1)!)];
  if (first === "[" ? !"[{,}".includes(last) : first !== "{" || trimmed.length > 1) return;
  const kind = first === "[" ? "array" : "object";
  const message = `the text is a JSON ${kind} that spans several lines, but each line must be a complete value`;
  const fix = () => `convert it with ${first === "[" ? "jq -c '.[]'" : "jq -c ."} FILE`;
  throw new FileError("array-in-lines", line, message, fix);
}
