/**
 * Where released fields cannot say "unknown", they hold 0 or an empty list. These functions turn that into null or a
 * state of its own, so that a page has to decide what to show, and cannot print it as none.
 */
import {
  type ClusterInfo,
  groupColumns,
  type GroupFields,
  type GroupMemberInfo,
  type PartitionFields,
  type Row,
  type TopicFields,
} from "@vitrine/api";

/** A group's first generation is 1. An attached cluster does not report it. */
export function generationOf({ generation }: Pick<GroupFields, "generation">): number | null {
  return generation > 0 ? generation : null;
}

/**
 * Without its coordinator, a group's row keeps the last known commits. Its consumers may have read on since, so the lag
 * that follows from those commits is not known.
 */
export function knownGroup(row: Row): GroupFields {
  return withKnownLag(groupColumns.fields(row));
}

export function withKnownLag(group: GroupFields): GroupFields {
  return hasKnownLag(group) ? group : { ...group, lag: null, behind_s: null, worst_lag: null, worst: null };
}

export function hasKnownLag(group: Pick<GroupFields, "coordinator"> | null | undefined): boolean {
  return (group?.coordinator ?? 0) >= 0;
}

/** `has` is true until the quorum is known to be lost. */
export function quorumStateOf(info: ClusterInfo | null): "available" | "no quorum" | "unknown" {
  if (info === null || info.quorum.unknown || info.health_unknown) return "unknown";
  return info.quorum.has ? "available" : "no quorum";
}

/** An attached cluster reports no timeouts. */
export function sessionTimeoutOf({
  session_timeout_ms: ms,
}: Pick<GroupMemberInfo, "session_timeout_ms">): number | null {
  return ms > 0 ? ms : null;
}

/** Records take space. An attached cluster reports sizes only to a user who may describe its log directories. */
export function topicSizeOf({ size, records }: Pick<TopicFields, "size" | "records">): number | null {
  return size === 0 && records > 0 ? null : size;
}

export function partitionSizeOf(
  at: Pick<PartitionFields, "size" | "hw" | "log_start" | "positions_epoch">,
): number | null {
  return at.positions_epoch < 0 ? null : topicSizeOf({ size: at.size, records: at.hw - at.log_start });
}

/** On an attached cluster, it is estimated from the size. */
export function byteRateOf(at: { readonly in_bytes: number | null; readonly in_msgs: number | null }): number | null {
  return at.in_bytes === 0 && (at.in_msgs ?? 0) >= 1 ? null : at.in_bytes;
}

/** What only Vitrine's own brokers report, and what to say instead. */
const UNREPORTED = {
  connections: "An attached cluster does not report its connections, or the errors that its clients receive.",
  producers:
    "An attached cluster's producers are not tracked. List them with kafka-transactions.sh describe-producers.",
  rebalances: "An attached cluster does not report when members join or leave, or why a group rebalances.",
} as const;

export type Reported<Value> =
  | { readonly state: "loading" }
  | { readonly state: "unreported"; readonly reason: string }
  | { readonly state: "known"; readonly value: Value };

/** `isAttached` is undefined, like `value`, until it has loaded. */
export function reported<Value>(
  subject: keyof typeof UNREPORTED,
  value: Value | undefined,
  isAttached: boolean | undefined,
): Reported<Value> {
  if (isAttached === true) return { state: "unreported", reason: UNREPORTED[subject] };
  return isAttached === undefined || value === undefined ? { state: "loading" } : { state: "known", value };
}
