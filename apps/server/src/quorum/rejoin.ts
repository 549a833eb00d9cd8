/** `vitrine recover PATH --rejoin`: lets a node of another history join the running voters (QV30 to QV32). */
import { conflictMessage, decideLineage, keepsLogs, lineagesConflict } from "@vitrine/broker";
import { recoverCommand } from "../command-name.ts";
import type { RunningVoters } from "./live-check.ts";
import { historyOfNode, type Step, type StoppedNode } from "./plans.ts";
import type { RecoveryTarget } from "./recovery-target.ts";

/** Returns null if the node can start as it is. Throws messages for the user. */
export function planRejoin(
  { path, voters }: Pick<RecoveryTarget, "path" | "voters">,
  node: StoppedNode,
  peers: RunningVoters,
  { acceptLoss, wallMs }: { readonly acceptLoss: boolean; readonly wallMs: number },
): Extract<Step, { to: string }> | null {
  const { id, dir } = node;
  const own = historyOfNode(node);
  if (own === null) return null;
  const facts = { own, peers, voterCount: voters.length, isVoter: voters.includes(id) };
  const decision = decideLineage(facts);
  const known = [...peers.values()].filter((peer) => peer !== null);
  const served = known.find((peer) => !own.isUnused && !peer.isUnused && lineagesConflict(own, peer));
  const other = "other" in decision ? decision.other : served;
  if (other === undefined) {
    if (known.some((peer) => !lineagesConflict(own, peer))) return null;
    throw new Error(
      "the voters that respond cannot replace this node's metadata, so it was kept; start all the voters",
    );
  }
  if (acceptLoss && !(own.isUnused && keepsLogs(own, other)))
    return { type: "set-aside", dir, to: `${dir}.${wallMs}.orphan` };
  if (!keepsLogs(own, other)) throw new Error(conflictMessage(id, facts, other, recoverCommand(path)));
  const isOlderCopy = own.isUnused === true && own.cause !== "recover";
  return { type: "set-metadata-aside", dir, to: `${dir}/metadata.${wallMs}.replaced`, isOlderCopy };
}
