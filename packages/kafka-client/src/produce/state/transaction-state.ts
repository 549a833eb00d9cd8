/** The state machine of a transactional producer: its phase, epoch and sequences (PR13 to PR19). It does no I/O. */
import { fail, type Failure, failureOf } from "../../failure.ts";
import { type Sequencer, SEQUENCES } from "./sequencers.ts";

/**
 * "busy": InitProducerId or the end of a transaction is in progress. "in-doubt": the outcome of a commit is unknown,
 * and repeating the commit or initializing again resolves it. After "fatal", only initializing again is allowed.
 */
export type TransactionPhase = "uninitialized" | "busy" | "ready" | "open" | "in-doubt" | "fatal";

export interface ProducerEpoch {
  readonly producerId: number;
  readonly producerEpoch: number;
}

const ABORTED = failureOf("TRANSACTION_ABORTABLE", "the transaction was aborted");

export class TransactionState {
  phase: TransactionPhase = "uninitialized";
  /** The first failure of the transaction, which must then abort, or the fatal error. */
  failure: Failure | null = null;
  epoch: ProducerEpoch = { producerId: -1, producerEpoch: -1 };
  /** Whether the coordinator may have registered the transaction. An empty transaction ends without a request. */
  isStarted = false;
  /** A request with an unknown outcome could still arrive, and would then affect the next transaction. */
  needsNewEpoch = false;
  /** The next sequence by topic id and partition. */
  readonly #sequences = new Map<string, number>();

  /** Set while the transaction is being aborted, when nothing more should be sent. */
  get cancellation(): Failure | null {
    return this.phase === "busy" && this.failure !== null ? ABORTED : null;
  }

  acquire(partitionKey: string): Sequencer {
    const sequences = this.#sequences;
    // The epoch changes only between transactions, when no queue exists.
    const { epoch } = this;
    return {
      get identity() {
        return { ...epoch, baseSequence: sequences.get(partitionKey) ?? 0, isTransactional: true } as const;
      },
      settle(outcome, count) {
        if (outcome.ok) sequences.set(partitionKey, ((sequences.get(partitionKey) ?? 0) + count) % SEQUENCES);
        return "done";
      },
    };
  }

  startInit(): void {
    this.#expect("initialize", "uninitialized", "ready", "in-doubt", "fatal");
    this.phase = "busy";
  }

  begin(): void {
    this.#expect("begin a transaction", "ready");
    this.phase = "open";
  }

  /** Why records and offsets are not accepted now; null if they are. */
  writeRejection(): Failure | null {
    if (this.failure !== null) return this.failure;
    return this.phase === "open" ? null : this.#misuse("write outside a transaction");
  }

  /** A record or an offset of the transaction has failed. */
  onFailure(failure: Failure): void {
    this.needsNewEpoch = true;
    this.failure ??= { ...failure, sideEffects: "none" };
  }

  /** Stops accepting records. Returns false if there is nothing to end. */
  startEnd(intent: "commit" | "abort"): boolean {
    if (intent === "abort" && this.phase === "ready") return false;
    this.#expect(`${intent} a transaction`, "open", intent === "commit" ? "in-doubt" : "open");
    this.phase = "busy";
    if (intent === "abort") this.failure ??= ABORTED;
    return true;
  }

  /**
   * EndTxn has succeeded. From transaction version 2 on, it returns the next epoch (KIP-890). Returns false if the
   * producer must request one before its next transaction.
   */
  onEnded(next: ProducerEpoch | null): boolean {
    const hasNext = next !== null && next.producerId >= 0;
    if (!hasNext && this.needsNewEpoch && this.isStarted) return false;
    this.onReady(hasNext ? next : this.epoch);
    return true;
  }

  onReady({ producerId, producerEpoch }: ProducerEpoch): void {
    if (producerId !== this.epoch.producerId || producerEpoch !== this.epoch.producerEpoch) this.#sequences.clear();
    this.epoch = { producerId, producerEpoch };
    this.phase = "ready";
    this.failure = null;
    this.isStarted = false;
    this.needsNewEpoch = false;
  }

  /** EndTxn has failed for a commit. Returns true if the transaction can and must be aborted instead. */
  onCommitFailed(failure: Failure): boolean {
    if (failure.error === "TRANSACTION_ABORTABLE" && failure.sideEffects === "none") {
      this.onFailure(failure);
      return true;
    }
    if (failure.retriable) this.phase = "in-doubt";
    else this.onFatal(failure);
    return false;
  }

  onFatal(failure: Failure): void {
    this.phase = "fatal";
    this.failure = failure;
  }

  #expect(action: string, ...phases: readonly TransactionPhase[]): void {
    if (phases.includes(this.phase)) return;
    fail(this.phase === "fatal" ? this.failure! : this.#misuse(action));
  }

  #misuse(action: string): Failure {
    return failureOf("INVALID_TXN_STATE", `cannot ${action}: the producer's state is ${this.phase}`);
  }
}
