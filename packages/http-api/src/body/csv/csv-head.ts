/** Buffers the start of a CSV body until its separator is known, and rejects an ambiguous one. */
import { httpProblem } from "@vitrine/api";
import { CSV_SEPARATORS } from "@vitrine/core";
import { type CsvAmbiguity, CsvSampler } from "@vitrine/formats/csv";
import { throwProblem } from "@vitrine/operations";
import { lineBelowTitles } from "./csv-title-rows.ts";

/** Each chunk with a line break repeats the search, so this also bounds the work. */
const TITLE_SEARCH_CHARS_MAX = 8_192;

export interface CsvHeadOptions {
  /** Null to detect it. */
  readonly separator: string | null;
  /** Line of the column names, from 1. Null to detect it. */
  readonly headerLine: number | null;
  /** Title rows may precede the column names. */
  readonly skipsTitles: boolean;
  /** Beyond this size, detection uses the rows received so far. */
  readonly bytesMax: number;
}

export interface CsvBeginning {
  readonly separator: string;
  /** Whether the spaces after separators are dropped. */
  readonly spaced: boolean;
  /** Line at which `rest` begins. */
  readonly line: number;
  /** Title rows were detected above that line. */
  readonly hasTitles: boolean;
  /** The bytes received so far, without skipped lines. */
  readonly rest: Buffer;
}

export class CsvHead {
  readonly #options: CsvHeadOptions;
  readonly #held: Uint8Array[] = [];
  /** Null while title rows are searched. */
  #sampler: CsvSampler | null;
  #start = "";
  #hasTitles = false;
  #bytesLeft: number;

  constructor(options: CsvHeadOptions) {
    const { separator, headerLine, skipsTitles, bytesMax } = options;
    this.#options = options;
    this.#sampler = skipsTitles ? null : new CsvSampler({ separator, headerLine: headerLine ?? 1 });
    this.#bytesLeft = bytesMax;
  }

  /** Null if more input is needed. */
  push(chunk: Uint8Array): CsvBeginning | null {
    this.#held.push(chunk);
    this.#bytesLeft -= chunk.length;
    // In Latin-1, an index into the text is also one into the bytes.
    const text = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString("latin1");
    if (this.#sampler === null) this.#start += text;
    const mayDecide = /[\r\n]/.test(text) || this.#start.length > TITLE_SEARCH_CHARS_MAX;
    const isSampled = this.#sampler?.push(text) ?? (mayDecide && this.#skipTitles(false));
    return isSampled || this.#bytesLeft < 0 ? this.end() : null;
  }

  end(): CsvBeginning {
    if (this.#sampler === null) this.#skipTitles(true);
    const { separator, isSpaced, ambiguity, index, line } = this.#sampler!.end();
    if (ambiguity !== null) throwProblem(problemOf(ambiguity));
    const rest = Buffer.concat(this.#held).subarray(index);
    return { separator, spaced: isSpaced, line, hasTitles: this.#hasTitles, rest };
  }

  /** Starts the sampler once the header line is known. Returns true if its sample is then complete. */
  #skipTitles(isEnd: boolean): boolean {
    const { separator } = this.#options;
    const isCut = this.#start.length > TITLE_SEARCH_CHARS_MAX;
    const line = lineBelowTitles(this.#start.slice(0, TITLE_SEARCH_CHARS_MAX), separator, isEnd || isCut);
    if (line === undefined) return false;
    this.#hasTitles = line !== null;
    this.#sampler = new CsvSampler({ separator, headerLine: line ?? 1 });
    return this.#sampler.push(this.#start);
  }
}

function problemOf(ambiguity: CsvAmbiguity) {
  const { line } = ambiguity.header;
  const namesOf = (matches: (separator: string) => boolean) =>
    Object.entries(CSV_SEPARATORS).flatMap(([name, separator]) => (matches(separator) ? [name] : []));
  if (ambiguity.kind === "separator")
    return unclear(
      `line ${line} can be split at ${ambiguity.candidates.map((one) => JSON.stringify(one)).join(" or at ")}`,
      `specify separator=${namesOf((one) => ambiguity.candidates.includes(one)).join(" or separator=")}`,
    );
  const { row } = ambiguity;
  const [absent = "tab"] = namesOf((one) => !row.text.includes(one));
  return unclear(
    `lines ${line} and ${row.line} have different numbers of cells: line ${line} may be a ` +
      "title, or the table may have one column",
    `specify the header line, for example header_line=${row.line}; for a single column, specify a separator ` +
      `that does not occur in it: separator=${absent}`,
  );
}

function unclear(detail: string, hint: string) {
  return httpProblem({ status: 422, slug: "unclear-csv", title: "Ambiguous CSV", detail, hint });
}
