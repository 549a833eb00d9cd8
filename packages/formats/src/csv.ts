/** Detects the separator of a CSV text from its first rows, and the types of its cells. It uses no Node API. */

/** The separators that are detected, the likeliest first. */
export const SEPARATORS: readonly string[] = [",", ";", "\t", "|"];

export interface SampleRow {
  /** Where the row starts, from 1. */
  readonly line: number;
  /** The row without the content of its quoted cells. */
  readonly text: string;
  /** Separators at which a split gives a cell with text after its closing quote, as the comma in `{"a":1,"b":2}`. */
  readonly malformedBy?: ReadonlySet<string>;
}

export type CsvAmbiguity =
  /** `header` may be a title above `row`, or the name of the only column. */
  | { readonly kind: "title"; readonly header: SampleRow; readonly row: SampleRow }
  | { readonly kind: "separator"; readonly header: SampleRow; readonly candidates: readonly string[] };

export interface DetectedDialect {
  /** The best guess, if there is an ambiguity. */
  readonly separator: string;
  /** A space follows each separator of the header row. Such spaces are not part of the cells. */
  readonly isSpaced: boolean;
  readonly ambiguity: CsvAmbiguity | null;
}

const separatorsIn = ({ text }: SampleRow) => SEPARATORS.filter((separator) => text.includes(separator));

function isSpaced(header: string, separator: string): boolean {
  const [, ...later] = header.split(separator);
  return later.length > 0 && later.every((cell) => cell.startsWith(" "));
}

/** Unless the separator is `given`, chooses the one that gives every row as many cells as the header row. */
export function detectDialect(
  [header = { line: 1, text: "" }, ...rows]: readonly SampleRow[],
  given: string | null,
): DetectedDialect {
  const dialect = (separator: string, ambiguity: CsvAmbiguity | null = null) => ({
    separator,
    isSpaced: isSpaced(header.text, separator),
    ambiguity,
  });
  if (given !== null) return dialect(given);
  const candidates = separatorsIn(header);
  const [first = ",", second] = candidates;
  const row = rows.find((one) => separatorsIn(one).length > 0);
  if (row !== undefined && !candidates.some((one) => row.text.includes(one)))
    return dialect(first, { kind: "title", header, row });
  if (second === undefined) return dialect(first);
  const even = candidates.filter((one) =>
    rows.every(({ text }) => text.split(one).length === header.text.split(one).length),
  );
  if (even.length === 1) return dialect(even[0]!);
  const wellFormed = even.filter((one) => !header.malformedBy?.has(one));
  if (wellFormed.length === 1) return dialect(wellFormed[0]!);
  // In "Name, first;City" the comma is part of a name, because a space follows it.
  const guess = first === "," && !/,(?! )/.test(header.text) ? second : first;
  return dialect(guess, { kind: "separator", header, candidates });
}

/** The separator in Excel's first line, `sep=;`. */
export function declaredSeparator(text: string): string | undefined {
  return /^"?sep=(.)"?[\r\n]/i.exec(text)?.[1];
}

const LINE_BREAK = /\r\n|\n|\r/g;

const escaped = (text: string) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`);

/**
 * Replaces each quoted cell with a letter, and a NUL for each of its line breaks. A quote opens a cell only at the
 * start of one, also after spaces, and only if another quote closes it. Any other quote is text: `5" pipe`.
 */
export function maskQuotedCells(text: string, quote = '"', separators = SEPARATORS): string {
  const mark = escaped(quote);
  const cellStart = `(?:^|[\\r\\n]|${separators.map(escaped).join("|")}) *`;
  const quoted = new RegExp(`${mark}(?<=${cellStart}${mark})[^${mark}]*(?:${mark}${mark}[^${mark}]*)*${mark}`, "g");
  return text.replaceAll(quoted, (cell) => `q${"\0".repeat(cell.match(LINE_BREAK)?.length ?? 0)}`);
}

/** The first ten non-empty rows of a text. */
export function sampleRows(text: string, firstLine: number): SampleRow[] {
  const rows: SampleRow[] = [];
  let line = firstLine;
  for (const row of maskQuotedCells(text).split(LINE_BREAK)) {
    if (/[^\s,;|]/.test(row) && rows.push({ line, text: row }) === 10) break;
    line += row.split("\0").length;
  }
  return rows;
}

