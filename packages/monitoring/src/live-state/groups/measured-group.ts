/** What the rows know about a group, and the health that the problem list's rules give it. */
import type { BlockingCause, GroupState, GroupStatus, HealthLevel } from "@vitrine/api";
import type { LagTrend } from "./lag-trend.ts";

export interface MeasuredPartition {
  readonly topic: string;
  readonly partition: number;
  readonly lag: number | null;
  /** The lag, but 0 if it holds only aborted records. */
  readonly backlog: number | null;
  readonly trend: LagTrend;
  /** The group has members, and none of them consumes the topic (PB120). */
  readonly isLeftOver: boolean;
  /** Set if the committed offset is beyond the end offset (PB121). */
  readonly pastEnd: { readonly committed: number; readonly end: number } | null;
}

export interface MeasuredGroup {
  readonly id: string;
  readonly state: GroupState;
  /** When the group entered its state, or null if unknown. */
  readonly stateSinceMs: number | null;
  readonly members: number;
  readonly hasCoordinator: boolean;
  readonly partitions: readonly MeasuredPartition[];
  /** The number of partitions with records but no commit, in the topics of a group that does not subscribe. */
  readonly omitted: number;
  readonly commitMs: number | null;
  /** It has committed, although `commitMs` may be null: an attached cluster reports no commit times. */
  readonly hasCommits: boolean;
  readonly nowMs: number;
}

export interface GroupHealth {
  readonly verdict: GroupStatus;
  readonly level: HealthLevel;
  readonly text: string;
  /** Estimated seconds until the lag reaches zero, or null if it is not shrinking. */
  readonly drainS: number | null;
  readonly blockedBy: BlockingCause | null;
  /** In the order of the measured partitions. */
  readonly statuses: readonly GroupStatus[];
  /** A problem names partitions that have neither a member nor a commit, so their lag cannot be measured. */
  readonly hasUnmeasuredLag: boolean;
}

/** The health of every group on a server that evaluates no problem list (PB119). */
export function notEvaluated({ partitions }: MeasuredGroup): GroupHealth {
  return {
    verdict: "unknown",
    level: "ok",
    text: "Not evaluated: only the gateway has the status of this group",
    drainS: null,
    blockedBy: null,
    statuses: partitions.map(() => "unknown"),
    hasUnmeasuredLag: false,
  };
}
