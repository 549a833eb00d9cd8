/**
 * A test model of a data partition: validates transactional writes and applies markers (Kafka's ProducerAppendInfo).
 */
import { expect } from "vitest";
import type { Delivery, Producer } from "./test-transactions.ts";

/** What a client did between a begin and an end. */
export interface ClientTransaction {
  /** What the client asked for; null = nothing yet. */
  commits: boolean | null;
  isAcknowledged: boolean;
  /** What became of its records, in every partition. */
  readonly outcomes: Set<"committed" | "aborted">;
}

interface ProducerState {
  epoch: number;
  coordinatorEpoch: number;
  /** Whose records have no marker yet. */
  open: ClientTransaction | null;
}

export class TestPartition {
  readonly #producers = new Map<number, ProducerState>();

  /** Whether the producer may write. */
  append({ id, epoch }: Producer, transaction: ClientTransaction): boolean {
    const state = this.#stateOf(id);
    if (epoch < state.epoch) return false;
    // Else records of two transactions would share one marker.
    if (state.open) expect(state.open).toBe(transaction);
    state.epoch = epoch;
    state.open = transaction;
    return true;
  }

  /** Whether the coordinator may take it as done. */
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

  /** Transactions that hold readers up. */
  get openCount(): number {
    return [...this.#producers.values()].filter(({ open }) => open !== null).length;
  }

  #stateOf(producerId: number): ProducerState {
    let state = this.#producers.get(producerId);
    if (!state) this.#producers.set(producerId, (state = { epoch: -1, coordinatorEpoch: -1, open: null }));
    return state;
  }
}
