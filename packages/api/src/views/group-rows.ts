/** Rows of the `groups` and `group:ID` views, and the `info` of `group:ID`. Null means not known yet. */
import type { BlockingCause, GroupStatus, HealthLevel } from "../health/health-status.ts";
import { columns } from "./columns.ts";

/** Kafka's group states. The classic and consumer protocols each have their own two rebalancing states. */
export const GROUP_STATES = [
  "Empty",
  "PreparingRebalance",
  "CompletingRebalance",
  "Assigning",
  "Reconciling",
  "Stable",
  "Dead",
] as const;
export type GroupState = (typeof GROUP_STATES)[number];

export function isRebalancing(state: GroupState): boolean {
  return !["Empty", "Stable", "Dead"].includes(state);
}

/** A row of `groups`: one consumer group, with the lag over all partitions that it has committed or is assigned. */
export interface GroupFields {
  readonly id: string;
  readonly state: GroupState;
  /** When the group entered this state, according to its coordinator. */
  readonly state_since: number | null;
  /** `classic`, or `consumer` (KIP-848). */
  readonly type: string;
  /** `consumer` for consumers; "" for a group that only has offsets. */
  readonly protocol_type: string;
  /** The assignor that the members agreed on; null without members. */
  readonly protocol: string | null;
  readonly generation: number;
  readonly members: number;
  /** The coordinator's broker id, or -1 if it is unreachable and the row shows the last known state. */
  readonly coordinator: number;
  /** Topics that it has committed or is assigned, sorted, at most TOPICS_SHOWN of them. */
  readonly topics: readonly string[];
  readonly topics_count: number;
  /** Partitions of those topics that it has committed or is assigned. */
  readonly partitions: number;
  /** Total lag in offsets. Null until an end offset is known. */
  readonly lag: number | null;
  /** The largest lag of any partition, and that partition (`orders/3`). Null if there is no lag or it is unknown. */
  readonly worst_lag: number | null;
  readonly worst: string | null;
  /** The age in seconds of the oldest unconsumed record in any partition, or 0 without lag. */
  readonly lag_s: number | null;
  /** The largest `behind_s` of its partitions. */
  readonly behind_s: number | null;
  /** Time of the newest commit. */
  readonly commit_ts: number | null;
  readonly level: HealthLevel;
  readonly verdict: GroupStatus;
  /** The health status message. */
  readonly verdict_text: string;
  /** Estimated seconds until the lag reaches zero, based on the last minute. Null if it is not shrinking. */
  readonly drain_s: number | null;
  /** Set while the cluster, and not the consumer, holds the group up. `verdict` is then `unknown`. */
  readonly blocked_by: BlockingCause | null;
}

export const groupColumns = columns<GroupFields>()([
  "id",
  "state",
  "state_since",
  "type",
  "protocol_type",
  "protocol",
  "generation",
  "members",
  "coordinator",
  "topics",
  "topics_count",
  "partitions",
  "lag",
  "worst_lag",
  "worst",
  "lag_s",
  "commit_ts",
  "level",
  "verdict",
  "verdict_text",
  "drain_s",
  "blocked_by",
  "behind_s",
]);

/** The maximum number of topic names in a row of `groups`. */
export const TOPICS_SHOWN = 20;

/** A row of `group:ID`: one partition that the group has committed or is assigned. Its key is `topic/partition`. */
export interface GroupPartitionFields {
  readonly topic: string;
  readonly p: number;
  /** The committed offset, or -1 if there is none. */
  readonly committed: number;
  /** The high watermark, or -1 if unknown. */
  readonly end: number;
  readonly log_start: number;
  /** Lag in offsets: `end` minus the larger of `committed` and `log_start`. */
  readonly lag: number | null;
  /** The age in seconds of the oldest unconsumed record, or 0 without lag. */
  readonly lag_s: number | null;
  /** The time lag: how long that record has waited. It is less than `lag_s` if it was written with an old timestamp. */
  readonly behind_s: number | null;
  /** The assigned member, or null if the partition is unassigned. */
  readonly member: string | null;
  readonly client_id: string | null;
  readonly commit_ts: number | null;
  /** The offset commit's metadata. */
  readonly metadata: string;
  /** Records committed per second over the last minute. */
  readonly rate: number;
  readonly verdict: GroupStatus;
  readonly leader: number;
}

export const groupPartitionColumns = columns<GroupPartitionFields>()([
  "topic",
  "p",
  "committed",
  "end",
  "log_start",
  "lag",
  "lag_s",
  "member",
  "client_id",
  "commit_ts",
  "metadata",
  "rate",
  "verdict",
  "leader",
  "behind_s",
]);

export interface GroupMemberInfo {
  readonly member_id: string;
  /** `group.instance.id` of a static member. */
  readonly instance_id: string | null;
  readonly client_id: string;
  readonly host: string;
  readonly session_timeout_ms: number;
  readonly rebalance_timeout_ms: number;
  /** Assignors that it offers. */
  readonly protocols: readonly string[];
  /** Topics that it subscribes to. */
  readonly topics: readonly string[];
  /** The current assignment: partitions by topic. */
  readonly assigned: Readonly<Record<string, readonly number[]>>;
  /** The target assignment. Equal to `assigned` in classic groups. */
  readonly target: Readonly<Record<string, readonly number[]>>;
  /** Partitions that the member must still release to other members. */
  readonly revoking: Readonly<Record<string, readonly number[]>>;
  /** Whether it is the group leader. */
  readonly leader: boolean;
}

/** `info` of `group:ID`. */
export interface GroupViewInfo {
  readonly group: string;
  /** The row of `groups`, or null if the group does not exist. */
  readonly summary: GroupFields | null;
  /** The group's `__consumer_offsets` partition. */
  readonly coordinator_partition: number | null;
  /** At most MEMBERS_SHOWN, by client id and member id. */
  readonly members: readonly GroupMemberInfo[];
  readonly members_omitted: number;
  /** One sample every LAG_SAMPLE_MS, oldest first, at most LAG_SAMPLES. */
  readonly history: readonly GroupLagSample[];
}

/** The time, and the group's `lag`, `lag_s` and `behind_s` then. */
export type GroupLagSample = readonly [ts: number, lag: number | null, lagS: number | null, behindS: number | null];

export const MEMBERS_SHOWN = 500;
/** The last 15 minutes of a group's lag. */
export const LAG_SAMPLES = 90;
export const LAG_SAMPLE_MS = 10_000;

/** Whether the group has members, and none of them consumes the topic. An empty subscription is unknown (PB120). */
export function isLeftOver(members: readonly Pick<GroupMemberInfo, "topics" | "assigned">[], topic: string): boolean {
  return (
    members.length > 0 &&
    members.every(
      ({ topics, assigned }) => !Object.hasOwn(assigned, topic) && topics.length > 0 && !topics.includes(topic),
    )
  );
}
