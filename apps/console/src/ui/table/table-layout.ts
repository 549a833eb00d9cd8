import { columnWidths } from "./column-widths.ts";
import type { ColumnShare } from "./column-widths.ts";

export interface TableLayout {
  readonly widths: readonly number[];
  /** Lines of text per cell. */
  readonly lines: 1 | 2;
}

/** Narrower tables are probably on phones, which cannot show truncated text on hover. */
const narrowPx = 560;
/** More than half, because lines wrap at word boundaries. */
const halfOfText = 0.6;

/** Computes the column widths. A narrow table wraps text onto two lines instead of truncating it. */
export function tableLayout(
  columns: readonly ColumnShare[],
  widthPx: number,
  textPx: ReadonlyMap<string, number>,
): TableLayout {
  const widths = columnWidths(columns, widthPx, textPx);
  const isTruncated = columns.some(({ id }, index) => (textPx.get(id) ?? 0) > widths[index]!);
  if (widthPx > narrowPx || !isTruncated) return { widths, lines: 1 };
  const halves = new Map([...textPx].map(([id, px]) => [id, px * halfOfText]));
  return { widths: columnWidths(columns, widthPx, halves), lines: 2 };
}
