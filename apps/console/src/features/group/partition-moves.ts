/** Display name of a partition's owner, such as `1 billing-a`; null if the partition is unassigned. */
export type Owner = string | null;

/** A partition (`orders/3`) whose owner changed. */
export interface PartitionMove {
  readonly key: string;
  readonly from: Owner;
  readonly to: Owner;
}

/** Tracks partition owners, to list the partitions that a rebalance moved. */
export class PartitionMoveTracker {
  /** The last stable assignment. */
  #settled: ReadonlyMap<string, Owner> | null = null;
  #generation: number | null = null;
  #moves: readonly PartitionMove[] = [];

  /** Returns the moves of the current rebalance so far, or else those of the last observed rebalance. */
  update(owners: ReadonlyMap<string, Owner>, generation: number, isSettled: boolean): readonly PartitionMove[] {
    const before = this.#settled;
    if (before === null) {
      this.#settled = owners;
      this.#generation = generation;
      return [];
    }
    const moves = movesBetween(before, owners);
    if (!isSettled) return moves;
    // One rebalance can span several updates.
    this.#moves = generation === this.#generation ? joined(this.#moves, moves) : moves;
    this.#generation = generation;
    this.#settled = owners;
    return this.#moves;
  }
}

function movesBetween(before: ReadonlyMap<string, Owner>, now: ReadonlyMap<string, Owner>): readonly PartitionMove[] {
  return [...new Set([...before.keys(), ...now.keys()])]
    .map((key) => ({ key, from: before.get(key) ?? null, to: now.get(key) ?? null }))
    .filter(({ from, to }) => from !== to);
}

function joined(earlier: readonly PartitionMove[], later: readonly PartitionMove[]): readonly PartitionMove[] {
  if (later.length === 0) return earlier;
  const moves = new Map(earlier.map((move) => [move.key, move]));
  for (const { key, from, to } of later) moves.set(key, { key, from: moves.get(key)?.from ?? from, to });
  return [...moves.values()].filter(({ from, to }) => from !== to);
}
