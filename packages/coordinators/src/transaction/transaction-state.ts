/**
 * The transaction states that the log can store, with Kafka's names, their numeric ids and the valid transitions
 * (`TransactionState.java`). Kafka has two more that are never written: `Dead` (the id is expiring) and
 * `PrepareEpochFence` (an open transaction is about to be aborted with a new epoch). Here, neither outlasts a decision.
 */
export type TransactionState =
  | "Empty"
  | "Ongoing"
  | "PrepareCommit"
  | "PrepareAbort"
  | "CompleteCommit"
  | "CompleteAbort";

/** Indexed by the state's id. */
const STATES: readonly TransactionState[] = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
];

const VALID_PREVIOUS_STATES: Readonly<Record<TransactionState, readonly TransactionState[]>> = {
  Empty: ["Empty", "CompleteCommit", "CompleteAbort"],
  Ongoing: ["Ongoing", "Empty", "CompleteCommit", "CompleteAbort"],
  PrepareCommit: ["Ongoing"],
  // Transactions v2 allow an abort without an ongoing transaction.
  PrepareAbort: ["Ongoing", "Empty", "CompleteCommit", "CompleteAbort"],
  CompleteCommit: ["PrepareCommit"],
  CompleteAbort: ["PrepareAbort"],
};

export function isValidTransition(from: TransactionState, to: TransactionState): boolean {
  return VALID_PREVIOUS_STATES[to].includes(from);
}

/** The state's number in records. */
export function stateNumber(state: TransactionState): number {
  return STATES.indexOf(state);
}

/** Returns null for a state that the log cannot store. */
export function stateOfNumber(number: number): TransactionState | null {
  return STATES[number] ?? null;
}

/** Whether a filter of ListTransactions may name this state. */
export function isTransactionState(name: string): boolean {
  return (STATES as readonly string[]).includes(name) || name === "Dead" || name === "PrepareEpochFence";
}

/** Whether the outcome is decided, but the transaction is not complete yet. */
export function isPrepared(state: TransactionState): boolean {
  return state === "PrepareCommit" || state === "PrepareAbort";
}
