/** Tracks each broker's load during planning: total replicas, replicas per topic, and preferred leaderships. */
import type { NodeId } from "@vitrine/core";

export interface PlacedPartition {
  readonly topic: string;
  readonly partition: number;
  /** The first is the preferred leader. */
  readonly replicas: readonly NodeId[];
}

export class BrokerLoad {
  readonly #replicas = new Map<NodeId, number>();
  readonly #ofTopic = new Map<string, Map<NodeId, number>>();
  readonly #preferred = new Map<NodeId, number>();

  constructor(partitions: Iterable<PlacedPartition>) {
    for (const { topic, replicas } of partitions) this.#count(topic, replicas, 1);
  }

  replace(topic: string, before: readonly NodeId[], after: readonly NodeId[]): void {
    this.#count(topic, before, -1);
    this.#count(topic, after, 1);
  }

  replicasOn(id: NodeId): number {
    return this.#replicas.get(id) ?? 0;
  }

  replicasOfTopicOn(topic: string, id: NodeId): number {
    return this.#ofTopic.get(topic)?.get(id) ?? 0;
  }

  /** The number of partitions with this preferred leader. */
  preferredOn(id: NodeId): number {
    return this.#preferred.get(id) ?? 0;
  }

  #count(topic: string, replicas: readonly NodeId[], by: 1 | -1): void {
    const ofTopic = this.#ofTopic.getOrInsertComputed(topic, () => new Map());
    for (const [index, id] of replicas.entries()) {
      add(this.#replicas, id, by);
      add(ofTopic, id, by);
      if (index === 0) add(this.#preferred, id, by);
    }
  }
}

function add(counts: Map<NodeId, number>, id: NodeId, by: number): void {
  counts.set(id, (counts.get(id) ?? 0) + by);
}

/** The first item with the lexicographically smallest score. */
export function minBy<Item>(items: Iterable<Item>, score: (item: Item) => readonly number[]): Item | undefined {
  let best: { readonly item: Item; readonly score: readonly number[] } | undefined;
  for (const item of items) {
    const own = score(item);
    if (best === undefined || isLess(own, best.score)) best = { item, score: own };
  }
  return best?.item;
}

function isLess(a: readonly number[], b: readonly number[]): boolean {
  for (const [index, value] of a.entries()) {
    const other = b[index] ?? 0;
    if (value !== other) return value < other;
  }
  return false;
}
