/**
 * The messages between voters and observers: compact forms of Kafka's Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch
 * (54), Fetch (1) on the metadata partition, and FetchSnapshot (59). The broker maps them to the wire format, so raft
 * is independent of API versions.
 */
import type { ErrorName, NodeId, Offset, Uuid } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";

/** End offset (exclusive) of a snapshot, and the epoch of the last record below it. */
export interface SnapshotId {
  readonly endOffset: Offset;
  readonly epoch: number;
}

/**
 * Requests a vote or a pre-vote (KIP-595, KIP-996). A pre-vote carries the sender's current epoch, and a vote request
 * carries the new epoch.
 */
export interface VoteRequest {
  readonly type: "vote";
  readonly clusterId: string | null;
  readonly preVote: boolean;
  /** Kafka's ReplicaEpoch. */
  readonly candidateEpoch: number;
  readonly candidateId: NodeId;
  readonly candidateDirectoryId: Uuid;
  /** The recipient; -1 if unspecified. */
  readonly voterId: NodeId;
  /** ZERO_UUID if unspecified. */
  readonly voterDirectoryId: Uuid;
  /** Epoch of the last record of the candidate's log; 0 when it has none. */
  readonly lastEpoch: number;
  /** The candidate's log end. */
  readonly lastOffset: Offset;
}

export interface VoteResponse {
  readonly type: "vote";
  readonly error: ErrorName;
  readonly leaderEpoch: number;
  /** -1: unknown. */
  readonly leaderId: NodeId;
  readonly voteGranted: boolean;
  /** The voter abstains, but would otherwise have granted the vote (R62). */
  readonly isEndorsed?: true;
}

/** Announces a new leader, and then serves as its heartbeat to voters that do not fetch (KAFKA-16536). */
export interface BeginQuorumEpochRequest {
  readonly type: "beginQuorumEpoch";
  readonly clusterId: string | null;
  readonly leaderId: NodeId;
  readonly leaderEpoch: number;
  readonly voterId: NodeId;
  readonly voterDirectoryId: Uuid;
}

export interface BeginQuorumEpochResponse {
  readonly type: "beginQuorumEpoch";
  readonly error: ErrorName;
  readonly leaderEpoch: number;
  readonly leaderId: NodeId;
}

/**
 * Announces a leader's resignation. The first successor starts an election immediately, and each of the others slightly
 * later.
 */
export interface EndQuorumEpochRequest {
  readonly type: "endQuorumEpoch";
  readonly clusterId: string | null;
  readonly leaderId: NodeId;
  readonly leaderEpoch: number;
  /** Voters by their log end, most caught up first. Kafka's PreferredCandidates. */
  readonly preferredSuccessors: readonly NodeId[];
}

export interface EndQuorumEpochResponse {
  readonly type: "endQuorumEpoch";
  readonly error: ErrorName;
  readonly leaderEpoch: number;
  readonly leaderId: NodeId;
}

/** A replica's fetch. A voter's fetchOffset is its acknowledgement: everything below it is on the voter's disk. */
export interface FetchRequest {
  readonly type: "fetch";
  readonly clusterId: string | null;
  /** -1 is a reader that is not a replica, which is served only below the high watermark. */
  readonly replicaId: NodeId;
  readonly replicaDirectoryId: Uuid;
  /** The sender's disk is not healthy, or its host is unfit (R52, R53). */
  readonly avoidsLeadership?: boolean;
  /** -1: unknown. */
  readonly currentLeaderEpoch: number;
  readonly fetchOffset: Offset;
  /** Epoch of the record before fetchOffset; 0 when the log is empty. */
  readonly lastFetchedEpoch: number;
  /**
   * The follower's high watermark. The leader responds immediately if its own is higher (KIP-1166). -1: unknown, and
   * any value is wanted; null: not used.
   */
  readonly highWatermark: number | null;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
}

export interface FetchResponse {
  readonly type: "fetch";
  readonly error: ErrorName;
  readonly leaderEpoch: number;
  readonly leaderId: NodeId;
  /** -1 in errors. */
  readonly highWatermark: number;
  readonly logStartOffset: number;
  /** Whole batches, in order; empty with an error, a diverging epoch or a snapshot id. */
  readonly batches: readonly Batch[];
  /**
   * The leader's largest epoch at or below the requested one, and its end offset. The follower truncates and fetches
   * again.
   */
  readonly divergingEpoch: { readonly epoch: number; readonly endOffset: Offset } | null;
  /** Set if the leader has deleted the requested records. The follower must download this snapshot. */
  readonly snapshotId: SnapshotId | null;
}

export interface FetchSnapshotRequest {
  readonly type: "fetchSnapshot";
  readonly clusterId: string | null;
  readonly replicaId: NodeId;
  readonly currentLeaderEpoch: number;
  readonly snapshotId: SnapshotId;
  /** Byte position to read from. */
  readonly position: number;
  readonly maxBytes: number;
}

export interface FetchSnapshotResponse {
  readonly type: "fetchSnapshot";
  readonly error: ErrorName;
  readonly leaderEpoch: number;
  readonly leaderId: NodeId;
  readonly snapshotId: SnapshotId;
  /** The total size of the snapshot. */
  readonly sizeBytes: number;
  readonly position: number;
  readonly bytes: Uint8Array;
}

export type RaftRequest =
  | VoteRequest
  | BeginQuorumEpochRequest
  | EndQuorumEpochRequest
  | FetchRequest
  | FetchSnapshotRequest;

export type RaftResponse =
  | VoteResponse
  | BeginQuorumEpochResponse
  | EndQuorumEpochResponse
  | FetchResponse
  | FetchSnapshotResponse;
