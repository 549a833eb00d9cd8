/**
 * An error as a value: the Kafka error name, a log message, whether a retry is safe, and details. The caller decides
 * how to handle it. Its HTTP form (status, hints with paths, field names) is defined in http-api.
 */
import { apiName } from "@vitrine/protocol";
import { type ErrorName, errorInfo, type NodeId, type SideEffects, sideEffectsOf } from "@vitrine/core";

/** Facts of the case, as far as they are known. */
export interface FailureFacts {
  readonly topic?: string;
  readonly partition?: number;
  /** How many the topic has. */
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
  /** Whether a majority of the controllers is there. */
  readonly quorum?: boolean;
  readonly controller?: NodeId;
  readonly minInsyncReplicas?: number;
  readonly maxMessageBytes?: number;
  readonly group?: string;
  readonly member?: string;
  readonly transactionalId?: string;
  readonly coordinator?: NodeId;
  /** Brokers that did not answer. */
  readonly unavailable?: readonly NodeId[];
  readonly producerEpoch?: number;
  readonly expectedProducerSeq?: number;
  /** Committed offsets that are gone: topic to partitions. */
  readonly deleted?: Readonly<Record<string, readonly number[]>>;
  /** Of an election: who leads, and who was to lead. */
  readonly from?: NodeId;
  readonly to?: NodeId;
}

/** What exactly, where Kafka's name says too little to know what to do. */
export type FailureReason =
  /** `near`: there is one that is called nearly so. */
  | { readonly kind: "unknown-topic"; readonly near: string | null }
  | { readonly kind: "outside-log" }
  /** The topic is compacted, and the record has no key. */
  | { readonly kind: "no-key" }
  | { readonly kind: "batch-too-large" }
  | { readonly kind: "disk-full" }
  /** The checksum of a stored batch is wrong. */
  | { readonly kind: "damaged-batch" }
  | { readonly kind: "no-good-copy"; readonly resumeOffset: number }
  /** A stored batch is as it was written, and cannot be unpacked. */
  | { readonly kind: "unreadable-batch" }
  /** Other records were written under this name before. */
  | { readonly kind: "identity-reused"; readonly name: string }
  /** A newer run of the program writes under its producer id. */
  | { readonly kind: "newer-run" }
  | { readonly kind: "records-missing" }
  /** A member's commit was refused; what it worked on is given again. */
  | { readonly kind: "member-not-committed" }
  /** This process holds no such member. */
  | { readonly kind: "member-gone" }
  | { readonly kind: "unknown-producer" }
  /** The transaction is its coordinator's to end. */
  | { readonly kind: "coordinated-transaction" };

export interface Failure extends FailureFacts {
  readonly error: ErrorName;
  /** What happened, and to what. */
  readonly message: string;
  /** The same may succeed later. */
  readonly retriable: boolean;
  /** Whether it changed anything. A repeat is safe when it is "none". */
  readonly sideEffects: SideEffects;
  readonly reason?: FailureReason;
}

/** Facts, and where the case differs from what Kafka's name says in general. */
export interface FailureDetails extends FailureFacts {
  readonly retriable?: boolean;
  readonly sideEffects?: SideEffects;
  readonly reason?: FailureReason;
}

export function failureOf(error: ErrorName, message: string, details: FailureDetails = {}): Failure {
  return { error, message, retriable: errorInfo(error).retriable, sideEffects: sideEffectsOf(error), ...details };
}

/** No broker has ever heard of the request: they are of an earlier release. */
export function unserved(apiKey: number): Failure {
  return failureOf(
    "UNSUPPORTED_VERSION",
    `the brokers do not support ${apiName(apiKey)} because they run an older release`,
  );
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

export function fail(failure: Failure): never {
  throw new KafkaError(failure);
}
