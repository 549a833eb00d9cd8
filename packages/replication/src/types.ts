/** Types shared within this package: the inputs and outputs of a partition. */
import type { BatchMetadata, ErrorName, NodeId, Offset, PartitionIndex, Uuid } from "@vitrine/core";

/** A partition's state in the metadata image (PartitionRegistration in Kafka). */
export interface PartitionAssignment {
  /** -1: no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** Eligible leader replicas (KIP-966). */
  readonly elr: readonly NodeId[];
  /** 0 = recovered, 1 = recovering from an unclean election. */
  readonly leaderRecoveryState: number;
  /** A reassignment is copying the only replica, and no copy is in the ISR or the ELR. */
  readonly awaitsSecondReplica?: boolean;
}

/** A broker's state in the metadata image, which determines whether it may join an ISR (KIP-841, KIP-903). */
export interface BrokerLiveness {
  readonly epoch: number;
  readonly fenced: boolean;
  readonly shuttingDown: boolean;
  /** Its disk is stalled, or is recovering from a stall. */
  readonly stalled?: boolean;
}

export type Liveness = ReadonlyMap<NodeId, BrokerLiveness>;

/** -1 all, 0 none, 1 leader. */
export type Acks = -1 | 0 | 1;

/** One item of an AlterPartition request; the broker adds its own id and epoch and groups items by topic. */
export interface AlterPartitionItem {
  readonly topicId: Uuid;
  readonly partitionIndex: PartitionIndex;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  /** Proposed ISR. Broker epoch -1 skips the controller's check (used where the epoch is not known). */
  readonly newIsrWithEpochs: readonly { readonly brokerId: NodeId; readonly brokerEpoch: number }[];
  readonly leaderRecoveryState: number;
}

/** The controller's response to one AlterPartitionItem, or the reason why there is none. */
export type AlterPartitionOutcome =
  | {
      readonly ok: true;
      readonly leaderId: NodeId;
      readonly leaderEpoch: number;
      readonly isr: readonly NodeId[];
      readonly partitionEpoch: number;
      readonly leaderRecoveryState: number;
    }
  /** A top-level or partition error from the controller, or "no-response" if the request failed or timed out. */
  | { readonly ok: false; readonly error: ErrorName | "no-response" };

export interface LeaderAppend {
  /** One whole batch. Base offset and leader epoch are patched in place. */
  readonly bytes: Uint8Array;
  /** Read from the header; the caller has checked the CRC, the size and the records. */
  readonly meta: BatchMetadata;
  readonly acks: Acks;
  /** Rejects the append unless the partition is still in this leader epoch; absent = any. */
  readonly expectedLeaderEpoch?: number;
  /** Monotonic. */
  readonly nowMs: number;
}

/** A marker that a transaction coordinator sends to a partition leader (WriteTxnMarkers). */
export interface TransactionMarkerSpec {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  /** True for a commit marker, false for an abort marker. */
  readonly commits: boolean;
  /** The coordinator's `transaction.version`. From version 2, a marker bumps the producer epoch (KIP-890). */
  readonly transactionVersion: number;
  /** Monotonic. */
  readonly nowMs: number;
}

export type AppendResult =
  | {
      readonly ok: true;
      readonly baseOffset: Offset;
      /** Inclusive. */
      readonly lastOffset: Offset;
      /** acks=all is satisfied once the high watermark is at or above this. */
      readonly requiredOffset: Offset;
      readonly leaderEpoch: number;
      /**
       * The batch was in the log already (idempotent producer); nothing was appended, the offsets are the original
       * ones.
       */
      readonly duplicate: boolean;
      /** The batch's max timestamp as stored in the log. For a duplicate, that of the original write. */
      readonly maxTimestampMs: number;
    }
  | { readonly ok: false; readonly error: ErrorName; readonly message: string };

/** The status of a parked acks=all write. */
export type ProduceStatus =
  | { readonly kind: "waiting" }
  | { readonly kind: "done" }
  | { readonly kind: "error"; readonly error: ErrorName };

/** A follower's fetch of one partition, as the leader sees it. */
export interface FollowerFetch {
  readonly replicaId: NodeId;
  /** The follower's broker epoch; -1 if unspecified. */
  readonly brokerEpoch: number;
  readonly fetchOffset: Offset;
  /** The follower's log is durable up to this offset. Defaults to the fetch offset, as in Kafka. */
  readonly durableEndOffset?: Offset;
  /** Epoch of the last record below fetchOffset; -1 = empty log. */
  readonly lastFetchedEpoch: number;
  /** -1 = not checked. */
  readonly currentLeaderEpoch: number;
  readonly logStartOffset: Offset;
}

/** A leader epoch and its exclusive end offset. Both are -1 if the log has no epochs. */
export interface DivergingEpoch {
  readonly epoch: number;
  readonly endOffset: number;
}

export type FetchCheck =
  /** Read from fetchOffset up to `readableEnd`. */
  | { readonly kind: "ok"; readonly readableEnd: Offset }
  | { readonly kind: "diverging"; readonly diverging: DivergingEpoch }
  | { readonly kind: "error"; readonly error: ErrorName };

/** One partition of a follower's fetch request. */
export interface FollowerFetchPosition {
  readonly fetchOffset: Offset;
  readonly lastFetchedEpoch: number;
  readonly durableEndOffset: Offset;
  readonly currentLeaderEpoch: number;
  readonly logStartOffset: Offset;
}

/** One partition of a fetch response, as the follower receives it. */
export interface FetchedData {
  readonly error: ErrorName;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  /** Null or epoch -1: not diverging. */
  readonly divergingEpoch: { readonly epoch: number; readonly endOffset: number } | null;
  /** Present if the fetch offset is below the leader's purged or compacted offset (F22, F23). */
  readonly purged?:
    | { readonly upTo: number; readonly isLeaderDamaged: boolean; readonly cleanedTo: number }
    | undefined;
  /** Concatenated record batches; null or empty if there are none. */
  readonly records: Uint8Array | null;
}

/** How a follower handled a response. */
export type FetchOutcome =
  /** `advanced` is true if batches were appended, in which case the leader may have more. */
  | { readonly kind: "applied"; readonly advanced: boolean }
  /** The log was truncated. Fetch again immediately. */
  | { readonly kind: "truncated" }
  /** The response is stale, because the epoch, position or role has changed. It was ignored. */
  | { readonly kind: "stale" }
  /** Fetch again after a backoff. */
  | { readonly kind: "retry"; readonly error: ErrorName }
  /** The partition cannot keep following without losing committed records; see the `failed` effect. */
  | { readonly kind: "failed"; readonly reason: string };

/** One replica as its leader sees it, for the console. */
export interface ReplicaView {
  readonly replicaId: NodeId;
  readonly inIsr: boolean;
  /** null: no fetch in this leader epoch. */
  readonly logEndOffset: number | null;
  readonly durableEndOffset: number | null;
  /** Milliseconds since it was last caught up; 0 for the leader, null = never in this epoch. */
  readonly behindMs: number | null;
}

/** A follower that a consumer may read from instead of the leader. */
export interface ReadCandidate {
  readonly replicaId: NodeId;
  readonly logEndOffset: number;
  /** Milliseconds since it was last caught up. */
  readonly behindMs: number;
}

export type OffsetResult =
  | { readonly ok: true; readonly offset: Offset }
  | { readonly ok: false; readonly error: ErrorName };
