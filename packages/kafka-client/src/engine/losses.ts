/** The losses and discards of records that a Vitrine controller has recorded, and that have not been dismissed. */
import type { NodeId, PartitionIndex, RecordedDiscard, Uuid } from "@vitrine/core";
import type { IncrementalAlterConfigsRequest } from "@vitrine/protocol/types";

export interface LossInfo {
  readonly partition: PartitionIndex;
  /** See `LossCause` in the metadata package. */
  readonly cause: "sole-replica" | "unclean-election" | "diverged" | "set-aside" | "accepted" | "rebuild";
  readonly brokerId: NodeId;
  readonly fromOffset: number;
  /** Exclusive; null if the end is unknown. */
  readonly toOffset: number | null;
  /** "offline": the partition has no leader, because a file that was set aside may hold the only copy. */
  readonly state: "certain" | "possible" | "offline";
  readonly timeMs: number;
}

export interface TopicLosses {
  readonly topicId: Uuid;
  readonly topic: string;
  /** Ordered by partition, then oldest first. Never empty. */
  readonly losses: readonly LossInfo[];
}

export interface RecordedByTopic<Entry> {
  list(): readonly Entry[];
  /** The controller request that dismisses a topic's entry. No broker authorizes it, so its sender must. */
  dismissalRequest(topicId: Uuid): IncrementalAlterConfigsRequest;
}

export type RecordedLosses = RecordedByTopic<TopicLosses>;

export interface DiscardInfo extends RecordedDiscard {
  readonly partition: PartitionIndex;
}

export interface TopicDiscards {
  readonly topicId: Uuid;
  readonly topic: string;
  /** Ordered by partition, then oldest first. Never empty. */
  readonly discards: readonly DiscardInfo[];
}

/** The records that former leaders have truncated, including recent ones that were never acknowledged. */
export type RecordedDiscards = RecordedByTopic<TopicDiscards>;
