/**
 * Splits a streamed CSV (RFC 4180) into rows with their columns. `csv-parse` parses the cells; this module handles what
 * surrounds them, such as titles and the header line.
 */
import { httpProblem } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import { CsvError, Parser } from "csv-parse";
import { ProblemError, throwProblem } from "@vitrine/operations";
import type { BodySplitter } from "../body-splitter.ts";
import { Utf8Converter } from "../text-encoding.ts";
import { CsvColumns } from "./csv-columns.ts";
import type { CsvRow, CsvTypes } from "./csv-columns.ts";
import { CsvHead } from "./csv-head.ts";
import type { CsvBeginning } from "./csv-head.ts";

const LF = 0x0a;
const CR = 0x0d;
/** The parser's size limit ignores separators and quotes, so a row's raw size is limited to this multiple of it. */
const RAW_SIZE_FACTOR = 3;
/** The parser holds back a few bytes as lookahead. These blank lines make it complete the rows in them. */
const LOOKAHEAD_PADDING = Buffer.alloc(8, LF);

export interface CsvOptions {
  /** From the Content-Type header. */
  readonly charset: string | null;
  readonly recordBytes: number;
  /** Null to detect it from the first rows. */
  readonly separator: string | null;
  /** The header's line number. Null to detect it. */
  readonly headerLine: number | null;
  /** For a caller that cannot report skipped title rows. The error then suggests the header's line. */
  readonly rejectsTitles?: boolean;
  /** False with `header=absent`. */
  readonly named: boolean;
  /** The key column's name, or its 1-based number if there is no header. */
  readonly key: string | null;
  readonly types: CsvTypes;
}

export interface CsvPiece extends CsvRow {
  readonly columns: CsvColumns;
}

export class CsvBodySplitter implements BodySplitter<CsvPiece> {
  /** Never set, because an oversized row throws a problem with its line number instead. */
  readonly overflow = false;
  /** Whether a line break has been read. Null before any input. */
  #hasLineBreak: boolean | null = null;
  readonly #options: CsvOptions;
  readonly #converter: Utf8Converter;
  readonly #head: CsvHead;
  #parser: Parser | null = null;
  #columns: CsvColumns | null = null;
  #layout = { separator: ",", hasTitles: false };
  /** The line on which the next row starts. */
  #line = 1;
  /** Bytes parsed since the last chunk that completed a row. */
  #openBytes = 0;
  #isFlushed = false;
  /** A fatal parser error, thrown after the preceding rows have been returned. */
  #problem: Problem | null = null;

