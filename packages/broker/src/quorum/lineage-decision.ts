/** Decides what a node does about voters of another history (DG32 to DG36). No I/O. */
import type { NodeId } from "@vitrine/core";
import { type History, lineagesConflict } from "./lineage.ts";

export interface LineageFacts {
  readonly own: History;
  /** The other voters that respond; null for an empty log. */
  readonly peers: ReadonlyMap<NodeId, History | null>;
  readonly voterCount: number;
  readonly isVoter: boolean;
  /** This process has had a quorum. */
  readonly hasServed?: boolean;
  readonly isStarting?: boolean;
  readonly assignmentHash?: () => number;
}

export type LineageDecision =
  | { readonly type: "continue" | "wait" }
  | { readonly type: "adopt" | "stop"; readonly other: History };

export function decideLineage(facts: LineageFacts): LineageDecision {
  const { own, peers, voterCount, isVoter, hasServed, isStarting } = facts;
  const isMajority = (count: number) => count > voterCount / 2;
  const known = [...peers.values()].filter((peer) => peer !== null);
  const others = known.filter((peer) => lineagesConflict(own, peer));
  const hasMajority = (other: History) => !other.isUnused && isMajority(votersOf(other, peers).length);
  if (own.isUnused) {
    if (known.some((peer) => !others.includes(peer) && !peer.isUnused)) return { type: "continue" };
    const other = others.find((peer) => hasMajority(peer) || mayHaveNewerData(peer, own));
    if (other) return { type: "stop", other };
    const responding = peers.size + Number(isVoter);
    const awaitsAll = isStarting && own.cause !== "recover" && responding < voterCount;
    return { type: isMajority(responding - others.length) && !awaitsAll ? "continue" : "wait" };
  }
  const emptyCount = peers.size - known.length;
  const other = others.find((peer) => {
    if (peer.isUnused)
      return isVoter && !mayHaveNewerData(own, peer) && isMajority(votersOf(peer, peers).length + emptyCount);
    if (isVoter && peer.generation < own.generation) return false;
    return hasMajority(peer) || (isVoter && !hasServed && peer.generation > own.generation);
  });
  if (!other) return { type: "continue" };
  // Adopting would erase the only metadata that lists the newer partitions.
  if (mayHaveNewerData(own, other) && facts.assignmentHash?.() !== other.source?.assignmentHash)
    return { type: "stop", other };
  const isSurvivor = other.cause === "recover" && other.source && !lineagesConflict(other.source, own);
  // Every voter took part in the first election, so after it this directory has been replaced by another.
  return { type: isSurvivor && (other.isUnused || !isVoter) ? "adopt" : "stop", other };
}

export function votersOf(history: History, peers: LineageFacts["peers"]): NodeId[] {
  return [...peers].flatMap(([id, peer]) => (peer && !lineagesConflict(peer, history) ? [id] : []));
}

/** Records are written without a change of the metadata, so a backup loses a tie. */
export function mayHaveNewerData(node: History, unused: History): boolean {
  const endOf = ({ source, cause }: History) => source?.endOffset ?? (cause === "recover" ? Infinity : -1);
  const lead = (node.isUnused ? endOf(node) : (node.endOffset ?? Number.MAX_VALUE)) - endOf(unused);
  if (lead) return lead > 0;
  if (!node.isUnused) return unused.cause !== "recover";
  return node.cause === unused.cause ? node.createdMs > unused.createdMs : node.cause === "recover";
}

/** Whether the partition logs of `own` can join `other`, whose leader epochs then reveal any difference (QV31). */
export function keepsLogs(own: History, other: History): boolean {
  // Unlike a backup, a rebuilt directory is the only copy of its source's records.
  if (own.isUnused && own.cause === "recover" && own.source && lineagesConflict(own.source, other))
    return keepsLogs(own.source, other);
  return own.isUnused === true || (other.generation > own.generation && (other.isUnused || other.cause !== "backup"));
}

/** `recover` is that command, with this node's path. */
export function conflictMessage(nodeId: NodeId, { own, peers }: LineageFacts, other: History, recover: string): string {
  const voters = `the voters [${votersOf(other, peers)
    .toSorted((a, b) => a - b)
    .join(", ")}]`;
  const rejoin = keepsLogs(own, other)
    ? `To rejoin them with its partition logs, run \`${recover} --rejoin\`, and start it again`
    : `To give up its records and join them, run \`${recover} --rejoin --accept-loss\`, and start it again`;
  if (own.isUnused && keepsLogs(own, other))
    return (
      `node ${nodeId} was ${originOf(own)}, but ${voters} have the cluster's data, so it stays out. ${rejoin}; ` +
      "topics that only this node knows are then not served. To continue from this node's data instead, and give " +
      "up theirs, stop all nodes, move the other voters' log directories away, and start all nodes"
    );
  const reason =
    other.generation > own.generation
      ? `the cluster was ${originOf(other)} without the data of node ${nodeId}, and ${voters} continue from there`
      : `the metadata log of node ${nodeId} has a different history than that of ${voters}`;
  return (
    `${reason}. This node's data is kept, but partitions that their metadata lacks are not served. ${rejoin}. ` +
    "To continue from this node's records instead, and give up theirs, stop all nodes, move the log directories of " +
    `those voters away, and run \`${recover}\``
  );
}

function originOf({ cause }: History): string {
  // The snapshot that such a release stored has no cause.
  if (cause === undefined) return "rebuilt or restored by an earlier release";
  return cause === "backup" ? "restored from a backup" : "rebuilt with the recover command";
}
