import type { NodeId, Offset, Random, Uuid } from "@vitrine/core";
import type { Batch, SnapshotFile } from "@vitrine/storage/log";

/** Quorum timings in milliseconds. Names follow Kafka's `controller.quorum.*` settings. */
export interface RaftTimings {
  /**
   * `controller.quorum.election.timeout.ms`: how long an election may take, and how long a voter without a leader waits
   * before starting one. Random jitter extends it to at most twice this value.
   */
  readonly electionTimeoutMs: number;
  /** How long the first pre-votes after a start wait for every voter (R67). Default: the election timeout. */
  readonly startWaitMs?: number;
  /**
   * `controller.quorum.fetch.timeout.ms`: a follower starts a pre-vote after this long without a successful fetch. A
   * leader resigns if a majority has not fetched for 1.5 times this value.
   */
  readonly fetchTimeoutMs: number;
  /** `controller.quorum.election.backoff.max.ms`. */
  readonly backoffMaxMs: number;
  /** `controller.quorum.request.timeout.ms`. A fetch's timeout also includes its maximum wait. */
  readonly requestTimeoutMs: number;
  /** How long a leader may park a fetch. */
  readonly fetchMaxWaitMs: number;
  /** The wall clock time at which the monotonic clock was 0. With it, idle fetches end together (R14). */
  readonly clockOriginMs?: number | undefined;
  /** `controller.quorum.retry.backoff.ms`: the backoff after a failed request. */
  readonly retryBackoffMs: number;
  /**
   * When the leader is known to be down, the voter of rank k delays its election by k times this value, which avoids
   * most split votes.
   */
  readonly electionStaggerMs: number;
}

export const DEFAULT_RAFT_TIMINGS: RaftTimings = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  backoffMaxMs: 1000,
  requestTimeoutMs: 2000,
  fetchMaxWaitMs: 500,
  retryBackoffMs: 20,
  electionStaggerMs: 30,
};

export interface RaftLimits {
  /** Soft size limit of a fetch response, which contains at least one batch. */
  readonly fetchMaxBytes: number;
  readonly snapshotChunkBytes: number;
  /** A larger proposal is rejected entirely with RECORD_LIST_TOO_LARGE (KAFKA-14204). */
  readonly proposalMaxBytes: number;
  /** Maximum size of a downloaded snapshot, which bounds memory. */
  readonly snapshotMaxBytes: number;
  /** Maximum number of fetches parked at a leader. Further fetches are served without waiting for new data. */
  readonly parkedFetchesMax: number;
  /** Number of records retained below a snapshot, so that a slightly lagging follower need not download it. */
  readonly recordsRetainedBelowSnapshot: number;
  /** Maximum number of tracked observers. The least recently seen is evicted first. */
  readonly observersMax: number;
}

export const DEFAULT_RAFT_LIMITS: RaftLimits = {
  fetchMaxBytes: 1024 * 1024,
  snapshotChunkBytes: 1024 * 1024,
  proposalMaxBytes: 8 * 1024 * 1024,
  snapshotMaxBytes: 1024 * 1024 * 1024,
  parkedFetchesMax: 1000,
  recordsRetainedBelowSnapshot: 10_000,
  observersMax: 1000,
};

export interface RaftConfig {
  readonly nodeId: NodeId;
  readonly directoryId: Uuid;
  /** Requests for another cluster are rejected; null disables the check. */
  readonly clusterId: string | null;
  /** Ids of the voters; a node that is not among them is an observer. */
  readonly voters: readonly NodeId[];
  /** The cluster is known to exist already, so an empty log indicates data loss (R60). Defaults to false. */
  readonly isEstablished?: boolean;
  readonly timings: RaftTimings;
  readonly limits: RaftLimits;
  readonly random: Random;
  /** Builds the LeaderChange control batch. This package does not know the record format. */
  readonly makeLeaderChangeBatch: (change: LeaderChange) => Batch;
  /** Returns an id that is unique among all reads of this store. */
  readonly nextReadId: () => number;
  /** Verifies a downloaded snapshot's CRC and format. Returns the error message, or null. */
  readonly checkSnapshot: (snapshot: SnapshotFile) => string | null;
}

export interface LeaderChange {
  readonly epoch: number;
  readonly baseOffset: Offset;
  readonly leaderId: NodeId;
  readonly voters: readonly NodeId[];
  /** Voters whose votes made the majority, this node included. */
  readonly grantingVoters: readonly NodeId[];
  readonly nowMs: number;
}
