/** Splits CSV text into rows with `csv-parse` (IM4). Imported lazily, because the parser is large. */
import { CsvError, Parser } from "csv-parse/browser/esm";
import { RECORD_BYTES_MAX } from "./file-text.ts";
import { LINE_BREAK, LineSplitter, type Splitter, tooLarge } from "./splitters.ts";

export interface CsvRow {
  /** Where the row starts, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
}

export interface CsvOptions {
  /** Empty: detected. */
  readonly delimiter: string;
  /** Earlier lines are skipped. */
  readonly headerLine: number;
}

const DELIMITERS = [",", ";", "\t", "|"];
const SAMPLED_ROWS = 10;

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
    const declared = /^"?sep=(.)"?[\r\n]/i.exec(text)?.[1];
    this.#line = Math.max(this.#options.headerLine, declared === undefined ? 1 : 2);
    const rest = text.replace(new RegExp(`^(?:[^\\r\\n]*(?:\\r\\n|\\n|\\r(?!\\n)|$)){${this.#line - 1}}`), "");
    const sample = sampleRows(rest, this.#line);
    const delimiter = this.#options.delimiter || (declared ?? detectDelimiter(sample));
    const [, ...laterNames] = (sample[0]?.text ?? "").split(delimiter);
    this.#parser = new Parser({
      delimiter,
      // Typed files have a space after every delimiter.
      ltrim: laterNames.length > 0 && laterNames.every((name) => name.startsWith(" ")),
      record_delimiter: ["\r\n", "\n", "\r"],
      max_record_size: RECORD_BYTES_MAX,
      // A quote inside an unquoted cell is text: 5" pipe.
      relax_quotes: true,
      relax_column_count: true,
      on_record: (cells) => {
        if (cells.some((cell) => cell.trim() !== "")) this.#rows.push({ line: this.#line, cells });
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

/** The first rows that have any text, with each quoted cell reduced to a letter and its line breaks. */
function sampleRows(text: string, firstLine: number): { line: number; text: string }[] {
  const lines = new LineSplitter();
  const quoted = /(?<=^|[,;\t|\r\n] *)"[^"]*(?:""[^"]*)*"/g;
  const reduced = text.replaceAll(quoted, (cell) => `q${"\0".repeat(cell.match(LINE_BREAK)?.length ?? 0)}`);
  let hiddenBreaks = 0;
  return [...lines.push(reduced), ...lines.end()]
    .map((row) => {
      const line = firstLine - 1 + row.line + hiddenBreaks;
      hiddenBreaks += row.text.split("\0").length - 1;
      return { line, text: row.text };
    })
    .filter((row) => /[^\s,;|]/.test(row.text))
    .slice(0, SAMPLED_ROWS);
}

function detectDelimiter([header, ...rows]: readonly { line: number; text: string }[]): string {
  if (header === undefined) return ",";
  const count = (text: string, delimiter: string) => text.split(delimiter).length;
  const possible = DELIMITERS.filter((one) => header.text.includes(one));
  const wider = rows.find(({ text }) => DELIMITERS.some((one) => text.includes(one)));
  if (wider !== undefined && !possible.some((one) => wider.text.includes(one)))
    throw new Error(
      `Line ${header.line} does not have the columns of line ${wider.line}. ` +
        "If it is a title, set the header line; otherwise select the delimiter.",
    );
  if (possible.length <= 1) return possible[0] ?? ",";
  const even = possible.filter((one) => rows.every(({ text }) => count(text, one) === count(header.text, one)));
  if (even.length === 1) return even[0]!;
  const names = possible.map((one) => JSON.stringify(one)).join(" or ");
  throw new Error(`The delimiter of line ${header.line} could be ${names}. Select the delimiter.`);
}
