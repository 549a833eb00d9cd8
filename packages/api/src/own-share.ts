import type { BrokerShare } from "./rest/reassignments.ts";

/** A broker's share with the counts of the user's topics only. */
export function ownShare(share: BrokerShare): BrokerShare {
  const own = { ...share };
  for (const count of ["replicas_before", "replicas_after", "preferred_before", "preferred_after"] as const)
    own[count] -= share.internal?.[count] ?? 0;
  return own;
}
