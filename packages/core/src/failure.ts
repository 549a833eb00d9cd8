/**
 * An error as a value: the Kafka error name, a log message, whether a retry is safe, and details. The Kafka client
 * creates it, and `api` gives it its HTTP form (status, hints with paths, field names).
 */
import type { ErrorName } from "./errors.ts";
import type { NodeId } from "./ids.ts";
import type { SideEffects } from "./side-effects.ts";

/** The resources and cluster state that a failure concerns, where known. */
export interface FailureContext {
  readonly topic?: string;
  readonly partition?: number;
  /** The topic's partition count. */
  readonly partitions?: number;
  readonly offset?: number;
  /** First offset that can be read. */
  readonly logStart?: number;
  /** First offset that cannot be read yet. */
  readonly end?: number;
  readonly leader?: NodeId;
  readonly leaderEpoch?: number;
  readonly isr?: readonly NodeId[];
  readonly replicas?: readonly NodeId[];
  /** Whether a majority of the controllers is reachable. */
  readonly quorum?: boolean;
  readonly controller?: NodeId;
  readonly minInsyncReplicas?: number;
  readonly maxMessageBytes?: number;
  readonly group?: string;
  readonly member?: string;
  readonly transactionalId?: string;
  readonly coordinator?: NodeId;
  /** Brokers that did not respond. */
  readonly unavailable?: readonly NodeId[];
  readonly producerEpoch?: number;
  readonly expectedProducerSeq?: number;
  /** The partitions whose committed offsets were deleted, by topic. */
  readonly deleted?: Readonly<Record<string, readonly number[]>>;
  /** For an election: the current leader and the intended one. */
  readonly from?: NodeId;
  readonly to?: NodeId;
}

/** Where the latest record of a key is. */
interface CurrentVersion {
  readonly topicId: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch: number;
}

/** Distinguishes causes that share a Kafka error but need different handling. */
export type FailureReason =
  /** `near`: an existing topic with a similar name. */
  | { readonly kind: "unknown-topic"; readonly near: string | null }
  | { readonly kind: "outside-log" }
  /** The topic is compacted, and the record has no key. */
  | { readonly kind: "no-key" }
  | { readonly kind: "batch-too-large" }
  | { readonly kind: "disk-full" }
  | { readonly kind: "withdrawn" }
  /** The checksum of a stored batch is wrong. */
  | { readonly kind: "damaged-batch" }
  | { readonly kind: "no-good-copy"; readonly resumeOffset: number }
  /** A stored batch is intact, but cannot be decoded. */
  | { readonly kind: "unreadable-batch" }
  | { readonly kind: "missing-codec" }
  /** The idempotency key was already used for different records. */
  | { readonly kind: "identity-reused"; readonly name: string }
  /** A record's condition is false. `current` is null if its key has no value. */
  | { readonly kind: "mismatch"; readonly current: CurrentVersion | null }
  /** A record's condition cannot be checked yet. */
  | { readonly kind: "undecided" }
  /** A newer instance of the producer has fenced this one. */
  | { readonly kind: "newer-run" }
  | { readonly kind: "records-missing" }
  /** A member's commit was rejected, so its records are delivered again. */
  | { readonly kind: "member-not-committed" }
  /** This process holds no such member. */
  | { readonly kind: "member-gone" }
  | { readonly kind: "unknown-producer" }
  /** The transaction is not hanging, so only its coordinator may end it. */
  | { readonly kind: "coordinated-transaction" };

export interface Failure extends FailureContext {
  readonly error: ErrorName;
  readonly message: string;
  /** Whether the same request may succeed later. */
  readonly retriable: boolean;
  /** Whether the request changed anything. A retry is safe if this is "none". */
  readonly sideEffects: SideEffects;
  readonly reason?: FailureReason;
}

/** Thrown by operations whose result cannot carry a `Failure`. */
export class KafkaError extends Error {
  override readonly name = "KafkaError";
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}
