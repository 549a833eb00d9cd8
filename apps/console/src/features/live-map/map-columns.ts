/** A column of the live map, in pixels. */
export interface Span {
  readonly x: number;
  readonly width: number;
}

export interface MapColumns {
  readonly width: number;
  readonly name: Span;
  /** null: no room. */
  readonly producers: Span | null;
  readonly brokers: readonly Span[];
  /** As many groups as there is room for. */
  readonly groups: readonly Span[];
}

const narrowPx = 560;
const producersPx = 88;
const groupPx = 104;
const groupsShare = 0.3; // of the width, at most
const leastBrokerPx = 44;

/** Shares the width: names and producers at the left, groups at the right, the brokers have the rest. */
export function mapColumns({
  width,
  brokers,
  groups,
  hasTopics,
}: {
  readonly width: number;
  readonly brokers: number;
  readonly groups: number;
  /** Lanes are of several topics, and say of which. */
  readonly hasTopics: boolean;
}): MapColumns {
  const isNarrow = width < narrowPx;
  const narrowNamePx = Math.min(102, Math.max(84, width - brokers * 60));
  const namePx = !hasTopics ? 84 : isNarrow ? narrowNamePx : Math.min(220, Math.round(width * 0.16));
  const shownGroups = isNarrow ? 0 : Math.min(groups, Math.floor((width * groupsShare) / groupPx));
  const sidesPx = namePx + (isNarrow ? 0 : producersPx) + shownGroups * groupPx;
  const brokerPx = brokers === 0 ? 0 : Math.max(leastBrokerPx, Math.floor((width - sidesPx) / brokers));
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

/** Heights of a lane: with numbers, tight, and as low as a name can still be read. */
const laneHeights = [26, 18, 13] as const;

/** The tallest lanes of which all fit, else the lowest: crowns are watched best when all are in sight. */
export function laneHeight(lanes: number, roomPx: number): number {
  return laneHeights.find((height) => height * lanes <= roomPx) ?? laneHeights[2];
}

/** The lanes in sight, `[first, end)`. */
export function lanesInSight({
  scrollTop,
  height,
  laneHeight: each,
  lanes,
}: {
  readonly scrollTop: number;
  readonly height: number;
  readonly laneHeight: number;
  readonly lanes: number;
}): { readonly first: number; readonly end: number } {
  const first = Math.min(lanes, Math.max(0, Math.floor(scrollTop / each)));
  return { first, end: Math.min(lanes, Math.ceil((scrollTop + height) / each)) };
}
