/** Describes transactions with the types of the public API. */
import { OPEN_TRANSACTION_STATES, type Transaction } from "@vitrine/api";
import type { Admin, ListedTransaction, TransactionDescription } from "@vitrine/kafka-client";

/** Describes one page of a list. Fields that a coordinator does not report are null. */
export async function describeTransactions(admin: Admin, listed: readonly ListedTransaction[]): Promise<Transaction[]> {
  const described = new Map((await admin.describeTransactions(listed)).map((row) => [row.transactionalId, row]));
  return listed.map((row) => transactionOf(described.get(row.transactionalId) ?? row));
}

export function isOpen({ state }: Pick<Transaction, "state">): boolean {
  return OPEN_TRANSACTION_STATES.includes(state);
}

export function transactionOf(row: ListedTransaction & Partial<TransactionDescription>): Transaction {
  const sinceMs = row.startTimeMs ?? null;
  return {
    transactional_id: row.transactionalId,
    state: row.state,
    producer_id: row.producerId,
    producer_epoch: row.producerEpoch ?? null,
    coordinator: row.coordinator,
    timeout_ms: row.timeoutMs ?? null,
    since_ms: sinceMs,
    open_ms: isOpen(row) && sinceMs !== null ? Math.max(0, Date.now() - sinceMs) : null,
    partitions: row.partitions ?? {},
  };
}
