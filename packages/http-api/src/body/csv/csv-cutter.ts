/**
 * Splits a streamed CSV (RFC 4180) into rows with their columns. `csv-parse` parses the cells; this module handles what
 * surrounds them, such as titles and the header line.
 */
import { httpProblem } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import { CsvError, Parser } from "csv-parse";
import { ProblemError, refuse } from "@vitrine/operations";
import type { RecordCutter } from "../record-cutter.ts";
import { Utf8Converter } from "../text-encoding.ts";
import { CsvColumns } from "./csv-columns.ts";
import type { CsvRow, CsvTypes } from "./csv-columns.ts";
import { CsvHead } from "./csv-head.ts";
import type { CsvBeginning } from "./csv-head.ts";

const LF = 0x0a;
const CR = 0x0d;

export interface CsvOptions {
  /** Of the content type. */
  readonly charset: string | null;
  readonly recordBytes: number;
  /** null: found out from the first rows. */
  readonly separator: string | null;
  /** Line of the column names; null: the first that holds anything. */
  readonly headerLine: number | null;
  /** false: there are no names (`header=absent`). */
  readonly named: boolean;
  /** Column that makes the key; where there are no names its number, from 1. */
  readonly key: string | null;
  readonly types: CsvTypes;
}

export interface CsvPiece extends CsvRow {
  readonly columns: CsvColumns;
}

export class CsvCutter implements RecordCutter<CsvPiece> {
  /** A row that is too long ends the cutting with a problem that names its line. */
  readonly overflow = false;
  /** Whether the text has a line break, as far as it was read; null: none of it was. */
  #isBroken: boolean | null = null;
  readonly #options: CsvOptions;
  readonly #converter: Utf8Converter;
  readonly #head: CsvHead;
  #parser: Parser | null = null;
  #columns: CsvColumns | null = null;
  /** Where the next row begins. */
  #line = 1;
  /** Ended the parser; told when the rows before it have been handed out. */
  #fault: Problem | null = null;

  constructor(options: CsvOptions) {
    const { charset, separator, headerLine, recordBytes } = options;
    this.#options = options;
    this.#converter = new Utf8Converter(charset);
    this.#head = new CsvHead({ separator, headerLine, bytesMax: recordBytes });
  }

  /** All of a table without line breaks is column names: nothing is written of it. */
  get remark(): string | null {
    return this.#columns !== null && this.#options.named && this.#isBroken === false
      ? `the CSV has a header line but no rows; ${LINE_BREAKS_HINT}`
      : null;
  }

  push(chunk: Uint8Array): Promise<readonly CsvPiece[]> {
    return this.#hinted(() => this.#push(chunk));
  }

  end(): Promise<readonly CsvPiece[]> {
    return this.#hinted(() => this.#end());
  }

  /** Whatever is wrong with a table of one line is most likely wrong with its line breaks. */
  async #hinted(work: () => Promise<readonly CsvPiece[]>): Promise<readonly CsvPiece[]> {
    try {
      return await work();
    } catch (error) {
      if (this.#isBroken !== false || !(error instanceof ProblemError)) throw error;
      const { problem } = error;
      const others = problem.hint === undefined ? "" : `; otherwise ${problem.hint}`;
      return refuse({ ...problem, hint: `the text has no line break; ${LINE_BREAKS_HINT}${others}` });
    }
  }

  async #push(chunk: Uint8Array): Promise<readonly CsvPiece[]> {
    const text = this.#converter.push(chunk);
    this.#isBroken ||= text.includes(LF) || text.includes(CR);
    if (this.#parser !== null) return this.#parse(this.#parser, text);
    const beginning = this.#head.push(text);
    return beginning === null ? [] : this.#parse(this.#begin(beginning), beginning.rest);
  }

  async #end(): Promise<readonly CsvPiece[]> {
    const pieces = [...(await this.#push(this.#converter.end()))];
    if (this.#parser === null) {
      const beginning = this.#head.end();
      pieces.push(...(await this.#parse(this.#begin(beginning), beginning.rest)));
    }
    if (this.#fault === null && this.#parser !== null) {
      this.#parser.end();
      try {
        for await (const cells of this.#parser) this.#add(cells as string[], pieces);
      } catch (error) {
        this.#fault = this.#faultOf(error);
      }
    }
    if (this.#fault !== null) refuse(this.#fault);
    if (this.#columns === null && this.#options.headerLine !== null) refuse(NO_HEADER);
    return pieces;
  }

  #begin({ separator, spaced, line }: CsvBeginning): Parser {
    this.#line = line;
    this.#parser = new Parser({
      delimiter: separator,
      ltrim: spaced,
      encoding: "latin1",
      record_delimiter: ["\r\n", "\n", "\r"],
      max_record_size: this.#options.recordBytes,
      // A quote inside a cell that does not begin with one is text: 5" pipe.
      relax_quotes: true,
      // Told here, for each row by itself.
      relax_column_count: true,
    });
    // A fault is told where it is written to or read from; without a listener it would end the process.
    this.#parser.on("error", () => {});
    return this.#parser;
  }

  async #parse(parser: Parser, text: Uint8Array): Promise<readonly CsvPiece[]> {
    if (this.#fault !== null) refuse(this.#fault);
    const pieces: CsvPiece[] = [];
    const { promise: written, resolve } = Promise.withResolvers<Error | null | undefined>();
    parser.write(text, resolve);
    // The parser works while it is written to: its rows are there before a fault ends it.
    for (let cells = read(parser); cells !== null; cells = read(parser)) this.#add(cells, pieces);
    const error = await written;
    if (error != null) this.#fault = this.#faultOf(error);
    return pieces;
  }

  /** Rows without any text are nothing: spreadsheets write them as separators alone. */
  #add(cells: readonly string[], pieces: CsvPiece[]): void {
    const line = this.#line;
    this.#line += 1;
    for (const cell of cells) if (/[\r\n]/.test(cell)) this.#line += cell.match(/\r\n|\r|\n/g)!.length;
    if (cells.every((cell) => cell.trim() === "")) return;
    const row = { cells, line };
    if (this.#columns === null) {
      const { named, key, types } = this.#options;
      this.#columns = new CsvColumns(row, { named, key, types });
      if (named) return;
    }
    pieces.push({ ...row, columns: this.#columns });
  }

  #faultOf(error: unknown): Problem {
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
          hint,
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
