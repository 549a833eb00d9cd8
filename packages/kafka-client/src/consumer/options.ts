/** The settings and callbacks of a `Consumer`. */
import type { ErrorName, TopicPartition } from "@vitrine/core";
import type { AssignorName, CustomAssignor, GroupProtocol } from "@vitrine/kafka-client/group-member";
import type { Committed } from "../groups/fetch-offsets.ts";
import type { ReadBatch } from "../read/decode.ts";
import type { OffsetReset, TakeLimits } from "./state/types.ts";

/** `isolation.level`: `read_committed` or `read_uncommitted`. */
export type Isolation = "committed" | "uncommitted";

export interface ConsumerOptions<Bytes = Uint8Array> {
  /** Required for `subscribe`, `commit` and `committed`. */
  readonly groupId?: string;
  /** `group.instance.id` of a static member (KIP-345). */
  readonly instanceId?: string | null;
  /** Default: `classic`. */
  readonly groupProtocol?: GroupProtocol;
  /** Classic protocol only. Default: all. `cooperative-sticky` alone selects cooperative rebalancing. */
  readonly assignors?: readonly AssignorName[];
  /** Replaces `assignors`; classic protocol only. */
  readonly customAssignor?: CustomAssignor;
  /** `group.remote.assignor`; consumer protocol only. */
  readonly serverAssignor?: string | null;
  /** Default: 45 s. */
  readonly sessionTimeoutMs?: number;
  /**
   * Default: a third of the session timeout, and at most 3 s. With the consumer protocol, the coordinator sets the
   * interval, and this can only shorten it.
   */
  readonly heartbeatIntervalMs?: number;
  /** The member leaves if neither `poll` nor `keepAlive` is called for this long. Default: 5 minutes. */
  readonly maxPollIntervalMs?: number;
  /** Where to start without a committed offset, or beyond the end of the log. Default: `earliest`. */
  readonly offsetReset?: OffsetReset;
  /** Default: `committed`. */
  readonly isolation?: Isolation;
  /** The size of one leader's response. Default: 1 MiB. */
  readonly fetchMaxBytes?: number;
  /** How long a prefetch waits at the leader for records. Default: 500 ms. */
  readonly fetchMaxWaitMs?: number;
  /**
   * Fetches are sent while the buffered records take less memory than this (CO4). Default: 4 MiB. With 0, the consumer
   * fetches only during `poll`, and holds no records in between (CO13).
   */
  readonly prefetchBytes?: number;
  /** Decodes a batch. Default: `readRecords`, whose keys and values are views of the response. */
  readonly readBatch?: ReadBatch<Bytes>;
  /** Takes this process's own writes from their acknowledgements, without a fetch (CO17). */
  readonly takesEchoes?: boolean;
  /** Keeps fetches off the connection that this process produces on, where they would wait behind its writes. */
  readonly dedicatedConnection?: boolean;
  /**
   * An attached cluster is fetched from by topic name, so a response may come from a recreated topic before the
   * metadata shows that. This confirms the topic id with the leader whenever that is plausible.
   */
  readonly verifyTopicIds?: boolean;
  /** Whether the group last read an earlier topic of this name. The partition then starts at its first record. */
  readonly wasRecreated?: (at: TopicPartition, topicId: string, commit: Committed | undefined) => Promise<boolean>;
}

export interface PollOptions extends TakeLimits {
  readonly timeoutMs: number;
  /** Ends the poll without records. */
  readonly signal?: AbortSignal;
  /** Overrides the consumer's isolation level. Only without prefetching. */
  readonly isolation?: Isolation;
}

/**
 * Callbacks run when the group changes, which may be while the application processes the result of a poll. An error
 * that one of them throws is thrown by the next `poll`.
 */
export interface RebalanceListener {
  /**
   * Called after every rebalance. The added partitions are not read until it has finished, so it may seek (CO11).
   * `userData` is from the leader's custom assignor.
   */
  onAssigned?(
    added: readonly TopicPartition[],
    assigned: readonly TopicPartition[],
    userData?: Uint8Array,
  ): Promise<void> | void;
  /** The member owns the partitions, and can commit, until this has finished or the timeout has passed (CO12). */
  onRevoked?(partitions: readonly TopicPartition[], timeoutMs: number): Promise<void> | void;
  /** The partitions may already have another owner, so their offsets cannot be committed. */
  onLost?(partitions: readonly TopicPartition[], reason: string): Promise<void> | void;
  /** The membership has ended, and all partitions are lost. `error` is null after `close` and after a poll timeout. */
  onEnded?(error: ErrorName | null, reason: string): void;
}

/** Identifies a member to the coordinator when a transaction commits its offsets (KIP-447). */
export interface ConsumerGroupMetadata {
  readonly groupId: string;
  readonly memberId: string;
  /** With the consumer protocol, the member epoch. */
  readonly generation: number;
  readonly instanceId: string | null;
}
