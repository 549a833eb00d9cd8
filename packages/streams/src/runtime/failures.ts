/** Which errors the runtime recovers from (SU7). */
import type { ErrorName } from "@vitrine/core";
import { isRecordFailure, KafkaError } from "@vitrine/kafka-client";
import { RetriableError } from "../api/errors.ts";

/** A transaction timed out, the producer's state expired, or the group changed during a commit. */
const RECOVERABLE: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "INVALID_TXN_STATE",
  "TRANSACTION_ABORTABLE",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "REBALANCE_IN_PROGRESS",
  // The group's heartbeats decide whether these two are permanent.
  "FENCED_INSTANCE_ID",
  "UNKNOWN_TOPIC_OR_PARTITION",
]);

export function isRecoverable(error: unknown): boolean {
  if (!(error instanceof KafkaError)) return error instanceof RetriableError;
  // A rejected record goes to the exception handler in the next attempt (SU19).
  return error.failure.retriable || RECOVERABLE.has(error.failure.error) || isRecordFailure(error.failure);
}
