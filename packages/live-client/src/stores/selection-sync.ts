/** How the records of a latest selection relate to the log. SPEC.md has the transitions as a table. */
import { sumOfOffsets } from "./cursor-offsets.ts";

/** A backlog is read up to this many records, or as many as there are keys. Beyond that, a load costs less. */
export const BACKLOG_RECORDS = 1_000;
/** A filter always skips offsets, so it relies on tombstones being retained this long. Kafka's default is a day. */
const TOMBSTONE_LIFETIME_MS = 60_000;

/** It catches up from `cursor`, which it had at `sinceMs`. Compaction may have removed tombstones after that. */
interface Backlog {
  readonly name: "backlog";
  readonly sinceMs: number;
  readonly cursor: string;
  records: number;
}

export type Sync =
  /** They are missing, or a change may have been missed. A load is due or in progress. */
  | { readonly name: "outdated" }
  /** They are the topic's state at the cursor, and the subscription brings each change. */
  | { readonly name: "following" }
  | Backlog
  /** It reads the log, because it has a `from` or cannot load. */
  | { readonly name: "replaying" };

/** Compaction removes tombstones without a gap, so any offset of a backlog that had no record may have been one. */
export function hadAllTombstones({ cursor, records, sinceMs }: Backlog, end: string, hasFilter: boolean): boolean {
  const isComplete = sumOfOffsets(cursor) + records === sumOfOffsets(end);
  return isComplete || (hasFilter && Date.now() - sinceMs < TOMBSTONE_LIFETIME_MS);
}
