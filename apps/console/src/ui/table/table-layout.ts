import { columnWidths } from "./column-widths.ts";
import type { ColumnShare } from "./column-widths.ts";

export interface TableLayout {
  readonly widths: readonly number[];
  /** Lines that a text may take in its cell. */
  readonly lines: 1 | 2;
}

/** Tables up to this width are those of telephones, where nobody can point at a cut text to read the rest. */
const narrowPx = 560;
/** Words do not break where the half of a text is. */
const halfOfText = 0.6;

/** How wide the columns are; a narrow table breaks texts that would be cut into two lines. */
export function tableLayout(
  columns: readonly ColumnShare[],
  widthPx: number,
  textPx: ReadonlyMap<string, number>,
): TableLayout {
  const widths = columnWidths(columns, widthPx, textPx);
  const isCut = columns.some(({ id }, index) => (textPx.get(id) ?? 0) > widths[index]!);
  if (widthPx > narrowPx || !isCut) return { widths, lines: 1 };
  const halves = new Map([...textPx].map(([id, px]) => [id, px * halfOfText]));
  return { widths: columnWidths(columns, widthPx, halves), lines: 2 };
}
