/**
 * Producer ids and sequences (KIP-98), which let a batch be resent without duplicates after a lost response. A leader
 * accepts a producer's batches only in sequence, so a queue holds its sequencer exclusively while it has records. The
 * partition's next queue reuses that sequencer, which keeps the leader's producer state small.
 */
import { LruMap } from "@vitrine/core";
import type { BatchIdentity, ProduceOutcome } from "../delivery.ts";

/** Sequences wrap around to 0 here. */
export const SEQUENCES = 2 ** 31;
/** Partitions whose sequencers are kept. Others continue under a new producer id. */
const PARTITIONS_MAX = 10_000;

/** The leader has lost the producer's state, or has a different one. */
const STATE_LOST: ReadonlySet<string> = new Set([
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "INVALID_PRODUCER_EPOCH",
]);
/** Before Apache Kafka 3.0, idempotence needed the `IDEMPOTENT_WRITE` permission (KIP-679). */
const NOT_ALLOWED = "CLUSTER_AUTHORIZATION_FAILED";

/** Assigns identities to the batches of one partition, one batch at a time. */
export interface Sequencer {
  /** The identity of the next batch; null if the cluster does not allow idempotence. */
  readonly identity: BatchIdentity | null;
  /** Applies a batch's final outcome. "resend": nothing was written, and the new identity may succeed. */
  settle(outcome: ProduceOutcome, count: number): "done" | "resend";
}

class IdempotentSequencer implements Sequencer {
  readonly #pool: SequencerPool;
  #producerId: number;
  #sequence = 0;
  /** A copy of the pool's flag, which another partition may clear while this one has a batch in flight. */
  #isIdempotent: boolean;

  constructor(pool: SequencerPool) {
    this.#pool = pool;
    this.#isIdempotent = pool.isIdempotent;
    this.#producerId = pool.newProducerId();
  }

  get identity(): BatchIdentity | null {
    if (!this.#isIdempotent) return null;
    return { producerId: this.#producerId, producerEpoch: 0, baseSequence: this.#sequence };
  }

  settle(outcome: ProduceOutcome, count: number): "done" | "resend" {
    if (outcome.ok) {
      this.#sequence = (this.#sequence + count) % SEQUENCES;
      return "done";
    }
    const { error, sideEffects } = outcome.failure;
    const isIdentityRejected = error === NOT_ALLOWED || STATE_LOST.has(error);
    if (sideEffects === "none" && !isIdentityRejected) return "done";
    if (!this.#isIdempotent) return "done";
    // The sequence that the leader expects is unknown.
    this.#producerId = this.#pool.newProducerId();
    this.#sequence = 0;
    if (error === NOT_ALLOWED) this.#isIdempotent = this.#pool.isIdempotent = false;
    // Under a new producer id, a batch that is already in the log would be written twice. Only a sequence error rules
    // that out: the leader knows this producer, and would have recognized its last batch.
    if (sideEffects !== "none" && error !== "OUT_OF_ORDER_SEQUENCE_NUMBER") return "done";
    return isIdentityRejected ? "resend" : "done";
  }
}

/** The sequencers of a producer without a transactional id. */
export class SequencerPool {
  isIdempotent = true;
  readonly newProducerId: () => number;
  /** Unused sequencers, by topic id and partition. */
  readonly #free = new LruMap<string, Sequencer[]>(PARTITIONS_MAX);

  constructor(newProducerId: () => number) {
    this.newProducerId = newProducerId;
  }

  acquire(partitionKey: string): Sequencer {
    const free = this.#free.get(partitionKey);
    const sequencer = free?.pop() ?? new IdempotentSequencer(this);
    if (free?.length === 0) this.#free.delete(partitionKey);
    return sequencer;
  }

  release(partitionKey: string, sequencer: Sequencer): void {
    const free = this.#free.get(partitionKey);
    if (free !== undefined) free.push(sequencer);
    else this.#free.set(partitionKey, [sequencer]);
  }
}
