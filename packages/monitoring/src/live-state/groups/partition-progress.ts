/** A group's current progress in one partition. */
import type { GroupPartitionFields, PartitionHealth } from "@vitrine/api";
import { MARKER_LAG_MAX, type NodeId } from "@vitrine/core";
import type { TrackedCommit } from "./group-tracker.ts";

export interface PartitionProgress {
  readonly topic: string;
  readonly partition: number;
  readonly commit: TrackedCommit | null;
  readonly owner: { readonly member_id: string; readonly client_id: string } | null;
  readonly logStart: number | null;
  readonly end: number | null;
  readonly lag: number | null;
  /** The lag, but 0 if it holds only aborted records. */
  readonly backlog: number | null;
  readonly waitingFrom: number | null;
  readonly lagS: number | null;
  readonly behindS: number | null;
  readonly health: PartitionHealth;
  readonly isLeftOver: boolean;
}

/** Such a lag is checked even without a viewer. */
export function mayBeMarkers({ backlog, health: { verdict } }: PartitionProgress): boolean {
  // An aborted transaction of any size holds the offset back without a problem, which leaves the status unknown.
  return !!backlog && (verdict === "unknown" || (backlog <= MARKER_LAG_MAX && verdict !== "caught_up"));
}

/** Whether the committed offset is beyond the end offset. That of a partition without a leader may be outdated. */
export function isPastTheEnd(
  { topic, partition, commit, end }: Pick<PartitionProgress, "topic" | "partition" | "commit" | "end">,
  leaderOf: (topic: string, partition: number) => NodeId,
): boolean {
  return commit !== null && end !== null && commit.offset > end && leaderOf(topic, partition) >= 0;
}

export function partitionFields(at: PartitionProgress, leader: NodeId): GroupPartitionFields {
  return {
    topic: at.topic,
    p: at.partition,
    committed: at.commit?.offset ?? -1,
    end: at.end ?? -1,
    log_start: at.logStart ?? -1,
    lag: at.lag,
    lag_s: at.lagS,
    behind_s: at.behindS,
    member: at.owner?.member_id ?? null,
    client_id: at.owner?.client_id ?? null,
    commit_ts: at.commit?.commitMs || null,
    metadata: at.commit?.metadata ?? "",
    rate: Math.round(at.health.rate * 10) / 10,
    verdict: at.health.verdict,
    leader,
  };
}
