/**
 * A topic's partitions by index, stored in blocks that a copy shares with its original. Changing one of 10,000
 * partitions then copies one block per metadata batch instead of the whole map.
 */
import { invariant, type NodeId, type PartitionIndex, type Uuid } from "@vitrine/core";

/** The low bits of a partition index select its position within a block. */
const BLOCK_BITS = 7;
const BLOCK_MASK = (1 << BLOCK_BITS) - 1;

export class PartitionMap implements ReadonlyMap<PartitionIndex, PartitionImage> {
  readonly #blocks: PartitionImage[][];
  /** Blocks that are not shared, and can be modified in place. */
  readonly #own = new Set<number>();
  #size: number;

  /** Creates an empty map, or a copy-on-write copy of `from`. */
  constructor(from: PartitionMap | null = null) {
    this.#blocks = from === null ? [] : [...from.#blocks];
    this.#size = from === null ? 0 : from.#size;
    if (from !== null) from.#own.clear();
  }

  get size(): number {
    return this.#size;
  }

  get(index: PartitionIndex): PartitionImage | undefined {
    const isValid = Number.isInteger(index) && index >= 0 && index < this.#size;
    return isValid ? this.#blocks[index >> BLOCK_BITS]![index & BLOCK_MASK] : undefined;
  }

  has(index: PartitionIndex): boolean {
    return this.get(index) !== undefined;
  }

  /** Call only before the map is published. A new partition must have the next index. */
  set(index: PartitionIndex, partition: PartitionImage): void {
    invariant(
      index >= 0 && index <= this.#size,
      `partition ${index} is out of range for a topic with ${this.#size} partitions`,
    );
    const at = index >> BLOCK_BITS;
    if (!this.#own.has(at)) {
      this.#own.add(at);
      this.#blocks[at] = this.#blocks[at]?.slice() ?? [];
    }
    this.#blocks[at]![index & BLOCK_MASK] = partition;
    if (index === this.#size) this.#size += 1;
  }

  /** Iterates over a snapshot, so later changes do not affect the iterator. */
  entries(): MapIterator<[PartitionIndex, PartitionImage]> {
    return this.#blocks.flat().entries() as MapIterator<[PartitionIndex, PartitionImage]>;
  }

  keys(): MapIterator<PartitionIndex> {
    return this.#blocks.flat().keys() as MapIterator<PartitionIndex>;
  }

  values(): MapIterator<PartitionImage> {
    return this.#blocks.flat().values();
  }

  [Symbol.iterator](): MapIterator<[PartitionIndex, PartitionImage]> {
    return this.entries();
  }

  forEach(
    visit: (partition: PartitionImage, index: PartitionIndex, map: ReadonlyMap<PartitionIndex, PartitionImage>) => void,
  ): void {
    for (const [index, partition] of this) visit(partition, index, this);
  }
}

export type LeaderRecoveryState = "RECOVERED" | "RECOVERING";

export interface PartitionImage {
  /** The first is the preferred leader. */
  readonly replicas: readonly NodeId[];
  /** Log directory of each replica, in the order of `replicas`; the zero UUID where not known. */
  readonly directories: readonly Uuid[];
  /**
   * A subset of `replicas`. It can be empty only if ELR is enabled; otherwise the last member stays, even when fenced.
   */
  readonly isr: readonly NodeId[];
  /**
   * Eligible leader replicas (KIP-966), which are outside the ISR but have all committed records. Empty while the ISR
   * has min.insync.replicas members.
   */
  readonly elr: readonly NodeId[];
  /** The last leader, from when the ISR becomes empty until the next election. */
  readonly lastKnownElr: readonly NodeId[];
  /** -1: none. */
  readonly leader: NodeId;
  /** Increases with each election. */
  readonly leaderEpoch: number;
  /** Increases with each change to the partition. */
  readonly partitionEpoch: number;
  readonly leaderRecoveryState: LeaderRecoveryState;
  readonly addingReplicas: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  /**
   * Brokers that a reassignment has removed, each with its last leader epoch as a replica. Absent if there are none.
   */
  readonly formerReplicas?: ReadonlyMap<NodeId, number>;
  /** The replicas, in their order, before the reassignment in progress. */
  readonly originalReplicas?: readonly NodeId[];
  /** The replication factor that it would have without a drain (M172). */
  readonly intendedReplication?: number;
  /** The wall-clock time at which the topic grew, on the first partition that it gained then (M44). */
  readonly addedMs?: number;
}

export function isMoving(partition: PartitionImage): boolean {
  return partition.addingReplicas.length > 0 || partition.removingReplicas.length > 0;
}

/** A reassignment is copying the partition's only replica, and no copy could be elected yet. */
export function awaitsSecondReplica({ replicas, addingReplicas: adding, isr, elr }: PartitionImage): boolean {
  const hadOneReplica = adding.length > 0 && replicas.length === adding.length + 1;
  return hadOneReplica && isr.length === 1 && elr.length === 0 && !adding.includes(isr[0]!);
}
