/** What the group rules know about one group at one time. */
import type { GroupMemberInfo } from "@vitrine/api";
import type { Obstacle } from "./finding.ts";
import type { Client } from "./clients.ts";

export interface TopicRetention {
  readonly name: string;
  readonly topicId: string;
  /** Whether retention or a request may delete unread records. */
  readonly canLoseRecords: boolean;
  /** Infinity if unlimited or unknown. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

/** A partition in which the group has committed an offset, or that a member is known to fetch. */
export interface Position {
  readonly topic: TopicRetention;
  readonly partition: number;
  /** Before the first commit, the offset at which the member began. */
  readonly committed: number;
  /** Null before the first commit. */
  readonly commitMs: number | null;
  readonly logStart: number;
  /** A clear removed the records below this offset, so they are not lost. */
  readonly cleared?: number;
  readonly lastStable: number;
  readonly end: number;
  readonly sizeBytes: number;
  readonly member: string | null;
  /** Whether the member still sends fetches. Undefined if that is unknown, or if there is no lag. */
  readonly isFetching?: boolean | undefined;
}

/** The members that subscribe to a topic or are assigned to it. Their ids are listed if others do not. */
export type Readers = "all" | "none" | "unknown" | readonly string[];

export type Expiry = "session-timeout" | "processing-timeout";

export interface MixedSubscriptions {
  /** One member for each subscription. */
  readonly services: readonly GroupMemberInfo[];
  readonly unread: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

export interface Member {
  readonly id: string;
  readonly client: Client;
  readonly isAssigned: boolean;
  /** 0 if unknown. */
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
}

export interface Membership {
  /** Always 0 on an attached cluster. */
  readonly generation: number;
  readonly members: readonly Member[];
  /** The topics of its members, or of the last one that joined. Empty if unknown. */
  readonly topics: readonly string[];
}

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
  readonly mixed?: MixedSubscriptions | undefined;
  /** What keeps the group from consuming a partition, or any partition of the topic. Absent if nothing does. */
  readonly obstacleAt?: (
    topic: string,
    partition?: number,
    options?: { includesDelays: boolean },
  ) => Obstacle | undefined;
  /** The timeout because of which a former member is known to have left. */
  readonly expiryOf: (member: string) => Expiry | undefined;
  /** The topics to which members subscribe and that do not exist. */
  readonly missingTopics: readonly string[];
  /** A topic's partitions that hold records, and in which the group has no committed offset. */
  unstarted(topic: string): readonly Pick<Position, "partition" | "logStart" | "end">[];
}
