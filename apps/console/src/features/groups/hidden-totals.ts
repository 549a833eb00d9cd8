import type { GroupFields } from "@vitrine/api";
import { denialReason, DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { sessionStore } from "../../access/session.ts";

/**
 * Whether the server may have withheld the group's totals, as it does if the group consumes topics that the user cannot
 * see. Its level is then "ok" regardless of its health.
 */
export function hasHiddenTotals({ level, verdict, lag }: GroupFields): boolean {
  const isUnknown = level === "ok" && verdict === "unknown" && lag === null;
  return isUnknown && denialReason(sessionStore.getState().allows, DESCRIBE_CLUSTER) !== null;
}
