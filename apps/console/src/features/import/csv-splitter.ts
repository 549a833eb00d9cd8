/** Splits CSV text into rows with `csv-parse` (IM4). Imported lazily, because the parser is large. */
import { type CsvAmbiguity, declaredSeparator, detectDialect, sampleRows } from "@vitrine/formats/csv";
import { CsvError, Parser } from "csv-parse/browser/esm";
import { RECORD_BYTES_MAX } from "./file-text.ts";
import { LINE_BREAK, type Splitter, tooLarge } from "./splitters.ts";

export interface CsvRow {
  /** Where the row starts, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
  readonly separator: string;
}

export interface CsvOptions {
  /** Empty: detected. */
  readonly delimiter: string;
  /** Earlier lines are skipped. */
  readonly headerLine: number;
}

/** The first chunk must contain the header line. Blank rows are dropped, so the first row is the header. */
export class CsvSplitter implements Splitter<CsvRow> {
  readonly #options: CsvOptions;
  #parser: Parser | null = null;
  #rows: CsvRow[] = [];
  #line = 1;

  constructor(options: CsvOptions) {
    this.#options = options;
  }

  push(text: string): Promise<CsvRow[]> {
    const rest = this.#parser === null ? this.#start(text) : text;
    return this.#run((parser, done) => parser.write(rest, done));
  }

  end(): Promise<CsvRow[]> | CsvRow[] {
    if (this.#parser === null) return [];
    return this.#run((parser, done) => parser.on("end", done).resume().end());
  }

  /** Creates the parser, and returns the text from the header line on. */
  #start(text: string): string {
    const { delimiter, headerLine } = this.#options;
    const declared = declaredSeparator(text);
    this.#line = Math.max(headerLine, declared === undefined ? 1 : 2);
    const rest = text.replace(new RegExp(`^(?:[^\\r\\n]*(?:\\r\\n|\\n|\\r(?!\\n)|$)){${this.#line - 1}}`), "");
    const rows = sampleRows(rest, this.#line);
    const { separator, isSpaced, ambiguity } = detectDialect(rows, delimiter || (declared ?? null));
    if (ambiguity !== null) throw new Error(ambiguityMessage(ambiguity));
    this.#parser = new Parser({
      delimiter: separator,
      ltrim: isSpaced,
      record_delimiter: ["\r\n", "\n", "\r"],
      max_record_size: RECORD_BYTES_MAX,
      // A quote inside an unquoted cell is text: 5" pipe.
      relax_quotes: true,
      relax_column_count: true,
      on_record: (cells) => {
        if (cells.some((cell) => cell.trim() !== "")) this.#rows.push({ line: this.#line, cells, separator });
        this.#line += 1 + (cells.join().match(LINE_BREAK)?.length ?? 0);
        return null;
      },
    });
    return rest;
  }

  async #run(step: (parser: Parser, done: (error?: Error | null) => void) => void): Promise<CsvRow[]> {
    const parser = this.#parser!;
    const error = await new Promise<Error | null | undefined>((resolve) => {
      parser.removeAllListeners("error").on("error", resolve);
      step(parser, resolve);
    });
    if (error === null || error === undefined) return this.#rows.splice(0);
    const code = error instanceof CsvError ? error.code : null;
    if (code === "CSV_MAX_RECORD_SIZE") throw tooLarge(this.#line, "Check for an unclosed quote.");
    const reason = code === "CSV_QUOTE_NOT_CLOSED" ? "a quote is not closed" : error.message;
    throw new Error(`Invalid CSV in the row that starts on line ${this.#line}: ${reason}.`);
  }
}

function ambiguityMessage(ambiguity: CsvAmbiguity): string {
  const { line } = ambiguity.header;
  if (ambiguity.kind === "title")
    return (
      `Line ${line} does not have the columns of line ${ambiguity.row.line}. ` +
      "If it is a title, set the header line; otherwise select the delimiter."
    );
  const names = ambiguity.candidates.map((one) => JSON.stringify(one)).join(" or ");
  return `The delimiter of line ${line} could be ${names}. Select the delimiter.`;
}
