/** Finds the header row of a CSV text below its title rows. The file source and uploads share the rule. */

const TITLE_ROWS_MAX = 10;
const ROWS_BELOW_MAX = 5;
/** Further non-empty rows do not change the result. */
export const DECIDING_ROWS_MAX = TITLE_ROWS_MAX + 1 + ROWS_BELOW_MAX;

/** How rows are split if a certain row is the header. */
export interface RowSplitter {
  readonly separator: string;
  readonly isSpaced: boolean;
  readonly split: (row: string) => readonly string[];
}

/** An empty row, or Excel's `sep=;` line. */
function isBlank(row: string): boolean {
  return /^(?:"?sep=."?[,;\t]*|[\s",;|]*)$/i.test(row);
}

/** The indexes of the rows that are not blank. */
export const filledRows = (rows: readonly string[]): number[] => rows.flatMap((row, i) => (isBlank(row) ? [] : [i]));

/** The index of the header row, or null if no title rows precede it. */
export function headerBelowTitles(
  rows: readonly string[],
  splitterFor: (header: string) => RowSplitter,
): number | null {
  const filled = filledRows(rows);
  for (let count = 1; count <= TITLE_ROWS_MAX && count + 1 < filled.length; count++) {
    const at = filled[count]!;
    const titles = filled.slice(0, count).map((i) => rows[i]!);
    const below = filled.slice(count + 1, count + 1 + ROWS_BELOW_MAX).map((i) => rows[i]!);
    const nearby = { titles, below, hasGap: at - filled[0]! > count };
    if (isHeaderBelowTitles(rows[at]!, nearby, splitterFor(rows[at]!))) return at;
  }
  return null;
}

interface NearbyRows {
  readonly titles: readonly string[];
  readonly below: readonly string[];
  /** An empty row separates the first title from the candidate. */
  readonly hasGap: boolean;
}

/** A file with a single column looks similar, so a narrow first row alone is not enough. */
function isHeaderBelowTitles(row: string, { titles, below, hasGap }: NearbyRows, dialect: RowSplitter): boolean {
  const cellsOf = (text: string) => dialect.split(text).map((cell) => cell.trim());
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
