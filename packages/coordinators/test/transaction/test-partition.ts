/**
 * A test model of a data partition: validates transactional writes and applies markers (Kafka's ProducerAppendInfo).
 */
import { expect } from "vitest";
import type { Delivery, Producer } from "./test-transactions.ts";

/** One transaction, as its client sees it. */
export interface ClientTransaction {
  /** The outcome that the client requested; null before EndTxn. */
  commits: boolean | null;
  isAcknowledged: boolean;
  /** The outcomes of its records, over all partitions. */
  readonly outcomes: Set<"committed" | "aborted">;
}

interface ProducerState {
  epoch: number;
  coordinatorEpoch: number;
  /** The transaction whose records have no marker yet. */
  open: ClientTransaction | null;
}

export class TestPartition {
  readonly #producers = new Map<number, ProducerState>();

  /** Whether the producer may write. */
  append({ id, epoch }: Producer, transaction: ClientTransaction): boolean {
    const state = this.#stateOf(id);
    if (epoch < state.epoch) return false;
    // Otherwise the records of two transactions would share one marker.
    if (state.open) expect(state.open).toBe(transaction);
    state.epoch = epoch;
    state.open = transaction;
    return true;
  }

  /** Applies a marker. Returns whether the coordinator may treat it as written. */
  mark({ producerId, producerEpoch, coordinatorEpoch, transactionVersion, commits }: Delivery): boolean {
    const state = this.#stateOf(producerId);
    if (coordinatorEpoch < state.coordinatorEpoch) return false;
    const isLate = producerEpoch < state.epoch;
    const isRepeated = transactionVersion >= 2 && producerEpoch === state.epoch;
    if (isLate || isRepeated) return true;
    state.open?.outcomes.add(commits ? "committed" : "aborted");
    state.open = null;
    state.epoch = producerEpoch;
    state.coordinatorEpoch = coordinatorEpoch;
    return true;
  }

  /** The number of open transactions, which block read_committed consumers. */
  get openCount(): number {
    return [...this.#producers.values()].filter(({ open }) => open !== null).length;
  }

  #stateOf(producerId: number): ProducerState {
    return this.#producers.getOrInsertComputed(producerId, () => ({ epoch: -1, coordinatorEpoch: -1, open: null }));
  }
}
