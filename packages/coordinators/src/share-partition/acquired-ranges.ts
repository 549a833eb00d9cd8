import type { Span } from "./record-state.ts";
import type { AcquiredRange } from "./types.ts";

/** Appends a range, or extends the last one if it is adjacent and has the same delivery count. */
export function appendRange(ranges: AcquiredRange[], { firstOffset, lastOffset }: Span, deliveryCount: number): void {
  const last = ranges.at(-1);
  if (last?.lastOffset === firstOffset - 1 && last.deliveryCount === deliveryCount) {
    ranges[ranges.length - 1] = { firstOffset: last.firstOffset, lastOffset, deliveryCount };
  } else {
    ranges.push({ firstOffset, lastOffset, deliveryCount });
  }
}
