/** The offset range that replica bars show, `[from, to)`. */
export interface OffsetWindow {
  readonly from: number;
  readonly to: number;
}

const minSpan = 40;

/**
 * An offset range that contains every known position of a partition. It advances by half its length at a time, so that
 * bars visibly grow between steps. Its length is rounded to prevent flicker.
 */
export function offsetWindow({
  ends,
  highWatermark,
}: {
  ends: readonly number[];
  highWatermark: number;
}): OffsetWindow | null {
  if (ends.length === 0) return null;
  const high = Math.max(...ends, highWatermark);
  const low = Math.min(...ends, highWatermark < 0 ? high : highWatermark);
  const span = niceSpan(Math.max(minSpan, (high - low) * 2.2));
  const step = span / 2;
  const to = Math.max(span, Math.ceil((high + 1) / step) * step);
  return { from: to - span, to };
}

/** An offset's position in the window, from 0 to 1. */
export function offsetFraction(offset: number, { from, to }: OffsetWindow): number {
  return Math.min(1, Math.max(0, (offset - from) / (to - from)));
}

/** Rounds up to 40, 100, 200, 400, 1,000, 2,000, ... */
function niceSpan(value: number): number {
  let unit = 10;
  for (;;) {
    for (const factor of [4, 10, 20]) if (unit * factor >= value) return unit * factor;
    unit *= 10;
  }
}
