/**
 * Splits a streamed body into lines, converting text to UTF-8. Rejects the whole body if it is evidently not
 * line-delimited.
 */
import { httpProblem } from "@vitrine/api";
import { RecordSplitter, type SplitMode } from "@vitrine/formats/lines";
import { rejectRequest, throwProblem } from "@vitrine/operations";
import { opensArray, skipSpace } from "./json-scanner.ts";
import { LineEnds } from "./line-ends.ts";
import type { LineEndRule } from "./line-ends.ts";
import type { BodySplitter } from "./body-splitter.ts";
import { Utf8Converter } from "./text-encoding.ts";

const CR = 0x0d;
const BOM_BYTES = 3;
/** A line of this many times the limit ends the upload, because it may be endless. */
const SKIP_FACTOR = 64;

export interface LineBodyOptions {
  readonly mode: SplitMode;
  readonly recordBytes: number;
  /** `bytes` are not transcoded. */
  readonly content: "bytes" | "text" | "json";
  /** From the Content-Type header. */
  readonly charset: string | null;
  /** If null, only LF ends a line, and a preceding CR is part of the line. */
  readonly ends: LineEndRule | null;
}

export class LineBodySplitter implements BodySplitter<Uint8Array> {
  readonly #options: LineBodyOptions;
  readonly #splitter: RecordSplitter;
  readonly #converter: Utf8Converter | null;
  readonly #ends: LineEnds | null;
  /** Whether a non-blank line has been returned. */
  #begun = false;

  constructor(options: LineBodyOptions) {
    this.#options = options;
    this.#splitter = new RecordSplitter(
      options.mode,
      options.recordBytes * SKIP_FACTOR,
      options.recordBytes + BOM_BYTES,
    );
    this.#converter = options.content === "bytes" ? null : new Utf8Converter(options.charset);
    this.#ends = options.ends === null ? null : new LineEnds(options.ends);
  }

  get overflow(): boolean {
    return this.#splitter.overflow;
  }

  push(chunk: Uint8Array): readonly Uint8Array[] {
    return this.#split(this.#converter === null ? chunk : this.#converter.push(chunk));
  }

  end(): readonly Uint8Array[] {
    const lines = this.#converter === null ? [] : this.#split(this.#converter.end());
    const last = this.#splitter.end();
    if (last === null) return lines;
    this.#checkLineEnds(last);
    return [...lines, this.#options.content === "json" ? withoutBom(last) : last];
  }

  /** Every line must pass through this, because an oversized one is incomplete (UP7). */
  checked(line: Uint8Array): Uint8Array {
    if (line.length <= this.#options.recordBytes) return line;
    const detail = `the line is longer than ${this.#options.recordBytes} bytes; shorten it, or send it as a whole body`;
    return rejectRequest({ status: 413, slug: "record-too-large", title: "Record too large", detail });
  }

  #split(text: Uint8Array): readonly Uint8Array[] {
    const rawLines = this.#splitter.push(this.#ends === null ? text : this.#ends.push(text));
    const lines = this.#options.content === "json" ? rawLines.map(withoutBom) : rawLines;
    if (!this.#begun) {
      const first = lines.find((line) => skipSpace(line, 0, line.length) < line.length);
      if (first !== undefined) {
        this.#begun = true;
        const { content, mode, recordBytes } = this.#options;
        if (content === "json" && mode === "lines" && first.length <= recordBytes && opensArray(first))
          throwProblem(ARRAY);
      } else if (this.#splitter.overflow) this.#checkLineEnds(text);
    }
    return lines;
  }

  /** Rejects text with CR-only line endings, which would otherwise become one long record. */
  #checkLineEnds(text: Uint8Array): void {
    const { content } = this.#options;
    const at = text.indexOf(CR);
    if (!this.#begun && content === "text" && at !== -1 && at < text.length - 1) throwProblem(CR_ALONE);
  }
}

/** Strips a byte-order mark, which concatenated files can have at the start of any line. */
function withoutBom(line: Uint8Array): Uint8Array {
  return line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf ? line.subarray(BOM_BYTES) : line;
}

const ARRAY = httpProblem({
  status: 400,
  slug: "array-in-lines",
  title: "JSON array instead of NDJSON",
  detail: "the body is one JSON array spanning several lines; NDJSON requires a complete JSON value on each line",
  hint: "send it with Content-Type: application/json, or write one element per line, as jq -c '.[]' does",
});

const CR_ALONE = httpProblem({
  status: 400,
  slug: "lines-end-in-cr",
  title: "CR-only line endings",
  detail: "the text has no LF line separators, only CRs, as written by classic Mac OS and some export tools",
  hint: "add split=newlines to accept LF, CR LF and CR as line endings",
});
