import type { TopicPartition } from "@vitrine/core";
import { partitionId } from "./assignors/assignor.ts";

/** The partitions that a member owns. A partition that is being revoked is owned until it is released. */
export class OwnedPartitions {
  #all: readonly TopicPartition[] = [];
  #revoking: readonly TopicPartition[] = [];
  #assignments = 0;
  /** By partition id: the sequence number of the assignment that last added the partition. */
  readonly #addedBy = new Map<string, number>();

  get all(): readonly TopicPartition[] {
    return this.#all;
  }

  /** Applies an assignment. The partitions that it removes stay owned until they are revoked and released. */
  assign(assigned: readonly TopicPartition[]): { added: TopicPartition[]; removed: TopicPartition[] } {
    const added = without(assigned, this.#all);
    const removed = without(this.#all, assigned);
    this.#all = [...assigned, ...removed];
    this.#assignments += 1;
    for (const at of added) this.#addedBy.set(partitionId(at), this.#assignments);
    return { added, removed };
  }

  has(partition: TopicPartition): boolean {
    return this.#addedBy.has(partitionId(partition));
  }

  /** The sequence number of the latest assignment that added one of these partitions; -1 if one is not owned. */
  lastAddedBy(partitions: readonly TopicPartition[]): number {
    if (!partitions.every((at) => this.has(at))) return -1;
    return partitions.reduce((last, at) => Math.max(last, this.#addedBy.get(partitionId(at))!), 0);
  }

  beginRevoking(partitions: readonly TopicPartition[]): void {
    this.#revoking = partitions;
  }

  releaseRevoked(): void {
    for (const at of this.#revoking) this.#addedBy.delete(partitionId(at));
    this.#all = without(this.#all, this.#revoking);
    this.#revoking = [];
  }

  clear(): void {
    this.#all = [];
    this.#revoking = [];
    this.#addedBy.clear();
  }
}

function without(partitions: readonly TopicPartition[], others: readonly TopicPartition[]): TopicPartition[] {
  const ids = new Set(others.map(partitionId));
  return partitions.filter((at) => !ids.has(partitionId(at)));
}
