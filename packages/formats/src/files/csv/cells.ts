/**
 * The syntax of CSV (RFC 4180, RF4): where a row ends, and what its cells are. A quote opens a cell only at the start
 * of one. Any other quote is text, as in `5" pipe`.
 */
import { anyLineBreak, byteFinder, CR, type FindBreak, LF } from "../../lines.ts";
import { FileError, lineName } from "../file-error.ts";

export interface Quoting {
  /** A quote opens a cell after any of these. There are several while the separator is not known. */
  readonly separators: readonly string[];
  readonly quote: string;
  /** Spaces after a separator are not part of the next cell. */
  readonly isSpaced: boolean;
}

export interface CsvDialect extends Omit<Quoting, "separators"> {
  readonly separator: string;
}

const SPACE = 0x20;
const isMarkByte = (byte: number) => byte === 0xef || byte === 0xbb || byte === 0xbf;

/** Finds the line breaks outside quotes. It must begin at the start of a row. */
export function rowBreak({ separators, quote: quoteText, isSpaced }: Quoting): FindBreak {
  const quote = quoteText.charCodeAt(0);
  const separates = new Uint8Array(256);
  for (const separator of separators) separates[separator.charCodeAt(0)] = 1;
  const [nextBreak, nextQuote] = [anyLineBreak(), byteFinder(quote)];
  let isQuoted = false;
  /** A quote here would open a cell, or be the second of a doubled quote. */
  let mayOpen = true;
  return (chunk, from) => {
    // Most rows have no quote, and `indexOf` is ten times as fast as the loop below.
    const [end, quoteAt] = [nextBreak(chunk, from), nextQuote(chunk, from)];
    if (!isQuoted && end !== -1 && (quoteAt === -1 || quoteAt > end)) {
      mayOpen = true;
      return end;
    }
    for (let at = from, { length } = chunk; at < length; at++) {
      const byte = chunk[at]!;
      if (isQuoted && byte !== quote) continue;
      if (byte === quote) {
        mayOpen ||= isQuoted;
        if (mayOpen) isQuoted = !isQuoted;
      } else if (byte === LF || byte === CR) {
        mayOpen = true;
        return at;
      } else if (separates[byte] === 1) mayOpen = true;
      else mayOpen &&= (isSpaced && byte === SPACE) || isMarkByte(byte);
    }
    return -1;
  };
}

export const QUOTE_FIX = "close every quoted cell, and double the quotes inside it";

/** Throws if a quote is not closed. `quoted` receives the indexes of the cells that are in quotes. */
export function cellsOf(row: string, dialect: CsvDialect, line: number | null, quoted?: Set<number>): string[] {
  const { separator, quote, isSpaced } = dialect;
  // Not a literal, for the reason given at `Row` in csv-reader.ts.
  const cells = Array.of<string>();
  for (let from = 0; from <= row.length;) {
    if (isSpaced) while (row[from] === " ") from++;
    const closedAt = row[from] === quote ? closingQuote(row, quote, from) : from;
    const separatorAt = row.indexOf(separator, closedAt);
    const to = separatorAt === -1 ? row.length : separatorAt;
    if (closedAt === from) cells.push(row.slice(from, to));
    else if (closedAt !== -1 && (to === closedAt + 1 || row.slice(closedAt + 1, to).trim() === "")) {
      const text = row.slice(from + 1, closedAt);
      quoted?.add(cells.length);
      cells.push(text.includes(quote) ? text.replaceAll(quote + quote, quote) : text);
    } else if (closedAt !== -1 && !/[\r\n]/.test(row.slice(from, to))) {
      // The quotes of `"Big" deal` are text. Across lines, it is more likely that an unclosed quote has joined rows.
      cells.push(row.slice(from, to));
    } else throw new FileError("invalid-csv", line, `a quote in ${lineName(line)} is not closed`, () => QUOTE_FIX);
    from = to + 1;
  }
  return cells;
}

function closingQuote(row: string, quote: string, openedAt: number): number {
  let at = row.indexOf(quote, openedAt + 1);
  while (at !== -1 && row[at + 1] === quote) at = row.indexOf(quote, at + 2);
  return at;
}

export const isEmptyCell = (cell: string) => cell.trim() === "";

/** The number of cells without the empty ones at the end, because many programs end each row with a separator. */
export const widthOf = (cells: readonly string[]) => cells.findLastIndex((cell) => !isEmptyCell(cell)) + 1;

/** A row that `cellsOf` reads back with a comma as the separator. */
export const csvLine = (cells: readonly string[]) => cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join();
