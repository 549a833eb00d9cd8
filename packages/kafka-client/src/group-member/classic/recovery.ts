/** Maps an error in each kind of response to the member's recovery action (GM3 to GM5, GM10, GM11). */
import type { ErrorName } from "@vitrine/core";

/**
 * - `ignore`: the next heartbeat retries.
 * - `join`: immediately. `reset and join`: the member's partitions are lost. `join later`, `find later`: after a
 *   backoff.
 * - `rebalance`: revokes what the assignor requires, then joins.
 * - `rediscover`: finds the coordinator while the membership continues.
 * - `end`: the error is not retriable.
 */
export type Recovery =
  | "ignore"
  | "join"
  | "reset and join"
  | "join later"
  | "find later"
  | "rebalance"
  | "rediscover"
  | "end";

export function afterFind(error: ErrorName): Recovery {
  return FATAL.has(error) ? "end" : "find later";
}

export function afterJoin(error: ErrorName): Recovery {
  switch (error) {
    case "MEMBER_ID_REQUIRED":
      return "join";
    case "UNKNOWN_MEMBER_ID":
      return "reset and join";
    case "ILLEGAL_GENERATION":
    case "REBALANCE_IN_PROGRESS":
      return "join later";
    default:
      return afterCoordinatorError(error);
  }
}

export function afterSync(error: ErrorName): Recovery {
  switch (error) {
    case "REBALANCE_IN_PROGRESS":
      return "join";
    case "UNKNOWN_MEMBER_ID":
    case "ILLEGAL_GENERATION":
      return "reset and join";
    default:
      return afterCoordinatorError(error);
  }
}

/** Also applies to offset commits. */
export function afterHeartbeat(error: ErrorName): Recovery {
  switch (error) {
    case "UNKNOWN_MEMBER_ID":
    case "ILLEGAL_GENERATION":
      return "reset and join";
    case "REBALANCE_IN_PROGRESS":
      return "rebalance";
    case "NOT_COORDINATOR":
    case "COORDINATOR_NOT_AVAILABLE":
      return "rediscover";
    default:
      return FATAL.has(error) ? "end" : "ignore";
  }
}

function afterCoordinatorError(error: ErrorName): Recovery {
  if (FATAL.has(error)) return "end";
  return error === "COORDINATOR_LOAD_IN_PROGRESS" ? "join later" : "find later";
}

const FATAL: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "FENCED_INSTANCE_ID",
  "UNRELEASED_INSTANCE_ID",
  "GROUP_AUTHORIZATION_FAILED",
  "TOPIC_AUTHORIZATION_FAILED",
  "GROUP_MAX_SIZE_REACHED",
  "INCONSISTENT_GROUP_PROTOCOL",
  "INVALID_GROUP_ID",
  "INVALID_SESSION_TIMEOUT",
  "INVALID_REQUEST",
  "UNSUPPORTED_VERSION",
]);
