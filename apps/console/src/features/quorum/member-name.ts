import type { QuorumFields } from "@vitrine/api";

/** A quorum member's name. An observer that is not a cluster node is the gateway. */
export function memberName(member: Pick<QuorumFields, "node" | "voter">, nodes: readonly string[]): string {
  return !member.voter && nodes.length > 0 && !nodes.includes(String(member.node)) ? "gateway" : `node ${member.node}`;
}
