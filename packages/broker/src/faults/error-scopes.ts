/** What each Kafka error is about, which decides where in a response an injected error belongs (FI3). */
import type { ErrorName } from "@vitrine/core";
import { ApiKey } from "@vitrine/protocol/types";

/** The errors about one item, such as a partition. Any other, such as NOT_COORDINATOR, concerns the whole request. */
export const ITEM_ERRORS: ReadonlySet<ErrorName> = new Set<ErrorName>([
  // A topic, or another named resource.
  "DUPLICATE_RESOURCE",
  "FETCH_SESSION_TOPIC_ID_ERROR",
  "GROUP_SUBSCRIBED_TO_TOPIC",
  "INCONSISTENT_TOPIC_ID",
  "INVALID_REPLICA_ASSIGNMENT",
  "INVALID_REPLICATION_FACTOR",
  "INVALID_TOPIC_EXCEPTION",
  "RESOURCE_NOT_FOUND",
  "TOPIC_ALREADY_EXISTS",
  "TOPIC_AUTHORIZATION_FAILED",
  "TOPIC_DELETION_DISABLED",
  "UNKNOWN_TOPIC_ID",
  "UNKNOWN_TOPIC_OR_PARTITION",
  // A partition's leader and replicas.
  "ELECTION_NOT_NEEDED",
  "ELIGIBLE_LEADERS_NOT_AVAILABLE",
  "FENCED_LEADER_EPOCH",
  "INELIGIBLE_REPLICA",
  "KAFKA_STORAGE_ERROR",
  "LEADER_NOT_AVAILABLE",
  "NEW_LEADER_ELECTED",
  "NO_REASSIGNMENT_IN_PROGRESS",
  "NOT_ENOUGH_REPLICAS",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "PREFERRED_LEADER_NOT_AVAILABLE",
  "REASSIGNMENT_IN_PROGRESS",
  "REPLICA_NOT_AVAILABLE",
  "UNKNOWN_LEADER_EPOCH",
  // A partition's records and committed offsets.
  "INVALID_RECORD",
  "INVALID_RECORD_STATE",
  "OFFSET_METADATA_TOO_LARGE",
  "OFFSET_MOVED_TO_TIERED_STORAGE",
  "RECORD_LIST_TOO_LARGE",
  "UNSTABLE_OFFSET_COMMIT",
]);

/** These requests gained a top-level code for a few errors, and clients expect all others in the items. */
export const TOP_LEVEL_ERRORS: ReadonlyMap<number, readonly ErrorName[]> = new Map<number, readonly ErrorName[]>([
  [ApiKey.Fetch, ["FETCH_SESSION_ID_NOT_FOUND", "FETCH_SESSION_TOPIC_ID_ERROR", "INVALID_FETCH_SESSION_EPOCH"]],
  [ApiKey.Metadata, ["REBOOTSTRAP_REQUIRED"]],
  [ApiKey.AddPartitionsToTxn, ["CLUSTER_AUTHORIZATION_FAILED"]],
]);
