import type { ErrorName } from "@vitrine/core";
import type { Partition } from "@vitrine/replication";

/** Clients treat CORRUPT_MESSAGE as fatal, so they get a retriable error while a good copy may exist (DR6). */
export function readErrorFor({ isRepairing, replicas }: Partition, error: ErrorName): ErrorName {
  return error === "CORRUPT_MESSAGE" && isRepairing && replicas.length > 1 ? "NOT_LEADER_OR_FOLLOWER" : error;
}