export interface CsvSamplerOptions {
  /** Null to use Excel's first line, `sep=;`, or else to detect it. */
  readonly separator: string | null;
  /** Earlier lines are skipped. */
  readonly headerLine: number;
}

/** A streamed text is sampled up to its second row, or up to this many while no row has a separator. */
export const STREAMED_ROWS_MAX = 11;

const emptyRow = (line: number) => ({ line, text: "", hasContent: false, malformedBy: new Set<string>() });

/** Collects the first non-empty rows of a stream. It cannot look ahead, so a quote after a space is literal text. */
export class CsvSampler {
  readonly #options: CsvSamplerOptions;
  readonly #rows: SampleRow[] = [];
  #separator: string | null;
  #start = { index: 0, line: 1 };
  #row = emptyRow(1);
  /** Enough of the first line to recognize `"sep=;"`. */
  #prefix = "";
  #index = 0;
  #line = 1;
  #afterCr = false;
  #isQuoted = false;
  /** A quote here would open a cell, or be the second of a doubled quote. */
  #mayOpen = true;
  /** The separator before the current cell; empty in a row's first cell. */
  #cellOpener = "";
  #afterClosingQuote = false;

  constructor(options: CsvSamplerOptions) {
    this.#options = options;
    this.#separator = options.separator;
  }

