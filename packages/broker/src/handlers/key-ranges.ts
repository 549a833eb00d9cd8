/**
 * A private ListOffsets query that returns the offset ranges that may contain a key. A second form returns the key's
 * records in such ranges, which a storage thread selects. The caller fetches whatever that form does not return.
 */
import { errorCode, Offset } from "@vitrine/core";
import {
  keyBatchesTags,
  type KeyReadQuery,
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
/** A response with this much of records gets no more. */
const RESPONSE_BYTES = 2 * 1024 * 1024;

/** The key searches of one request. It responds in time for any number of partitions and files (L113). */
export class KeySearches {
  readonly #runtime: Runtime;
  readonly #deadlineMs: number;
  readonly #waiting: Parameters<KeySearches["add"]>[] = [];
  #inFlight = 0;
  #responseBytes = 0;
  #isStarting = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#deadlineMs = runtime.nowMs + REQUEST_MS;
  }

  add(
    partition: Partition,
    query: KeySearchQuery & { readonly read: KeyReadQuery | null },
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
      const next = () => {
        this.#inFlight--;
        done();
        this.#start();
      };
      if (query.read === null) findKeyRanges(this.#runtime, partition, query, response, next);
      else this.#read(partition, query.read, response, next);
    }
    this.#isStarting = false;
  }

  /** Only a fetch reports deleted, damaged and unavailable offsets, so the response has no records for those. */
  #read(
    { log }: Partition,
    query: KeyReadQuery,
    response: ListOffsetsResponseListOffsetsPartitionResponse,
    done: () => void,
  ): void {
    const ranges = query.ranges.map((range) => ({ from: Offset(range.from), upTo: Offset(range.upTo) }));
    const from = Offset(Math.min(...ranges.map((range) => range.from)));
    const upTo = Offset(Math.max(...ranges.map((range) => range.upTo)));
    const end = query.isCommitted ? log.lastStableOffset : log.highWatermark;
    const { rewrites } = log;
    const isIntact = () => from >= log.logStartOffset && log.damaged.length === 0 && log.rewrites === rewrites;
    if (!isIntact() || upTo > end || this.#responseBytes >= RESPONSE_BYTES) return done();
    const search = { hash: 0, from, upTo, order: "oldest", read: { ...query, ranges } } as const;
    this.#runtime.findKey(log, search, (found) => {
      if (found?.records && isIntact()) {
        this.#responseBytes += found.records.batches.length;
        Object.assign(response, { unknownTags: keyBatchesTags(found.records.batches, found.records.ends) });
      }
      done();
    });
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
