/** What the group rules know about one group at one time. */
import type { Membership } from "./early-exits.ts";

export interface TopicRetention {
  readonly name: string;
  readonly topicId: string;
  /** Whether retention or a request may delete unread records. */
  readonly canLoseRecords: boolean;
  /** Infinity if unlimited or unknown. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

/** A partition in which the group has committed an offset. */
export interface Position {
  readonly topic: TopicRetention;
  readonly partition: number;
  readonly committed: number;
  readonly commitMs: number;
  readonly logStart: number;
  readonly lastStable: number;
  readonly end: number;
  readonly sizeBytes: number;
  readonly member: string | null;
}

/** The members that subscribe to a topic or are assigned to it. Their ids are listed if others do not. */
export type Readers = "all" | "none" | "unknown" | readonly string[];

export interface GroupFacts {
  readonly id: string;
  /** When its offsets were read. An attached cluster's groups are polled in turn. */
  readonly atMs: number;
  readonly members: number;
  readonly membership: Membership;
  readonly isRebalancing: boolean;
  readonly hasCoordinator: boolean;
  readonly positions: readonly Position[];
  /** Some positions are missing, because their leaders have not reported yet. */
  readonly isIncomplete?: boolean;
  /** For each topic with committed offsets. */
  readonly readers: ReadonlyMap<string, Readers>;
  /** Whether a former member is known to have left because of a timeout. */
  readonly hasExpired: (member: string) => boolean;
  /** The topics to which members subscribe and that do not exist. */
  readonly missingTopics: readonly string[];
  /** A topic's partitions that hold records, if the group has no committed offset in it. */
  unstarted(topic: string): readonly Pick<Position, "partition" | "logStart" | "end">[];
}
