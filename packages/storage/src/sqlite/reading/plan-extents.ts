/** Selects the extents that a query needs, so that its cost does not grow with the number of a log's files. */
import type { Extent, LogLayout } from "../transfer/messages.ts";
import { extentOf } from "../writing/log-state.ts";
import { segmentsIn } from "../writing/segments.ts";

/** Exceeds the size of the empty batches with which a read continues past its byte limit. */
const READ_MARGIN_BYTES = 64 * 1024;
/** A segment's newest timestamp is an upper bound, so the first unexpired batch may be in a later one. */
const UNEXPIRED_SEGMENTS_MAX = 4;
/** Each extent costs the opening of a file, however few bytes it has. */
const CHECKED_EXTENTS_MAX = 8;

/** `withMarkers` adds later extents that hold abort markers of transactions which began before `upTo`. */
export function extentsIn({ segments, tail }: LogLayout, from: number, upTo: number, withMarkers = false): Extent[] {
  const isWanted = ({ fromOffset, abortedFrom }: { fromOffset: number; abortedFrom: number | null }) =>
    fromOffset < upTo || (withMarkers && abortedFrom !== null && abortedFrom < upTo);
  const extents = segments.flatMap((segment) => {
    const hasMarkers = withMarkers && (segment.abortedFrom ?? Infinity) < upTo;
    return Array.from(segmentsIn([segment], from, hasMarkers ? Infinity : upTo).filter(isWanted), extentOf);
  });
  return isWanted(tail) ? [...extents, tail] : extents;
}

/** An offset that a read of `maxBytes` from `from` does not reach. */
export function readEnd({ segments }: LogLayout, from: number, maxBytes: number): number {
  let bytes = 0;
  for (const { fromOffset, untilOffset, sizeBytes } of segmentsIn(segments, from))
    if (fromOffset >= from && (bytes += sizeBytes) > maxBytes + READ_MARGIN_BYTES) return untilOffset;
  return Infinity;
}

/** The extents of one scrub step. The last one is the tail, from which the step reports where the log ends. */
export function extentsToCheck({ segments, tail }: LogLayout, from: number): { extents: Extent[]; stopAt: number } {
  const extents = Array.from(segmentsIn(segments, from).take(CHECKED_EXTENTS_MAX), extentOf);
  const stopAt = extents.length === CHECKED_EXTENTS_MAX ? extents.at(-1)!.untilOffset : Infinity;
  return { extents: [...extents, tail], stopAt };
}

/** Where a search for the first unexpired batch can stop. If it finds none, the next retention check continues. */
export function timeRetentionEnd({ segments }: LogLayout, sinceMs: number): number {
  const unexpired = segmentsIn(segments).filter(({ maxTimestampMs }) => maxTimestampMs >= sinceMs);
  const [beyond] = unexpired.drop(UNEXPIRED_SEGMENTS_MAX);
  return beyond?.fromOffset ?? Infinity;
}
