/** The format of the files in `recorded/`: a header, and then one change per line. */
import type { GroupState } from "@vitrine/api";

export interface TimelineHeader {
  /** The name of its topic and its group. */
  readonly name: string;
  readonly partitions: number;
  readonly seconds: number;
  /** The consumers' settings that are not at their defaults. */
  readonly settings: Readonly<Record<string, unknown>>;
  /** If the topic has transactions, the offsets that hold records. */
  readonly records?: readonly number[];
}

export interface TimelineGroup {
  readonly id: string;
  readonly state: GroupState;
  readonly generation: number;
  readonly lastTopics: readonly string[];
  readonly members: readonly TimelineMember[];
}

/** Members are numbered in the order of their appearance. */
export type TimelineMember = readonly [
  id: number,
  assigned: readonly number[],
  sessionTimeoutMs: number,
  rebalanceTimeoutMs: number,
];

/** Times are milliseconds since the start. */
export type TimelineChange =
  | readonly [ms: number, "group", TimelineGroup]
  | readonly [ms: number, "deleted", id: string]
  | readonly [ms: number, "commit", offsets: readonly (readonly [partition: number, offset: number, ms: number])[]]
  | readonly [ms: number, "log", partition: number, logStart: number, end: number, lastStable: number]
  | readonly [ms: number, "rejected", batches: number, error: string | null]
  | readonly [ms: number, "requested", missingTopic: string, isRequested: boolean];
