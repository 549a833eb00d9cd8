/**
 * The columns that fit into `widthPx`. Columns with the highest priority number are hidden first, the rightmost among
 * equals. Low-priority columns are also hidden to give other columns their preferred width.
 */
export function visibleColumns<C extends ColumnRoom>(columns: readonly C[], widthPx: number): C[] {
  const needed = without(columns, { widthPx, roomOf: ({ min }) => min, minPriority: 1 });
  return without(needed, {
    widthPx,
    roomOf: ({ min, preferred = min }) => preferred,
    minPriority: priorityBelowPreferredWidths,
  });
}

/** The first column names the row, so its measured text takes precedence over low-priority columns. */
export function withNameWidth<C extends ColumnRoom & { readonly id: string }>(
  columns: readonly C[],
  textPx: ReadonlyMap<string, number>,
): readonly C[] {
  const [name, ...others] = columns;
  if (name === undefined) return columns;
  const preferred = Math.min(textPx.get(name.id) ?? 0, nameMaxPx);
  return preferred > (name.preferred ?? name.min) ? [{ ...name, preferred }, ...others] : columns;
}

interface ColumnRoom {
  readonly min: number;
  readonly preferred?: number;
  readonly priority?: number;
}

/** These must match `.grid-row` in theme.css. */
export const columnGapPx = 12;
export const tablePaddingPx = 24;
const priorityBelowPreferredWidths = 6;
const nameMaxPx = 400;

/** Hides columns by priority until the rest fit or no more may be hidden. */
function without<C extends ColumnRoom>(
  columns: readonly C[],
  room: {
    readonly widthPx: number;
    readonly roomOf: (column: ColumnRoom) => number;
    readonly minPriority: number;
  },
): C[] {
  const shown = [...columns];
  const need = () =>
    shown.reduce((sum, column) => sum + room.roomOf(column), 0) +
    columnGapPx * Math.max(0, shown.length - 1) +
    tablePaddingPx;
  while (need() > room.widthPx) {
    const worst = Math.max(...shown.map(({ priority = 0 }) => priority));
    if (worst < room.minPriority) break;
    shown.splice(
      shown.findLastIndex(({ priority = 0 }) => priority === worst),
      1,
    );
  }
  return shown;
}
