/**
 * The member on whose behalf a transaction commits offsets (KIP-447). The coordinator rejects unknown members and stale
 * generations.
 */
import type { ErrorName, SideEffects, TopicPartition } from "@vitrine/core";
import { errorInfo } from "@vitrine/core";
import { groupFailure } from "@vitrine/kafka-client";

export interface MemberIdentity {
  /** The member's name in the HTTP API. */
  readonly member: string;
  readonly memberId: string;
  /** With the consumer protocol, the member epoch. */
  readonly generation: number;
  readonly instanceId: string | null;
}

/** The failure of a member's commit. */
export function notCommitted(
  error: ErrorName,
  { group, member }: { readonly group: string; readonly member: string },
  { topic, partition, sideEffects = "none" }: TopicPartition & { readonly sideEffects?: SideEffects },
  reason = errorInfo(error).message,
) {
  const outcome = sideEffects === "possible" ? "may or may not have been committed" : "was not committed";
  const detail = `${topic}-${partition} ${outcome} for member ${member} of group ${group}: ${reason}`;
  return groupFailure(error, group, detail, { sideEffects, reason: { kind: "member-not-committed" } });
}
