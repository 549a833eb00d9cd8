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

/** All searches share one thread, so a request for many partitions must not fill its queue. */
export const SEARCHES_IN_FLIGHT_MAX = 8;
/** Well below the caller's timeout. */
export const REQUEST_MS = 1_000;

/** The key searches of one request. It responds in time for any number of partitions and files (L113). */
export class KeySearches {
  readonly #runtime: Runtime;
  readonly #deadlineMs: number;
  readonly #waiting: Parameters<KeySearches["add"]>[] = [];
  #inFlight = 0;
  #isStarting = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#deadlineMs = runtime.nowMs + REQUEST_MS;
  }

  add(
    partition: Partition,
    query: KeySearchQuery,
    response: ListOffsetsResponseListOffsetsPartitionResponse,
    done: () => void,
  ): void {
    this.#waiting.push([partition, query, response, done]);
    this.#start();
  }

  #start(): void {
    // A search can finish synchronously.
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#waiting.length > 0 && this.#inFlight < SEARCHES_IN_FLIGHT_MAX) {
      const [partition, query, response, done] = this.#waiting.shift()!;
      if (this.#runtime.nowMs >= this.#deadlineMs || !partition.isLeader) {
        const reached = query.order === "newest" ? query.upTo : query.from;
        Object.assign(response, { unknownTags: [keyResultTag({ spans: [], reached, indexed: 0 })] });
        response.errorCode = errorCode(partition.isLeader ? "NONE" : "NOT_LEADER_OR_FOLLOWER");
        done();
        continue;
      }
      this.#inFlight++;
      findKeyRanges(this.#runtime, partition, query, response, () => {
        this.#inFlight--;
        done();
        this.#start();
      });
    }
    this.#isStarting = false;
  }
}

/** The response has no tag if the key index cannot serve the query. */
function findKeyRanges(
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
