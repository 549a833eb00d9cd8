/** Detects the separator and the header row of a CSV file (IO17). */
import { detectDialect, maskQuotedCells } from "@vitrine/formats/csv";
import { parse } from "csv-parse/sync";
import { withoutMark } from "./file-text.ts";

/** Rows at the start of a file among which the header row is searched. */
export const HEADER_ROWS_MAX = 200;
const TITLE_ROWS_MAX = 10;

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

/** An empty row, or Excel's `sep=;` line. */
function isBlank(row: string): boolean {
  return /^(?:"?sep=."?[,;\t]*|[\s",;|]*)$/i.test(row);
}

/** The index of the header row, or null while no row follows it. `skipsTitles`: title rows may precede it. */
export function headerIndex(allRows: readonly string[], settings: CsvSettings, skipsTitles: boolean): number | null {
  const rows = allRows.map(withoutMark);
  const filled = rows.flatMap((row, i) => (isBlank(row) ? [] : [i]));
  if (filled.length < 2) return null;
  if (!skipsTitles) return filled[0]!;
  for (let count = 1; count <= TITLE_ROWS_MAX && count + 1 < filled.length; count++) {
    const at = filled[count]!;
    const titles = filled.slice(0, count).map((i) => rows[i]!);
    const below = filled.slice(count + 1, count + 6).map((i) => rows[i]!);
    if (isHeaderBelowTitles(rows[at]!, { titles, below, hasGap: at - filled[0]! > count }, settings)) return at;
  }
  return filled[0]!;
}

interface NearbyRows {
  readonly titles: readonly string[];
  readonly below: readonly string[];
  /** An empty row separates the first title from the candidate. */
  readonly hasGap: boolean;
}

/** A file with a single column looks similar, so a narrow first row alone is not enough. */
function isHeaderBelowTitles(row: string, { titles, below, hasGap }: NearbyRows, settings: CsvSettings): boolean {
  const dialect = dialectOf(row, settings);
  const cellsOf = (text: string) => splitRow(text, dialect).map((cell) => cell.trim());
  const textsOf = (text: string) => cellsOf(text).filter((cell) => cell !== "");
  const isNumeric = (cell: string) => /^[-+]?\d[\d\s.,:/TZ+-]*$/.test(cell);
  const names = textsOf(row);
  if (names.length < 2 || isNumeric(names[0]!) || names[0]!.endsWith(":") || row.startsWith("#")) return false;
  if (new Set(names).size < names.length || below.some((text) => cellsOf(text).length < 2)) return false;
  const isTitle = (text: string) => {
    const texts = textsOf(text);
    if (texts.length === 1) return true;
    const isProse = dialect.separator === "," && !dialect.isSpaced && !/,(?![ ,]|$)/.test(text);
    return texts.length < names.length && (isProse || text.startsWith("#") || texts[0]?.endsWith(":") === true);
  };
  if (!titles.every(isTitle)) return false;
  const [firstTitle = ""] = titles;
  const isPadded = cellsOf(firstTitle).length >= names.length;
  const hasTypedRows = !names.some(isNumeric) && below.some((text) => cellsOf(text).some(isNumeric));
  return hasGap || hasTypedRows || firstTitle.startsWith("#") || (isPadded && !names.some(isNumeric));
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
