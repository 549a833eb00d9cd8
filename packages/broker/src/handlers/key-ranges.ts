/**
 * A private ListOffsets query that returns the offset ranges that may contain a key. The caller then fetches those
 * ranges as usual, so this query exposes no records.
 */
import { errorCode, Offset } from "@vitrine/core";
import {
  keyResultTag,
  type KeySearchQuery,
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
  const from = Offset(Math.max(query.from, log.logStartOffset));
  const upTo = Offset(query.upTo);
  // Only committed records are certain to be on disk, and a new leader's high watermark may still lag.
  if (upTo > log.highWatermark) {
    response.errorCode = errorCode("OFFSET_NOT_AVAILABLE");
    return done();
  }
  runtime.findKey(log, { hash: query.hash, from, upTo, order: query.order }, (ranges) => {
    if (ranges) Object.assign(response, { unknownTags: [keyResultTag(ranges)] });
    done();
  });
}
