/** A planned fetch request, before fetch-messages.ts converts it to Kafka's message. */
import type { Brand, NodeId, PartitionIndex, Uuid } from "@vitrine/core";
import type { FollowerFetchPosition } from "../types.ts";
import type { PartitionName } from "./partition-map.ts";

/** `<topicId>-<partition>`. */
export type PartitionKey = Brand<string, "PartitionKey">;

export function partitionKey({ topicId, index }: { topicId: Uuid; index: PartitionIndex }): PartitionKey {
  return `${topicId}-${index}` as PartitionKey;
}

export interface PlannedPartition extends FollowerFetchPosition, PartitionName {
  readonly maxBytes: number;
}

export interface PlannedFetch {
  readonly leader: NodeId;
  /** Pass it back with the response. */
  readonly requestId: number;
  /**
   * With 0, the leader responds immediately. Otherwise it may park the request, so send it on the dedicated "poll"
   * connection.
   */
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly partitions: readonly PlannedPartition[];
  readonly forgotten: readonly PartitionName[];
}

export function plannedPartition(
  { topicId, topicName, index }: { readonly topicId: Uuid; readonly topicName: string; readonly index: PartitionIndex },
  { fetchOffset, lastFetchedEpoch, durableEndOffset, currentLeaderEpoch, logStartOffset }: FollowerFetchPosition,
  maxBytes: number,
): PlannedPartition {
  return {
    topicId,
    topicName,
    partitionIndex: index,
    fetchOffset,
    lastFetchedEpoch,
    durableEndOffset,
    currentLeaderEpoch,
    logStartOffset,
    maxBytes,
  };
}

export function samePosition(a: FollowerFetchPosition, b: FollowerFetchPosition): boolean {
  return (
    a.fetchOffset === b.fetchOffset &&
    a.durableEndOffset === b.durableEndOffset &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.logStartOffset === b.logStartOffset
  );
}
