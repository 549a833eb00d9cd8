/**
 * The member on whose behalf a transaction commits offsets (KIP-447). The coordinator rejects unknown members and stale
 * generations.
 */
import type { ErrorName, SideEffects } from "@vitrine/core";
import { errorInfo } from "@vitrine/core";
import type { TopicPartition } from "@vitrine/group-member";
import { groupFailure } from "./coordinator-call.ts";

export interface MemberIdentity {
  /** As its caller calls it. */
  readonly member: string;
  readonly memberId: string;
  /** In a group of the consumer protocol the member's epoch. */
  readonly generation: number;
  readonly instanceId: string | null;
}

/** A commit that the coordinator did not take from a member. */
export function notCommitted(
  error: ErrorName,
  { group, member }: { readonly group: string; readonly member: string },
  { topic, partition, sideEffects = "none" }: TopicPartition & { readonly sideEffects?: SideEffects },
  why = errorInfo(error).message,
) {
  const outcome = sideEffects === "possible" ? "may or may not have been committed" : "was not committed";
  const detail = `${topic}-${partition} ${outcome} for member ${member} of group ${group}: ${why}`;
  return groupFailure(error, group, detail, { sideEffects, reason: { kind: "member-not-committed" } });
}
