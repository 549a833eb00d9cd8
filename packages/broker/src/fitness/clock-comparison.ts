/** Compares this node's wall clock with those of the other nodes (HF10 to HF12). */
import type { NodeId } from "@vitrine/core";

/** What `PeerWatch` knows about the clock of another node, whether or not that node responds. */
export interface PeerClock {
  readonly id: NodeId;
  readonly clockAheadMs: number | null;
  readonly clockOriginMs: number | null;
}

/** This node is one of the majority, so it needs this many of its peers. */
const peersNeeded = (peers: readonly PeerClock[]) => Math.floor((peers.length + 1) / 2);

/**
 * Add this to the monotonic clock for the latest time that enough other clocks have reached to form a majority with
 * this node. Data may expire by that time, or by this node's own if that is earlier.
 *
 * For example, a node that reads January 14 while its two peers read January 4 gets January 4. A node that reads
 * January 4 gets January 14 if one peer is fast, and uses its own time. The result is Infinity for a node without
 * peers, and -Infinity if too few have been heard.
 */
export function confirmedOriginMs(peers: readonly PeerClock[]): number {
  const needed = peersNeeded(peers);
  if (needed === 0) return Infinity;
  const origins = peers.flatMap(({ clockOriginMs }) => clockOriginMs ?? []);
  return origins.toSorted((a, b) => b - a)[needed - 1] ?? -Infinity;
}

export type MajorityOpinion =
  | { readonly type: "agrees" }
  | { readonly type: "differs"; readonly aheadMs: number }
  /** No majority of the clocks is within the tolerance of each other, or too few nodes have responded. */
  | { readonly type: "none" };

export function majorityOpinion(peers: readonly PeerClock[], toleranceMs: number): MajorityOpinion {
  const size = peersNeeded(peers) + 1;
  // This node's own clock is the 0.
  const offsets = [0, ...peers.flatMap(({ clockAheadMs }) => clockAheadMs ?? [])].toSorted((a, b) => a - b);
  const majorities = offsets
    .map((_, first) => offsets.slice(first, first + size))
    .filter((group) => group.length === size && group.at(-1)! - group[0]! <= toleranceMs);
  if (majorities.some((group) => group.includes(0))) return { type: "agrees" };
  const [group] = majorities;
  return group === undefined ? { type: "none" } : { type: "differs", aheadMs: -group[Math.floor(size / 2)]! };
}

/** The responding node whose clock is furthest behind this node's, if that exceeds the tolerance. */
export function furthestBehind(peers: readonly PeerClock[], toleranceMs: number): { id: NodeId; byMs: number } | null {
  const behind = peers.map(({ id, clockAheadMs }) => ({ id, byMs: -(clockAheadMs ?? 0) }));
  return behind.toSorted((a, b) => b.byMs - a.byMs).find(({ byMs }) => byMs > toleranceMs) ?? null;
}

/**
 * Add this to the monotonic clock for the time to store with new data: the median of this node's clock and those of the
 * trusted peers. Of two in the middle it takes the later, because data that is dated too early would expire too early.
 * The result is -Infinity without such peers.
 */
export function stampOriginMs(trusted: readonly PeerClock[], ownOriginMs: number): number {
  const origins = [ownOriginMs, ...trusted.flatMap(({ clockOriginMs }) => clockOriginMs ?? [])];
  return origins.length === 1 ? -Infinity : origins.toSorted((a, b) => a - b)[Math.floor(origins.length / 2)]!;
}
