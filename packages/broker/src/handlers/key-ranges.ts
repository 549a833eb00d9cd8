/**
 * A private ListOffsets query that returns the offset ranges that may contain a key. The caller then fetches those
 * ranges as usual, so this query exposes no records.
 */
import { errorCode, Offset } from "@vitrine/core";
import {
  keyResultTag,
  type KeySearchQuery,
  type KeySearchResult,
  type ListOffsetsResponseListOffsetsPartitionResponse,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";

/** The response has no tag if the key index cannot serve the query. */
export function findKeyRanges(
  runtime: Runtime,
  { log }: Partition,
  query: KeySearchQuery,
  response: ListOffsetsResponseListOffsetsPartitionResponse,
  done: () => void,
): void {
  response.errorCode = errorCode("NONE");
  const upTo = Offset(query.upTo);
  const from = Offset(Math.max(query.from, Math.min(upTo, log.logStartOffset)));
  // Only committed records are certain to be on disk, and a new leader's high watermark may still lag.
  if (upTo > log.highWatermark) {
    response.errorCode = errorCode("OFFSET_NOT_AVAILABLE");
    return done();
  }
  runtime.findKey(log, { hash: query.hash, from, upTo, order: query.order }, (ranges) => {
    if (ranges)
      Object.assign(response, { unknownTags: [keyResultTag(withDeleted(ranges, query, log.logStartOffset))] });
    done();
  });
}

/**
 * The offsets that were deleted after the caller chose its range may have had the key. They are returned as a span,
 * whose fetch tells the caller of the deletion. Otherwise a newest-first search would never reach the end of its range.
 */
function withDeleted(found: KeySearchResult, { from, upTo, order }: KeySearchQuery, logStart: number): KeySearchResult {
  const deleted = { from, upTo: Math.min(upTo, logStart) };
  if (deleted.from >= deleted.upTo || (order === "newest" && found.reached > logStart)) return found;
  const spans = found.spans
    .filter((span) => span.upTo > logStart)
    .map((span) => ({ ...span, from: Math.max(span.from, logStart) }));
  return order === "newest"
    ? { ...found, spans: [...spans, deleted], reached: from }
    : { ...found, spans: [deleted, ...spans], reached: Math.max(found.reached, deleted.upTo) };
}
