import { columnGapPx, tablePaddingPx } from "./visible-columns.ts";

export interface ColumnShare {
  readonly id: string;
  /** Pixels it has in any case. */
  readonly min: number;
  /** Pixels that its text may take before others get what they lack. */
  readonly preferred?: number;
  /** Its share of what nobody needs. */
  readonly grow?: number;
}

const leastPx = 48;

/**
 * How wide the columns of a table of `widthPx` are, in pixels. Beyond their least width the room goes to columns whose text would be cut (`textPx`: the
 * width of their longest text), up to their wish first, then the smallest lack, so that short texts stay whole beside long ones; what is left by `grow`.
 */
export function columnWidths(
  columns: readonly ColumnShare[],
  widthPx: number,
  textPx: ReadonlyMap<string, number>,
): readonly number[] {
  const widths = columns.map(({ min }) => min);
  const gaps = columnGapPx * Math.max(0, columns.length - 1) + tablePaddingPx;
  let sparePx = widthPx - gaps - widths.reduce((sum, width) => sum + width, 0);
  const giveUpTo = (mostOf: (column: ColumnShare) => number) => {
    const lacks = columns
      .map((column, index) => ({
        index,
        px: Math.ceil(Math.min(mostOf(column), textPx.get(column.id) ?? 0) - widths[index]!),
      }))
      .filter(({ px }) => px > 0)
      .toSorted((a, b) => a.px - b.px);
    for (const { index, px } of lacks) {
      const given = Math.max(0, Math.min(px, sparePx));
      widths[index]! += given;
      sparePx -= given;
    }
  };
  giveUpTo(({ preferred = 0 }) => preferred);
  giveUpTo(() => Infinity);
  if (sparePx < 0) {
    // The table is narrower than the columns that always stay: the widest gives way, and its text is cut.
    const widest = widths.indexOf(Math.max(...widths));
    widths[widest] = Math.max(leastPx, widths[widest]! + sparePx);
  }
  if (sparePx <= 0) return widths;
  const shares = columns.map(({ grow }) => grow ?? 0);
  const all = shares.reduce((sum, share) => sum + share, 0);
  return widths.map((width, index) => width + (sparePx * (all === 0 ? 1 : shares[index]!)) / (all || columns.length));
}
