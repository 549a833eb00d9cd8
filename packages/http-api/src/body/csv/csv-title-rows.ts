/** Finds the header line of an upload that starts with title rows, by the rule of the file source. */
import { declaredSeparator, detectDialect, maskQuotedCells, SEPARATORS, STREAMED_ROWS_MAX } from "@vitrine/formats/csv";
import { DECIDING_ROWS_MAX, filledRows, headerBelowTitles, type RowSplitter } from "@vitrine/formats/csv-titles";
import { CsvError, parse } from "csv-parse/sync";

const LINE_BREAK = /\r\n|\n|\r/;

/**
 * The header's line number, or null if the text has no title rows. It is undefined if more text is needed. A table
 * without titles is recognized by its second row, so a streamed upload does not wait for more.
 */
export function lineBelowTitles(text: string, given: string | null, isComplete: boolean): number | null | undefined {
  const separator = given ?? declaredSeparator(text) ?? null;
  const { rows, lines } = rowsOf(text, separator);
  if (!isComplete) rows.pop();
  const filled = filledRows(rows);
  if (filled.length < 2) return isComplete ? null : undefined;
  const splitterFor = (header: string) => splitterOf(header, separator);
  if (!mayBeTitle(rows[filled[0]!]!, rows[filled[1]!]!, separator)) return null;
  // A single column is recognized as the separator's detection does it: by eleven rows without one.
  if (!isComplete && filled.length < DECIDING_ROWS_MAX && !isSingleColumn(filled.map((at) => rows[at]!)))
    return undefined;
  const at = headerBelowTitles(rows, splitterFor);
  return at === null ? null : lines[at]!;
}

const isSingleColumn = (rows: readonly string[]) =>
  rows.length >= STREAMED_ROWS_MAX && !SEPARATORS.some((one) => rows.some((row) => row.includes(one)));

/** A row has several lines if a quoted cell does. The last row is the one in which a quote is still open, if any. */
function rowsOf(text: string, separator: string | null): { rows: string[]; lines: number[] } {
  const written = text.split(LINE_BREAK);
  const lines: number[] = [];
  let line = 1;
  const rows = masked(text, separator)
    .replace(/(^|[\r\n,;\t|] *)".*/s, "$1")
    .split(LINE_BREAK)
    .map((row) => {
      const start = line;
      lines.push(start);
      line += row.split("\0").length;
      return written.slice(start - 1, line - 1).join("\n");
    });
  return { rows, lines };
}

const masked = (text: string, separator: string | null) =>
  maskQuotedCells(text, '"', separator === null ? undefined : [separator]);

/** Only if the first row could not be the header of the second, so no upload that was accepted changes its meaning. */
function mayBeTitle(first: string, second: string, given: string | null): boolean {
  const { separator, isSpaced, ambiguity } = detectDialect(
    [first, second].map((row, at) => ({ line: at + 1, text: masked(row, given) })),
    given,
  );
  const [names, cells] = [first, second].map((row) => split(row, separator, isSpaced)) as [string[], string[]];
  const width = (row: readonly string[]) => row.findLastIndex((cell) => cell.trim() !== "") + 1;
  // Without any separator, both rows may be titles.
  const isNarrow = width(names) === 1 && (names.length > 1 || (given === null && cells.length === 1));
  return ambiguity?.kind === "title" || isNarrow || width(names) < width(cells);
}

function splitterOf(header: string, given: string | null): RowSplitter {
  const { separator, isSpaced } = detectDialect([{ line: 1, text: masked(header, given) }], given);
  return { separator, isSpaced, split: (row) => split(row, separator, isSpaced) };
}

function split(row: string, delimiter: string, ltrim: boolean): string[] {
  try {
    return parse(row, { delimiter, ltrim, relax_quotes: true, relax_column_count: true })[0] ?? [];
  } catch (error) {
    if (error instanceof CsvError) return [row];
    throw error;
  }
}
