/** A column of the live map, in pixels. */
export interface Span {
  readonly x: number;
  readonly width: number;
}

export interface MapColumns {
  readonly width: number;
  /** The partition number. */
  readonly name: Span;
  /** Null if the map is too narrow. */
  readonly producers: Span | null;
  readonly brokers: readonly Span[];
  /** As many groups as there is room for. */
  readonly groups: readonly Span[];
}

export const ROW_HEIGHT_PX = 24;

const narrowPx = 560;
const producersPx = 88;
const groupPx = 118;
const groupsShare = 0.3; // the maximum share of the width
const minBrokerPx = 44;

/** Lays out partition numbers and producers on the left and groups on the right. The brokers share the rest. */
export function mapColumns({ width, brokers, groups }: { width: number; brokers: number; groups: number }): MapColumns {
  const isNarrow = width < narrowPx;
  const shownGroups = isNarrow ? 0 : Math.min(groups, Math.floor((width * groupsShare) / groupPx));
  const namePx = isNarrow ? 42 : 106;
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

/** The range of visible rows, `[first, end)`. */
export function visibleRows({
  scrollTop,
  height,
  rows,
}: {
  readonly scrollTop: number;
  readonly height: number;
  readonly rows: number;
}): { readonly first: number; readonly end: number } {
  const first = Math.min(rows, Math.max(0, Math.floor(scrollTop / ROW_HEIGHT_PX)));
  return { first, end: Math.min(rows, Math.ceil((scrollTop + height) / ROW_HEIGHT_PX)) };
}
