/** Maps a transaction coordinator's error to a write error, because clients handle only some errors there (KIP-890). */
import type { ErrorName } from "@vitrine/core";

export interface SupportedErrors {
  /** The client handles CONCURRENT_TRANSACTIONS on a write (transactions v2). */
  readonly concurrentTransactions: boolean;
  /** The client handles TRANSACTION_ABORTABLE. */
  readonly abortable: boolean;
}

export function writeErrorOf(
  error: ErrorName,
  supports: SupportedErrors,
): { readonly error: ErrorName; readonly message: string } {
  const message = `the transaction coordinator returned ${error} while verifying that the partition is in the transaction`;
  switch (error) {
    case "INVALID_TXN_STATE":
      return { error, message: "the partition was not added to the transaction, or the transaction has ended" };
    case "NOT_LEADER_OR_FOLLOWER":
      return { error, message: "the partition's leader epoch changed after the batch arrived: send it again" };
    case "PRODUCER_FENCED":
      return { error: "INVALID_PRODUCER_EPOCH", message: "another producer with this transactional.id has taken over" };
    case "TRANSACTION_ABORTABLE":
      return {
        error: supports.abortable ? error : "INVALID_TXN_STATE",
        message: "the partition was not added to the transaction",
      };
    case "CONCURRENT_TRANSACTIONS":
      return { error: supports.concurrentTransactions ? error : "NOT_ENOUGH_REPLICAS", message };
    // Older clients retry NOT_ENOUGH_REPLICAS without refreshing their metadata.
    case "NETWORK_EXCEPTION":
    case "COORDINATOR_LOAD_IN_PROGRESS":
    case "COORDINATOR_NOT_AVAILABLE":
    case "NOT_COORDINATOR":
      return { error: "NOT_ENOUGH_REPLICAS", message };
    default:
      return { error, message };
  }
}
