/** Detects the separator and the header row of a CSV file (IO17). */
import { detectDialect, maskQuotedCells } from "@vitrine/formats/csv";
import { filledRows, headerBelowTitles } from "@vitrine/formats/csv-titles";
import { parse } from "csv-parse/sync";
import { withoutMark } from "./file-text.ts";

/** Rows at the start of a file among which the header row is searched. */
export const HEADER_ROWS_MAX = 200;

export interface CsvDialect {
  readonly separator: string;
  readonly quote: string;
  /** A space follows each separator and is not part of the next cell. */
  readonly isSpaced: boolean;
}

export interface CsvSettings {
  /** Null: detect it. */
  readonly separator: string | null;
  readonly quote: string;
}

/** Uses only the header row, so that a file is read the same way after it has grown or the task has restarted. */
export function dialectOf(header: string | null, { separator: given, quote }: CsvSettings): CsvDialect {
  const text = maskQuotedCells(withoutMark(header ?? ""), quote, given === null ? undefined : [given]);
  const { separator, isSpaced } = detectDialect([{ line: 1, text }], given);
  return { separator, quote, isSpaced };
}

/** The index of the header row, or null while no row follows it. `skipsTitles`: title rows may precede it. */
export function headerIndex(allRows: readonly string[], settings: CsvSettings, skipsTitles: boolean): number | null {
  const rows = allRows.map(withoutMark);
  const filled = filledRows(rows);
  if (filled.length < 2) return null;
  const splitterFor = (header: string) => {
    const dialect = dialectOf(header, settings);
    return { ...dialect, split: (row: string) => splitRow(row, dialect) };
  };
  return (skipsTitles ? headerBelowTitles(rows, splitterFor) : null) ?? filled[0]!;
}

function splitRow(row: string, dialect: CsvDialect): readonly string[] {
  return parseRows([row], dialect)?.[0]?.map((cell) => cell ?? "") ?? [row];
}

/** Decides whether an empty cell is null. */
export type IsNull = (isQuoted: boolean) => boolean;

/** Null if the rows are malformed. */
export function parseRows(rows: readonly string[], dialect: CsvDialect, isNull?: IsNull): (string | null)[][] | null {
  try {
    const parsed = parse(`${rows.join("\n")}\n`, {
      delimiter: dialect.separator,
      quote: dialect.quote,
      escape: dialect.quote,
      ltrim: dialect.isSpaced,
      record_delimiter: "\n",
      relax_quotes: true,
      relax_column_count: true,
      ...(isNull && { cast: (cell, { quoting }) => (cell === "" && isNull(quoting) ? null : cell) }),
    }) as (string | null)[][];
    return parsed.length === rows.length ? parsed : null;
  } catch {
    return null;
  }
}
