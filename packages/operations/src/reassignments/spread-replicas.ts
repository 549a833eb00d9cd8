/** Balances replicas and leaders across brokers, moving as few replicas as possible. Pure. */
import type { NodeId } from "@vitrine/core";
import { minBy, type PlacedPartition, type BrokerLoad } from "./broker-load.ts";
import type { DiskRoom } from "./disk-room.ts";

/** Candidate partitions per move. Any of them would improve the balance. */
const CANDIDATES_MAX = 50;
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

interface Spread {
  readonly partitions: readonly PlacedPartition[];
  /** Replicas as planned so far, one list per partition. */
  readonly planned: readonly (readonly NodeId[])[];
  /** Brokers that may get replicas. */
  readonly targets: readonly NodeId[];
  readonly racks: ReadonlyMap<NodeId, string | null>;
  readonly load: BrokerLoad;
  readonly room: DiskRoom | undefined;
}

/** Evens the targets' replica counts to within one, but never reduces the number of racks of a partition. */
export function spreadReplicas(spread: Spread): readonly (readonly NodeId[])[] {
  const { targets } = spread;
  const placement = new Placement(spread);
  for (const index of spread.planned.keys()) ontoMoreRacks(placement, spread, index);
  const evenOut = (): boolean => {
    const byCount = targets.toSorted((a, b) => placement.countOn(b) - placement.countOn(a) || a - b);
    for (const from of byCount)
      for (const to of byCount.toReversed()) {
        if (placement.countOn(from) - placement.countOn(to) < 2) break;
        const index = placement.bestMove(from, to);
        if (index === undefined) continue;
        placement.move(index, from, to);
        return true;
      }
    return false;
  };
  while (evenOut());
  return placement.replicas;
}

/** The entries in an order whose prefixes sample the list evenly, so that the first topics do not take all moves. */
function interleaved<Item>(items: readonly Item[]): [number, Item][] {
  return [...items.entries()].toSorted(([a], [b]) => ((a * GOLDEN_RATIO) % 1) - ((b * GOLDEN_RATIO) % 1));
}

/** The partitions that are spread, and which of them are on each broker. */
class Placement {
  readonly replicas: (readonly NodeId[])[];
  readonly #spread: Spread;
  readonly #on = new Map<NodeId, Set<number>>();

  constructor(spread: Spread) {
    this.#spread = spread;
    this.replicas = [...spread.planned];
    for (const [index, replicas] of interleaved(this.replicas))
      for (const id of replicas) this.#partitionsOn(id).add(index);
  }

  countOn(id: NodeId): number {
    return this.#partitionsOn(id).size;
  }

  move(index: number, from: NodeId, to: NodeId): void {
    const before = this.replicas[index]!;
    const after = before.map((id) => (id === from ? to : id));
    this.replicas[index] = after;
    this.#partitionsOn(from).delete(index);
    this.#partitionsOn(to).add(index);
    this.#spread.room?.take(this.#spread.partitions[index]!, to);
    this.#spread.load.replace(this.#spread.partitions[index]!.topic, before, after);
  }

  /** The best partition to move: one of the least balanced topic, and preferably a follower. */
  bestMove(from: NodeId, to: NodeId): number | undefined {
    const { load, partitions, racks, room } = this.#spread;
    const found: number[] = [];
    const onTarget = this.#partitionsOn(to);
    for (const index of this.#partitionsOn(from)) {
      if (onTarget.has(index) || !keepsRacks(this.replicas[index]!, from, to, racks)) continue;
      if (room?.fits(partitions[index]!, to) === false) continue;
      if (found.push(index) === CANDIDATES_MAX) break;
    }
    return minBy(found, (index) => {
      const { topic } = partitions[index]!;
      return [
        load.replicasOfTopicOn(topic, to) - load.replicasOfTopicOn(topic, from),
        this.replicas[index]![0] === from ? 1 : 0,
      ];
    });
  }

  #partitionsOn(id: NodeId): Set<number> {
    return this.#on.getOrInsertComputed(id, () => new Set());
  }
}

/** Replaces replicas that share a rack while there is a rack without one. */
function ontoMoreRacks(placement: Placement, { targets, racks, partitions, room }: Spread, index: number): void {
  for (;;) {
    const replicas = placement.replicas[index]!;
    const used = new Set(replicas.map((id) => racks.get(id)));
    if (used.size === replicas.length) return;
    const shared = replicas.filter((id) =>
      replicas.some((other) => other !== id && racks.get(other) === racks.get(id)),
    );
    const from = minBy(shared, (id) => [-placement.countOn(id)]);
    const elsewhere = targets.filter((id) => !used.has(racks.get(id)) && room?.fits(partitions[index]!, id) !== false);
    const to = minBy(elsewhere, (id) => [placement.countOn(id), id]);
    if (from === undefined || to === undefined) return;
    placement.move(index, from, to);
  }
}

/** Whether a partition is on as many racks as before after one replica has moved. */
function keepsRacks(
  replicas: readonly NodeId[],
  from: NodeId,
  to: NodeId,
  racks: ReadonlyMap<NodeId, string | null>,
): boolean {
  const count = (ids: readonly NodeId[]) => new Set(ids.map((id) => racks.get(id))).size;
  return count(replicas.map((id) => (id === from ? to : id))) >= count(replicas);
}

/** Reorders replicas until no further swap improves the balance of preferred leaders. */
export function spreadPreferred(
  planned: readonly (readonly NodeId[])[],
  targets: ReadonlySet<NodeId>,
): readonly (readonly NodeId[])[] {
  const counts = new Map<NodeId, number>();
  const countOf = (id: NodeId) => counts.get(id) ?? 0;
  for (const [first] of planned) if (first !== undefined) counts.set(first, countOf(first) + 1);
  const ordered = [...planned];
  for (let changed = true; changed;) {
    changed = false;
    for (const [index, replicas] of interleaved(ordered)) {
      const first = replicas[0]!;
      const next = minBy(
        replicas.filter((id) => targets.has(id)),
        (id) => [countOf(id)],
      );
      const isWorse = !targets.has(first) || (next !== undefined && countOf(first) - countOf(next) >= 2);
      if (next === undefined || next === first || !isWorse) continue;
      ordered[index] = [next, ...replicas.filter((id) => id !== next)];
      counts.set(first, countOf(first) - 1);
      counts.set(next, countOf(next) + 1);
      changed = true;
    }
  }
  return ordered;
}
