/** The private tag with which a gateway has a broker compact its replicas now (CQ1 in the broker's log SPEC.md). */
import { FIRST_PRIVATE_TAG, tagJson, type UnknownTag } from "./tags.ts";

/** On DeleteRecords for one topic: a `CompactionQuery` instead of a deletion. On the response: a `CompactionState`. */
export const COMPACTION_TAG = FIRST_PRIVATE_TAG + 183;

/** A partition, and how far its leader was compacted. With null, the replica's own log end is the goal. */
export type CompactionGoal = readonly [partition: number, upTo: number | null];

export interface CompactionQuery {
  /** Chosen by the sender, which repeats it to poll. */
  readonly id: string;
  /** Only in the first query. The broker waits for the sender's metadata, which may have new topic settings. */
  readonly start: { readonly metadataOffset: number; readonly goals: readonly CompactionGoal[] } | null;
}

/** What kept records out of a replica's compaction. */
export interface CompactionHolds {
  /** The first offset of the oldest open transaction, if that is below the goal. */
  readonly openTransactionAt: number | null;
  /** The end of the committed records on the replica's disk, if that is below the goal. */
  readonly highWatermarkAt: number | null;
  /** The first batch that is younger than `min.compaction.lag.ms`. */
  readonly recentAt: number | null;
  /** Tombstones whose `delete.retention.ms` has not passed. */
  readonly unexpiredTombstones: number;
  /** Expired tombstones or markers were kept, because another replica may need them. */
  readonly isPurgeHeld: boolean;
}

export interface ReplicaCompaction {
  readonly partition: number;
  /** Why the compaction did not run or finish: a clause about the broker, without a full stop. */
  readonly failure: string | null;
  readonly compactedTo: number | null;
  readonly recordsRemoved: number;
  readonly bytesRemoved: number;
  readonly holds: CompactionHolds;
}

export type CompactionState =
  /** `cleanerSteps` grows while the broker compacts any log, so it tells waiting for one's turn from a stall. */
  | { readonly type: "running"; readonly finished: number; readonly readBytes: number; readonly cleanerSteps: number }
  | { readonly type: "done"; readonly readBytes: number; readonly replicas: readonly ReplicaCompaction[] }
  | { readonly type: "rejected"; readonly reason: string };

export const NO_COMPACTION_HOLDS: CompactionHolds = {
  openTransactionAt: null,
  highWatermarkAt: null,
  recentAt: null,
  unexpiredTombstones: 0,
  isPurgeHeld: false,
};

const ID_CHARACTERS_MAX = 64;

/** Null if the query is malformed. Any Kafka client can send the tag, so nothing in it is trusted. */
export function compactionQueryOf(request: { readonly unknownTags?: readonly UnknownTag[] }): CompactionQuery | null {
  const { id, start } = (tagJson(request, COMPACTION_TAG) ?? {}) as { id?: unknown; start?: unknown };
  if (typeof id !== "string" || id.length > ID_CHARACTERS_MAX) return null;
  if (start === null) return { id, start };
  const { metadataOffset, goals } = (start ?? {}) as { metadataOffset?: unknown; goals?: unknown };
  if (!isIndex(metadataOffset) || !Array.isArray(goals) || !goals.every(isGoal)) return null;
  return { id, start: { metadataOffset, goals } };
}

function isGoal(goal: unknown): goal is CompactionGoal {
  return Array.isArray(goal) && isIndex(goal[0]) && (goal[1] === null || isIndex(goal[1]));
}

function isIndex(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
