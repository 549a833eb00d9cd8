/** What it means when a client receives a Kafka error again and again (PB61 in monitoring). */
import type { ErrorName } from "./errors.ts";

/**
 * normal: a step of the protocol, or the response to a lookup. transient: expected while leaders, members or topics
 * change, and clients recover from it. failure: the request cannot succeed until something is corrected.
 */
export type ErrorCategory = "normal" | "transient" | "failure";

const NORMAL = new Set<ErrorName>([
  "CONCURRENT_TRANSACTIONS",
  "DUPLICATE_SEQUENCE_NUMBER",
  "ELECTION_NOT_NEEDED",
  "FETCH_SESSION_ID_NOT_FOUND",
  "FETCH_SESSION_TOPIC_ID_ERROR",
  "ILLEGAL_GENERATION",
  "INVALID_FETCH_SESSION_EPOCH",
  "INVALID_SHARE_SESSION_EPOCH",
  "MEMBER_ID_REQUIRED",
  "NO_REASSIGNMENT_IN_PROGRESS",
  "OPERATION_NOT_ATTEMPTED",
  "REBALANCE_IN_PROGRESS",
  "REBOOTSTRAP_REQUIRED",
  "SHARE_SESSION_NOT_FOUND",
  "STALE_MEMBER_EPOCH",
  "TOPIC_ALREADY_EXISTS",
  "UNKNOWN_SUBSCRIPTION_ID",
  "UNSTABLE_OFFSET_COMMIT",
]);

const TRANSIENT = new Set<ErrorName>([
  "BROKER_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "ELIGIBLE_LEADERS_NOT_AVAILABLE",
  "FENCED_LEADER_EPOCH",
  "FENCED_MEMBER_EPOCH",
  "INCONSISTENT_TOPIC_ID",
  "INVALID_RECORD_STATE",
  "KAFKA_STORAGE_ERROR",
  "LEADER_NOT_AVAILABLE",
  "LISTENER_NOT_FOUND",
  "NETWORK_EXCEPTION",
  "NOT_CONTROLLER",
  "NOT_COORDINATOR",
  "NOT_ENOUGH_REPLICAS",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "OFFSET_NOT_AVAILABLE",
  "OFFSET_OUT_OF_RANGE",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "PREFERRED_LEADER_NOT_AVAILABLE",
  "REPLICA_NOT_AVAILABLE",
  "REQUEST_TIMED_OUT",
  "THROTTLING_QUOTA_EXCEEDED",
  "TRANSACTION_ABORTABLE",
  "UNKNOWN_LEADER_EPOCH",
  "UNKNOWN_MEMBER_ID",
  "UNKNOWN_PRODUCER_ID",
  "UNKNOWN_TOPIC_ID",
]);

/** A missing topic may be about to be created, whereas a missing partition of an existing topic is a mistake. */
export function errorCategory(error: ErrorName, topicExists: boolean): ErrorCategory {
  if (error === "UNKNOWN_TOPIC_OR_PARTITION" && !topicExists) return "transient";
  return NORMAL.has(error) ? "normal" : TRANSIENT.has(error) ? "transient" : "failure";
}