  constructor(options: CsvOptions) {
    const { charset, separator, headerLine, named, recordBytes } = options;
    this.#options = options;
    this.#converter = new Utf8Converter(charset);
    this.#head = new CsvHead({
      separator,
      headerLine,
      skipsTitles: named && headerLine === null && options.rejectsTitles !== true,
      bytesMax: recordBytes,
    });
  }

  get warning(): string | null {
    return this.#columns?.warning ?? null;
  }

  push(chunk: Uint8Array): Promise<readonly CsvPiece[]> {
    return this.#withLineBreakHint(() => this.#push(chunk));
  }

  flush(): Promise<readonly CsvPiece[]> {
    return this.#withLineBreakHint(() => this.#flush());
  }

  end(): Promise<readonly CsvPiece[]> {
    return this.#withLineBreakHint(() => this.#end());
  }

  /** Adds a hint to errors in a single-line CSV, whose line breaks were probably stripped. */
  async #withLineBreakHint(work: () => Promise<readonly CsvPiece[]>): Promise<readonly CsvPiece[]> {
    try {
      return await work();
    } catch (error) {
      if (this.#hasLineBreak !== false || !(error instanceof ProblemError)) throw error;
      const { problem } = error;
      const others = problem.hint === undefined ? "" : `; otherwise ${problem.hint}`;
      return throwProblem({ ...problem, hint: `the text has no line break; ${LINE_BREAKS_HINT}${others}` });
    }
  }

  async #push(chunk: Uint8Array): Promise<readonly CsvPiece[]> {
    const text = this.#converter.push(chunk);
    this.#hasLineBreak ||= text.includes(LF) || text.includes(CR);
    if (this.#parser !== null) return this.#parse(this.#parser, text);
    const beginning = this.#head.push(text);
    return beginning === null ? [] : this.#parse(this.#begin(beginning), beginning.rest);
  }

  async #flush(): Promise<readonly CsvPiece[]> {
    if (this.#isFlushed) return [];
    this.#isFlushed = true;
    const pieces = [...(await this.#push(this.#converter.end()))];
    if (this.#parser === null) {
      const beginning = this.#head.end();
      pieces.push(...(await this.#parse(this.#begin(beginning), beginning.rest)));
    }
    if (this.#problem === null) pieces.push(...(await this.#parse(this.#parser!, LOOKAHEAD_PADDING)));
    return pieces;
  }

  async #end(): Promise<readonly CsvPiece[]> {
    const pieces = [...(await this.#flush())];
    if (this.#problem === null && this.#parser !== null) {
      this.#parser.end();
      try {
        for await (const cells of this.#parser) this.#add(cells as string[], pieces);
      } catch (error) {
        this.#problem = this.#problemOf(error);
      }
    }
    if (this.#problem !== null) throwProblem(this.#problem);
    if (this.#columns === null && this.#options.headerLine !== null) throwProblem(NO_HEADER);
    // `curl -d` removes line breaks, so all rows became one header.
    if (this.#columns !== null && this.#options.named && this.#hasLineBreak === false) throwProblem(NO_ROWS);
    return pieces;
  }

  #begin({ separator, spaced, line, hasTitles }: CsvBeginning): Parser {
    this.#layout = { separator, hasTitles };
    this.#line = line;
    this.#parser = new Parser({
      delimiter: separator,
      ltrim: spaced,
      encoding: "latin1",
      record_delimiter: ["\r\n", "\n", "\r"],
      max_record_size: this.#options.recordBytes,
      // A quote inside an unquoted cell is literal: 5" pipe.
      relax_quotes: true,
      // `CsvColumns` checks the count, so that only the affected row fails.
      relax_column_count: true,
    });
    // Errors are handled at `write` and during iteration. An unhandled error event would crash the process.
    this.#parser.on("error", () => {});
    return this.#parser;
  }

  async #parse(parser: Parser, text: Uint8Array): Promise<readonly CsvPiece[]> {
    if (this.#problem !== null) throwProblem(this.#problem);
    const pieces: CsvPiece[] = [];
    const { promise: written, resolve } = Promise.withResolvers<Error | null | undefined>();
    const line = this.#line;
    parser.write(text, resolve);
    // `write` parses synchronously, so the rows can be read before an error destroys the parser.
    for (let cells = read(parser); cells !== null; cells = read(parser)) this.#add(cells, pieces);
    const error = await written;
    this.#openBytes = this.#line === line ? this.#openBytes + text.length : 0;
    if (error != null) this.#problem = this.#problemOf(error);
    else if (this.#openBytes > RAW_SIZE_FACTOR * this.#options.recordBytes)
      this.#problem = this.#problemOf(new CsvError("CSV_MAX_RECORD_SIZE", "the row is too long"));
    return pieces;
  }

  /** Skips blank rows, which spreadsheets export as separators only. */
  #add(cells: readonly string[], pieces: CsvPiece[]): void {
    const line = this.#line;
    this.#line += 1;
    for (const cell of cells) if (/[\r\n]/.test(cell)) this.#line += cell.match(/\r\n|\r|\n/g)!.length;
    if (cells.every((cell) => cell.trim() === "")) return;
    const row = { cells, line };
    if (this.#columns === null) {
      const { named, key, types } = this.#options;
      this.#columns = new CsvColumns(row, { named, key, types, ...this.#layout });
      if (named) return;
    }
    pieces.push({ ...row, columns: this.#columns });
  }

  #problemOf(error: unknown): Problem {
    if (!(error instanceof CsvError)) throw error;
    const { recordBytes } = this.#options;
    const extra = { line: this.#line };
    const hint = "close every quoted cell, and double the quotes inside it";
    return error.code === "CSV_MAX_RECORD_SIZE"
      ? httpProblem({
          status: 413,
          slug: "record-too-large",
          title: "Record too large",
          detail: `the row starting at line ${this.#line} is longer than ${recordBytes} bytes`,
          hint: `shorten it; if a quote has joined several rows, ${hint}`,
          extra,
        })
      : httpProblem({
          status: 400,
          slug: "invalid-csv",
          title: "Invalid CSV",
          detail: `the row starting at line ${this.#line} is incomplete: ${error.code === "CSV_QUOTE_NOT_CLOSED" ? "a quote is not closed" : error.message}`,
          hint,
          extra,
        });
  }
}

const NO_ROWS = httpProblem({
  status: 422,
  slug: "no-records",
  title: "No records",
  detail: "the CSV has a header line but no rows",
});

const LINE_BREAKS_HINT =
  "curl -d @FILE strips line breaks: send the file with --data-binary @FILE, or with -X POST -T FILE";

const NO_HEADER = httpProblem({
  status: 422,
  slug: "column-names",
  title: "No column names",
  detail: "the CSV has no content at or after header_line",
});

function read(parser: Parser): string[] | null {
  return parser.read() as string[] | null;
}
