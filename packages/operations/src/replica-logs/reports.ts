/** What the snapshot of a topic's replica logs is made of: each broker's report, and the topic's groups. */
import type { GroupMemberInfo, GroupState, LogOutline } from "@vitrine/api";
import type { ReplicaState } from "@vitrine/core";
import type { BatchRange } from "../batches/outline-batch.ts";

/** The limit on the bytes that one broker decodes for one snapshot. It does so on its event loop. */
const DECODED_BYTES_MAX = 3 * 1024 * 1024;

export interface ReportQuery {
  readonly partitions: readonly number[];
  /** By partition. The others get no outline, and none of their records is read. */
  readonly outlines: ReadonlyMap<number, BatchRange>;
}

/** The range of a partition's outline, with its share of the budget. */
export function outlineRangeOf({ outlines }: ReportQuery, partition: number): BatchRange | null {
  const range = outlines.get(partition);
  return range ? { ...range, bytesMax: Math.floor(DECODED_BYTES_MAX / outlines.size) } : null;
}

export interface ReplicaReport extends ReplicaState {
  readonly outline: LogOutline | null;
}

/** The HTTP tails and subscriptions of one partition in one process. They share fetches, so no broker can list them. */
export interface Subscribers {
  readonly partition: number;
  readonly listed: readonly { readonly name: string; readonly position: number }[];
  readonly omitted: number;
}

/** Gateways of later releases read this from a broker as JSON, so fields can only be added. */
export interface BrokerReport {
  readonly replicas: readonly ReplicaReport[];
  /** For the replicas of which nothing else is known. */
  readonly logEnds: readonly { readonly partition: number; readonly logEnd: number }[];
  readonly subscribers: readonly Subscribers[];
}

export interface TopicGroup {
  readonly id: string;
  /** A group that the caller may not see is not listed, but its members must not be taken for readers. */
  readonly isVisible: boolean;
  readonly state: GroupState;
  /** Its lag includes the partitions with neither a commit nor an owner; see `awaitedTopics`. */
  readonly awaitsTopic: boolean;
  /** Null if unknown. */
  readonly stateAgeMs: number | null;
  readonly members: readonly (Pick<GroupMemberInfo, "member_id" | "client_id" | "host"> & {
    /** Its partitions of this topic. */
    readonly partitions: readonly number[];
    /** The wall-clock time at which it first got an assignment; null if unknown. */
    readonly assignedMs: number | null;
  })[];
  readonly commits: ReadonlyMap<number, { readonly offset: number }>;
}
