/** Offset ranges as users see them, with inclusive ends. */
import type { DataLoss, OffsetSpan } from "../rest/damage.ts";

export function offsetSpanOf({ from, upTo }: { readonly from: number; readonly upTo: number }): OffsetSpan {
  return { first_offset: from, last_offset: upTo - 1 };
}

export function countSpanOffsets(spans: readonly OffsetSpan[]): number {
  return spans.reduce((sum, span) => sum + span.last_offset + 1 - span.first_offset, 0);
}

/** "offset 5", or "offsets 0 to 43, 50". `total` includes the offsets of spans that were omitted. */
export function describeSpans(spans: readonly OffsetSpan[], total = countSpanOffsets(spans)): string {
  const parts = spans.map(({ first_offset: first, last_offset: last }) =>
    first === last ? first : `${first} to ${last}`,
  );
  const omitted = total - countSpanOffsets(spans);
  return `${total === 1 ? "offset" : "offsets"} ${parts.join(", ")}${omitted > 0 ? ` and ${omitted} more` : ""}`;
}

/** "offsets 5 to 9", or "offsets 5 and later" if the end is unknown. */
export function describeLostOffsets({ first_offset, last_offset }: DataLoss): string {
  return last_offset === null ? `offsets ${first_offset} and later` : describeSpans([{ first_offset, last_offset }]);
}