  /** Returns true when the sample is complete. */
  push(text: string): boolean {
    for (let at = 0; at < text.length; at++) if (this.#take(text[at]!)) return true;
    return false;
  }

  /** `index` and `line` are where the table starts in the text. */
  end(): DetectedDialect & { readonly index: number; readonly line: number } {
    if (this.#isSkipping()) this.#start.index = this.#index;
    else if (this.#row.hasContent) this.#rows.push(this.#row);
    return { ...detectDialect(this.#rows, this.#separator), ...this.#start };
  }

  #take(char: string): boolean {
    const isCrLf = char === "\n" && this.#afterCr;
    this.#afterCr = char === "\r";
    if (isCrLf && this.#start.index === this.#index) this.#start.index++;
    this.#index++;
    if (isCrLf) return false;
    if (char === "\n" || char === "\r") {
      this.#line++;
      if (!this.#isQuoted || this.#isSkipping()) return this.#endRow();
    }
    if (this.#prefix.length < 8) this.#prefix += char;
    if (!this.#isQuoted) this.#row.text += char;
    if (this.#afterClosingQuote && char !== '"' && char !== " " && !SEPARATORS.includes(char))
      this.#row.malformedBy.add(this.#cellOpener);
    this.#afterClosingQuote = char === '"' && this.#isQuoted;
    if (char === '"' && (this.#isQuoted || this.#mayOpen)) {
      this.#isQuoted = !this.#isQuoted;
      this.#mayOpen = true;
    } else if (!this.#isQuoted && SEPARATORS.includes(char)) {
      this.#mayOpen = (this.#separator ?? char) === char;
      this.#cellOpener = char;
    } else {
      // Quotes are doubled only in a quoted cell. In `a""`, both are text.
      this.#mayOpen = false;
      this.#row.hasContent ||= char !== " " && char !== '"';
    }
    return false;
  }

  #endRow(): boolean {
    const declared = this.#row.line === 1 ? declaredSeparator(`${this.#prefix}\n`) : undefined;
    this.#separator ??= declared ?? null;
    const isSkipped = declared !== undefined || this.#isSkipping();
    const row = this.#row;
    this.#row = emptyRow(this.#line);
    this.#isQuoted = false;
    this.#afterClosingQuote = false;
    this.#cellOpener = "";
    this.#mayOpen = true;
    if (isSkipped) this.#start = { index: this.#index, line: this.#line };
    if (isSkipped || !row.hasContent) return false;
    const count = this.#rows.push(row);
    if (this.#separator !== null || count === STREAMED_ROWS_MAX) return true;
    return count >= 2 && this.#rows.some((one) => separatorsIn(one).length > 0);
  }

  #isSkipping(): boolean {
    return this.#row.line < this.#options.headerLine;
  }
}

const NUMBER_CELL = /^([+-]?)(?=\.?\d)(0|[1-9]\d*)?(\.\d+)?([eE][+-]?\d{1,3})?$/;

/**
 * The JSON of a cell with its type inferred. A number keeps its digits. What is more likely a code than an amount stays
 * text: 007, the phone number +4930123, the hash 12e345, and an integer beyond 64 bits.
 */
export function inferredCellJson(cell: string): string {
  if (cell === "") return "null";
  const text = cell.trim();
  if (/^(?:true|false)$/i.test(text)) return text.toLowerCase();
  const parts = NUMBER_CELL.exec(text);
  if (parts === null || !Number.isFinite(Number(text))) return JSON.stringify(cell);
  const [, sign, whole = "0", fraction = "", exponent = ""] = parts;
  const json = `${sign === "-" ? "-" : ""}${whole}${fraction}${exponent}`;
  if (fraction !== "" || /[+-]/.test(exponent)) return json;
  const isCode =
    sign === "+" || exponent !== "" || (whole.length > 18 && BigInt.asIntN(64, BigInt(json)) !== BigInt(json));
  return isCode ? JSON.stringify(cell) : json;
}

const MIXED_COLUMNS_SHOWN_MAX = 3;
const SHOWN_CHARS_MAX = 40;

/** Types are inferred per cell, because rows are written as they arrive. This finds the columns that get several. */
export class MixedColumns {
  /** The JSON of each column's first value, and of its first value of another type. */
  readonly #first: string[] = [];
  readonly #other = new Map<number, string>();

  /** By column, its first number such as 1.249, or null once another one has shown that the point is decimal. */
  readonly #grouped = new Map<number, string | null>();
  readonly #mayGroupDigits: boolean;

  /** Spreadsheets separate cells with a semicolon where the comma is decimal, and there the point groups digits. */
  constructor(separator = ",") {
    this.#mayGroupDigits = separator === ";";
  }

  /** Returns the cell's JSON. */
  infer(cell: string, column: number): string {
    const json = inferredCellJson(cell);
    if (json === "null") return json;
    if (this.#mayGroupDigits && json[0] !== '"' && json.includes(".")) {
      if (!/^-?[1-9]\d{0,2}\.\d{3}$/.test(json)) this.#grouped.set(column, null);
      else if (!this.#grouped.has(column)) this.#grouped.set(column, json);
    }
    const first = (this.#first[column] ??= shortened(json));
    if (typeOfCell(first) !== typeOfCell(json) && !this.#other.has(column)) this.#other.set(column, shortened(json));
    return json;
  }

  /** Null unless a column has points only where they may separate thousands. */
  describeThousands(names: readonly string[] | null): string | null {
    const columns = [...this.#grouped].flatMap(([at, json]) => {
      const name = shortened(JSON.stringify(names?.[at] ?? at + 1));
      return json === null ? [] : `${json} in column ${name} may mean ${json.replace(".", "")}`;
    });
    const more = columns.splice(MIXED_COLUMNS_SHOWN_MAX).length;
    return columns.length === 0 ? null : columns.join(", ") + (more > 0 ? `, and ${more} more` : "");
  }

  /** Null if no column is mixed. Columns without names are numbered. */
  describe(names: readonly string[] | null): string | null {
    const columns = [...this.#other].slice(0, MIXED_COLUMNS_SHOWN_MAX).map(([at, other]) => {
      const name = shortened(JSON.stringify(names?.[at] ?? at + 1));
      return `column ${name} has both ${this.#first[at]} and ${other}`;
    });
    if (this.#other.size > columns.length) columns.push(`and ${this.#other.size - columns.length} more`);
    return columns.length === 0 ? null : `mixed types: ${columns.join(", ")}`;
  }
}

const shortened = (json: string) => (json.length > SHOWN_CHARS_MAX ? `${json.slice(0, SHOWN_CHARS_MAX)}...` : json);
const typeOfCell = (json: string) =>
  json[0] === '"' ? "string" : json === "true" || json === "false" ? "boolean" : "number";
