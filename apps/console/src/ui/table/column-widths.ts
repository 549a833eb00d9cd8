import { columnGapPx, tablePaddingPx } from "./visible-columns.ts";

export interface ColumnShare {
  readonly id: string;
  /** The minimum width in pixels. */
  readonly min: number;
  /** The width up to which this column takes precedence over others. */
  readonly preferred?: number;
  /** Its share of the spare width. */
  readonly grow?: number;
}

const minPx = 48;

/**
 * Column widths in pixels for a table of `widthPx`. Spare room first goes to columns whose longest text (`textPx`)
 * would be cut: up to their preferred width, then smallest shortfall first, so that short texts stay whole. The rest is
 * shared by `grow`.
 */
export function columnWidths(
  columns: readonly ColumnShare[],
  widthPx: number,
  textPx: ReadonlyMap<string, number>,
): readonly number[] {
  const widths = columns.map(({ min }) => min);
  const gaps = columnGapPx * Math.max(0, columns.length - 1) + tablePaddingPx;
  let sparePx = widthPx - gaps - widths.reduce((sum, width) => sum + width, 0);
  const giveUpTo = (maxOf: (column: ColumnShare) => number) => {
    const shortfalls = columns
      .map((column, index) => ({
        index,
        px: Math.ceil(Math.min(maxOf(column), textPx.get(column.id) ?? 0) - widths[index]!),
      }))
      .filter(({ px }) => px > 0)
      .toSorted((a, b) => a.px - b.px);
    for (const { index, px } of shortfalls) {
      const given = Math.max(0, Math.min(px, sparePx));
      widths[index]! += given;
      sparePx -= given;
    }
  };
  giveUpTo(({ preferred = 0 }) => preferred);
  giveUpTo(() => Infinity);
  if (sparePx < 0) {
    // The table is narrower than its mandatory columns, so the widest one shrinks.
    const widest = widths.indexOf(Math.max(...widths));
    widths[widest] = Math.max(minPx, widths[widest]! + sparePx);
  }
  if (sparePx <= 0) return widths;
  const shares = columns.map(({ grow }) => grow ?? 0);
  const all = shares.reduce((sum, share) => sum + share, 0);
  return widths.map((width, index) => width + (sparePx * (all === 0 ? 1 : shares[index]!)) / (all || columns.length));
}
