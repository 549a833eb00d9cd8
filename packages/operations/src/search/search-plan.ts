import type { RecordFilter, RecordRanges } from "@vitrine/api";
import type { LogRecord } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { ValueDecoder } from "./record-texts.ts";
import type { OffsetRange, SearchOrder } from "./search-window.ts";

export interface SearchPlan {
  readonly topic: TopicInfo;
  /** The offsets to scan, by partition. */
  readonly ranges: ReadonlyMap<number, OffsetRange>;
  /** Limits the scan to these records, unless null. */
  readonly selectedOffsets: RecordRanges | null;
  readonly order: SearchOrder;
  readonly matches: RecordFilter;
  /** Stored records that fail this are neither decoded nor filtered. */
  readonly allows?: (record: LogRecord) => boolean;
  /** What the filter sees of keys and values; null: the stored bytes. */
  readonly decoder: ValueDecoder | null;
  /** The hashes of the only keys that can match; null if any key can. */
  readonly keyHashes: readonly number[] | null;
  /** Decodes only the records with those hashes. It speeds up the batches that a key index has found. */
  readonly readMatches?: (batch: Uint8Array) => LogRecord[];
  /** For a caller that keeps matches: each is a copy, and those that wait for the merge take about this much. */
  readonly heldBytesMax?: number;
  /**
   * How much a step with few matches reads from all partitions together, if that is more than 1 MiB of each. A step
   * waits for its first response, so longer steps are faster.
   */
  readonly stepBytes?: number;
  /** Filters only the newest record in the time range per key. Requires the order "newest". */
  readonly isLatestByKey: boolean;
  readonly isolation: "committed" | "uncommitted";
  readonly limit: number;
  /** The ranges continue an earlier search, whose matches the caller has. */
  readonly isResumed?: boolean;
  /** Each record is checked against the time range, because timestamps can be out of offset order. */
  readonly fromMs: number;
  /** Exclusive. */
  readonly untilMs: number;
}

/** The terms of a search that matches every record. */
export const UNFILTERED = {
  selectedOffsets: null,
  matches: () => true,
  decoder: null,
  keyHashes: null,
  isLatestByKey: false,
  fromMs: -Infinity,
  untilMs: Infinity,
} satisfies Partial<SearchPlan>;
