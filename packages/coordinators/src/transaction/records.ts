/** The records of `__transaction_state`, as Kafka writes them. */
import type { ErrorName } from "@vitrine/core";
import { newTransactionLogValue, type TransactionLogValue, type TransactionRecord } from "@vitrine/protocol/types";
import { NO_PARTITIONS, partitionSet } from "./partition-set.ts";
import { NONE, type TransactionMetadata } from "./transaction-metadata.ts";
import { stateNumber, stateOfNumber } from "./transaction-state.ts";

/**
 * Builds a transactional id's record, or a tombstone if `metadata` is null. Version 1 is used from
 * `transaction.version` 1 on, and for every v2 transaction, whose fields version 0 cannot store.
 */
export function transactionRecord(
  transactionalId: string,
  metadata: TransactionMetadata | null,
  transactionVersion: number,
): TransactionRecord {
  const version = Math.max(transactionVersion, metadata?.transactionVersion ?? 0) >= 1 ? 1 : 0;
  return { type: "TransactionLog", key: { transactionalId }, value: metadata && valueOf(metadata, version), version };
}

function valueOf(metadata: TransactionMetadata, version: number): TransactionLogValue {
  const { state, partitions, previousProducerId, nextProducerId, transactionVersion } = metadata;
  return newTransactionLogValue({
    producerId: metadata.producerId,
    producerEpoch: metadata.producerEpoch,
    transactionTimeoutMs: metadata.timeoutMs,
    transactionStatus: stateNumber(state),
    transactionPartitions:
      state === "Empty" ? null : Array.from(partitions, ([topic, ids]) => ({ topic, partitionIds: [...ids] })),
    transactionLastUpdateTimestampMs: metadata.updatedMs,
    transactionStartTimestampMs: metadata.startedMs,
    ...(version >= 1 && { previousProducerId, nextProducerId, clientTransactionVersion: transactionVersion }),
  });
}

/** Returns null if the record's state is not one that the log can store. */
export function metadataOf(value: TransactionLogValue): TransactionMetadata | null {
  const state = stateOfNumber(value.transactionStatus);
  if (!state) return null;
  const partitions = (value.transactionPartitions ?? []).flatMap(({ topic, partitionIds }) =>
    partitionIds.map((partition) => ({ topic, partition })),
  );
  return {
    state,
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    lastProducerEpoch: NONE,
    timeoutMs: value.transactionTimeoutMs,
    partitions: state === "Empty" ? NO_PARTITIONS : partitionSet(partitions),
    startedMs: value.transactionStartTimestampMs,
    updatedMs: value.transactionLastUpdateTimestampMs,
    transactionVersion: value.clientTransactionVersion,
  };
}

/** Maps the error of a failed append to the error for the client (`TransactionStateManager.appendTransactionToLog`). */
export function coordinatorErrorOf(writeError: ErrorName): ErrorName {
  switch (writeError) {
    case "UNKNOWN_TOPIC_OR_PARTITION":
    case "NOT_ENOUGH_REPLICAS":
    case "NOT_ENOUGH_REPLICAS_AFTER_APPEND":
    case "REQUEST_TIMED_OUT":
      return "COORDINATOR_NOT_AVAILABLE";
    case "NOT_LEADER_OR_FOLLOWER":
    case "KAFKA_STORAGE_ERROR":
      return "NOT_COORDINATOR";
    case "MESSAGE_TOO_LARGE":
    case "RECORD_LIST_TOO_LARGE":
      return "UNKNOWN_SERVER_ERROR";
    default:
      return writeError;
  }
}
