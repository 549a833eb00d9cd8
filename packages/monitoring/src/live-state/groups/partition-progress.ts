/** A group's current progress in one partition. */
import type { GroupPartitionFields, GroupStatus } from "@vitrine/api";
import { MARKER_LAG_MAX, type NodeId } from "@vitrine/core";
import type { TrackedCommit } from "./group-tracker.ts";
import type { MeasuredPartition } from "./measured-group.ts";

export interface PartitionProgress extends MeasuredPartition {
  readonly commit: TrackedCommit | null;
  readonly owner: { readonly member_id: string; readonly client_id: string } | null;
  readonly logStart: number | null;
  readonly end: number | null;
  readonly waitingFrom: number | null;
  readonly lagS: number | null;
  readonly behindS: number | null;
}

/** Such a lag is checked even without a viewer. */
export function mayBeMarkers({ backlog, trend: { reader, pace } }: PartitionProgress): boolean {
  if (!backlog || pace === "current" || pace === "late") return false;
  // An aborted transaction of any size holds a member's offset back, so that no commit shows its pace.
  return backlog <= MARKER_LAG_MAX || (reader === "member" && pace === "unknown");
}

export function partitionFields(at: PartitionProgress, verdict: GroupStatus, leader: NodeId): GroupPartitionFields {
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
    rate: Math.round(at.trend.rate * 10) / 10,
    verdict,
    leader,
  };
}
