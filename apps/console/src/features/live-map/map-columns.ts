/** A column of the live map, in pixels. */
export interface Span {
  readonly x: number;
  readonly width: number;
}

export interface MapColumns {
  readonly width: number;
  readonly name: Span;
  /** Null if the map is too narrow. */
  readonly producers: Span | null;
  readonly brokers: readonly Span[];
  /** As many groups as there is room for. */
  readonly groups: readonly Span[];
}

const narrowPx = 560;
const producersPx = 88;
const groupPx = 118;
const groupsShare = 0.3; // the maximum share of the width
const minBrokerPx = 44;
const fullBrokerPx = 160; // has room for offsets
const maxNamePx = 300;

/** Lays out names and producers on the left and groups on the right. The brokers share the remaining width. */
export function mapColumns({ width, brokers, groups }: { width: number; brokers: number; groups: number }): MapColumns {
  const isNarrow = width < narrowPx;
  const narrowNamePx = Math.min(102, Math.max(84, width - brokers * 60));
  const shownGroups = isNarrow ? 0 : Math.min(groups, Math.floor((width * groupsShare) / groupPx));
  const sparePx = width - producersPx - shownGroups * groupPx - brokers * fullBrokerPx;
  const wideNamePx = Math.min(maxNamePx, Math.max(sparePx, Math.round(width * 0.16)));
  const namePx = isNarrow ? narrowNamePx : wideNamePx;
  const sidesPx = namePx + (isNarrow ? 0 : producersPx) + shownGroups * groupPx;
  const brokerPx = brokers === 0 ? 0 : Math.max(minBrokerPx, Math.floor((width - sidesPx) / brokers));
  let x = 0;
  const next = (px: number): Span => {
    const span = { x, width: px };
    x += px;
    return span;
  };
  return {
    name: next(namePx),
    producers: isNarrow ? null : next(producersPx),
    brokers: Array.from({ length: brokers }, () => next(brokerPx)),
    groups: Array.from({ length: shownGroups }, () => next(groupPx)),
    width: x,
  };
}

/** Row heights: comfortable, compact, and the smallest legible. */
const rowHeights = [26, 18, 13] as const;

/** The largest height at which all rows fit, or else the smallest. */
export function rowHeight(rows: number, roomPx: number): number {
  return rowHeights.find((height) => height * rows <= roomPx) ?? rowHeights[2];
}

/** The range of visible rows, `[first, end)`. */
export function visibleRows({
  scrollTop,
  height,
  rowHeight: each,
  rows,
}: {
  readonly scrollTop: number;
  readonly height: number;
  readonly rowHeight: number;
  readonly rows: number;
}): { readonly first: number; readonly end: number } {
  const first = Math.min(rows, Math.max(0, Math.floor(scrollTop / each)));
  return { first, end: Math.min(rows, Math.ceil((scrollTop + height) / each)) };
}
