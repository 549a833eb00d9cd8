/**
 * Detects a CSV's header line and separator. Reads up to the second non-empty row, or further while rows have one cell,
 * and decides only if those rows are unambiguous. Excel's first line `sep=;` sets the separator and is not data.
 */
import { httpProblem } from "@vitrine/api";
import { refuse } from "@vitrine/operations";

/** By the words of the query. */
export const SEPARATORS: Readonly<Record<string, string>> = { comma: ",", semicolon: ";", tab: "\t", pipe: "|" };
const CANDIDATES = Object.values(SEPARATORS);
const CANDIDATE_CODES = CANDIDATES.map((character) => character.charCodeAt(0));

const LF = 0x0a;
const CR = 0x0d;
const QUOTE = 0x22;
const SPACE = 0x20;
const SEP_LINE_BYTES = 8;
/** Rows of one cell that are looked at: a table may follow below them. */
const SINGLE_ROWS_MAX = 10;

export interface CsvHeadOptions {
  /** null: found out. */
  readonly separator: string | null;
  /** Line of the column names, from 1, as an editor counts; null: the first that holds anything. */
  readonly headerLine: number | null;
  /** What may be held back: a head that is longer is read as it stands. */
  readonly bytesMax: number;
}

export interface CsvBeginning {
  readonly separator: string;
  /** Whether blanks follow every separator of the first row, as people type: they are no part of the cells then. */
  readonly spaced: boolean;
  /** Line at which `rest` begins. */
  readonly line: number;
  /** The text from there on, as far as it is known. */
  readonly rest: Buffer;
}

interface Row {
  readonly line: number;
  /** How often each candidate stands outside of quotes. */
  readonly counts: readonly number[];
}

export class CsvHead {
  readonly #options: CsvHeadOptions;
  #separator: string | null;
  readonly #held: Uint8Array[] = [];
  #heldBytes = 0;
  /** Where the text begins that is not skipped, and its line. */
  #start = 0;
  #startLine = 1;
  readonly #rows: Row[] = [];
  #line = 1;
  #rowLine = 1;
  #rowBytes: number[] = [];
  #counts = CANDIDATES.map(() => 0);
  #filled = false;
  #quoted = false;
  /** Before a quote that opens a cell, or the second of a doubled one. */
  #mayOpen = true;
  #afterCr = false;

  constructor(options: CsvHeadOptions) {
    this.#options = options;
    this.#separator = options.separator;
  }

  /** null: more is needed. Throws where the rows have several readings. */
  push(chunk: Uint8Array): CsvBeginning | null {
    const before = this.#heldBytes;
    this.#held.push(chunk);
    this.#heldBytes += chunk.length;
    for (let i = 0; i < chunk.length; i++) if (this.#take(chunk[i]!, before + i + 1)) return this.end();
    return this.#heldBytes > this.#options.bytesMax ? this.end() : null;
  }

  /** Decides with what there is. */
  end(): CsvBeginning {
    const skipped = this.#skips(this.#rowLine);
    if (this.#filled && !skipped) this.#rows.push({ line: this.#rowLine, counts: this.#counts });
    const separator = this.#separator ?? separatorOf(this.#rows);
    const rest = Buffer.concat(this.#held).subarray(skipped ? this.#heldBytes : this.#start);
    const firstRow = /[^\r\n]+/.exec(rest.toString("latin1"))?.[0] ?? "";
    const [, ...later] = firstRow.split(separator);
    const spaced = later.length > 0 && later.every((cell) => cell.startsWith(" "));
    return { separator, spaced, line: this.#startLine, rest };
  }

  /** true: enough is known. `after`: index after the byte. */
  #take(byte: number, after: number): boolean {
    if (byte === LF && this.#afterCr) {
      this.#afterCr = false;
      // The line ended with the CR; what is skipped ends with its LF.
      if (this.#start === after - 1) this.#start = after;
      return false;
    }
    this.#afterCr = byte === CR;
    const ends = byte === LF || byte === CR;
    if (ends) this.#line += 1;
    if (ends && (!this.#quoted || this.#skips(this.#rowLine))) return this.#endRow(after);
    if (this.#rowBytes.length < SEP_LINE_BYTES) this.#rowBytes.push(byte);
    if (byte === QUOTE) {
      if (this.#quoted || this.#mayOpen) this.#quoted = !this.#quoted;
      this.#mayOpen = true;
      return false;
    }
    const candidate = this.#quoted ? -1 : CANDIDATE_CODES.indexOf(byte);
    if (candidate !== -1) this.#counts[candidate]! += 1;
    else if (byte !== SPACE) this.#filled = true;
    this.#mayOpen = candidate !== -1;
    return false;
  }

  #endRow(after: number): boolean {
    const named = this.#rowLine === 1 ? /^"?sep=(.)"?$/i.exec(String.fromCharCode(...this.#rowBytes))?.[1] : undefined;
    const row = { line: this.#rowLine, counts: this.#counts };
    if (named !== undefined) this.#separator ??= named;
    if (named !== undefined || this.#skips(row.line)) {
      this.#start = after;
      this.#startLine = this.#line;
    } else if (this.#filled) this.#rows.push(row);
    this.#rowLine = this.#line;
    this.#rowBytes = [];
    this.#counts = CANDIDATES.map(() => 0);
    this.#filled = false;
    this.#quoted = false;
    this.#mayOpen = true;
    const [first, ...others] = this.#rows;
    if (first === undefined) return false;
    if (this.#separator !== null) return true;
    return isSingle(first)
      ? others.some((other) => !isSingle(other)) || others.length === SINGLE_ROWS_MAX
      : others.length > 0;
  }

  #skips(line: number): boolean {
    return line < (this.#options.headerLine ?? 1);
  }
}

function isSingle(row: Row): boolean {
  return row.counts.every((count) => count === 0);
}

function separatorOf([first, ...others]: readonly Row[]): string {
  if (first === undefined) return CANDIDATES[0]!;
  // One cell above several: a title, or text with commas in a table of one column.
  const wider = others.find((other) => !isSingle(other));
  if (isSingle(first)) return wider === undefined ? CANDIDATES[0]! : refuse(titleAbove(first, wider));
  const possible = CANDIDATES.map((_, i) => i).filter((i) => first.counts[i]! > 0);
  const fitting = possible.filter((i) => others.every((other) => other.counts[i] === first.counts[i]));
  const [separator, ...more] = possible.length === 1 ? possible : fitting;
  if (separator === undefined || more.length > 0)
    refuse(
      unclear(
        `line ${first.line} can be split at ${possible.map((i) => JSON.stringify(CANDIDATES[i])).join(" or at ")}`,
        `specify separator=${possible.map((i) => Object.keys(SEPARATORS)[i]).join(" or separator=")}`,
      ),
    );
  if (wider !== undefined && wider.counts[separator] === 0) refuse(titleAbove(first, wider));
  return CANDIDATES[separator]!;
}

function titleAbove(first: Row, second: Row) {
  const absent = Object.keys(SEPARATORS).find((_, i) => second.counts[i] === 0) ?? "tab";
  return unclear(
    `lines ${first.line} and ${second.line} have different numbers of cells: line ${first.line} may be a ` +
      "title, or the table may have one column",
    `specify the header line, for example header_line=${second.line}; for a single column, specify a separator ` +
      `that does not occur in it: separator=${absent}`,
  );
}

function unclear(detail: string, hint: string) {
  return httpProblem({ status: 422, slug: "unclear-csv", title: "Ambiguous CSV", detail, hint });
}
