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

/** Computes the column widths. A narrow table, or a column that `wraps`, uses two lines instead of truncating. */
export function tableLayout(
  columns: readonly (ColumnShare & { readonly wraps?: boolean })[],
  widthPx: number,
  textPx: ReadonlyMap<string, number>,
): TableLayout {
  const widths = columnWidths(columns, widthPx, textPx);
  const truncated = columns.filter(({ id }, index) => (textPx.get(id) ?? 0) > widths[index]!);
  if (truncated.length === 0) return { widths, lines: 1 };
  if (widthPx > narrowPx && !truncated.some(({ wraps }) => wraps === true)) return { widths, lines: 1 };
  const halves = new Map([...textPx].map(([id, px]) => [id, px * halfOfText]));
  return { widths: columnWidths(columns, widthPx, halves), lines: 2 };
}
