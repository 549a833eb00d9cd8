/** Known and possible losses of records, kept until they are dismissed. Each change is a NoOpRecord with a tag. */
import { type NodeId, type PartitionIndex, partitionKey, type Uuid } from "@vitrine/core";
import { jsonTag, type MetadataRecord, RECORD_LOSS_TAG, tagJson } from "@vitrine/protocol/types";

export type LossCause =
  /** The partition's only replica, on this broker, returned without all its data. */
  | "sole-replica"
  /** This broker became the leader although no replica was known to be complete. */
  | "unclean-election"
  /** This broker held records that the leader lacks, and the partition has continued without them. */
  | "diverged"
  /** This broker has set a damaged file aside. The partition is offline until the loss is accepted. */
  | "set-aside"
  /** An operator accepted the loss of damaged offsets, on this leader. */
  | "accepted"
  /** The cluster was rebuilt without an in-sync replica. This broker's replica, which may be new, became the leader. */
  | "rebuild";

export interface RecordLoss {
  readonly cause: LossCause;
  readonly brokerId: NodeId;
  /** The offsets are those before the loss. Later records may have been written at the same ones. */
  readonly fromOffset: number;
  /** Exclusive; null if the end is unknown. */
  readonly toOffset: number | null;
  /** False if the offsets may never have been written or acknowledged. */
  readonly isCertain: boolean;
  readonly timeMs: number;
}

export interface PartitionLosses {
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
  /** Oldest first, and never empty. */
  readonly losses: readonly RecordLoss[];
}

/** Replaces a partition's losses, or dismisses all those of a topic. */
export type LossChange = PartitionLosses | { readonly dismissedTopicId: Uuid };

const LOSSES_PER_PARTITION_MAX = 8;

export function lossRecord(change: LossChange): MetadataRecord {
  return { type: "NoOpRecord", version: 0, unknownTags: [jsonTag(RECORD_LOSS_TAG, change)] };
}

export function lossChangeOf(record: Parameters<typeof tagJson>[0]): LossChange | null {
  return tagJson(record, RECORD_LOSS_TAG) as LossChange | null;
}

/** The partition's losses with this one, which replaces another at the same offset; null if it adds nothing. */
export function withLoss(
  image: { readonly losses: ReadonlyMap<string, PartitionLosses> },
  { topicId, partition }: Omit<PartitionLosses, "losses">,
  loss: RecordLoss,
): PartitionLosses | null {
  const known = image.losses.get(partitionKey(topicId, partition))?.losses ?? [];
  const same = known.find(({ fromOffset }) => fromOffset === loss.fromOffset);
  if (same?.isCertain && !loss.isCertain) return null;
  if (same?.cause === loss.cause && same.toOffset === loss.toOffset && same.isCertain === loss.isCertain) return null;
  // An election ends the wait for a file that was set aside, and its loss is the one that remains.
  const endsWait = loss.cause === "sole-replica" || loss.cause === "unclean-election";
  const losses = [...known.filter((other) => other !== same && !(endsWait && other.cause === "set-aside")), loss];
  if (losses.length > LOSSES_PER_PARTITION_MAX) losses.splice(0, 2, spanning(losses[0]!, losses[1]!));
  return { topicId, partition, losses };
}

function spanning(older: RecordLoss, newer: RecordLoss): RecordLoss {
  const fromOffset = Math.min(older.fromOffset, newer.fromOffset);
  const toOffset = older.toOffset === null || newer.toOffset === null ? null : Math.max(older.toOffset, newer.toOffset);
  return { ...newer, fromOffset, toOffset, isCertain: older.isCertain || newer.isCertain };
}
