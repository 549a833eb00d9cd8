import { type PartitionIndex, type Uuid, ZERO_UUID } from "@vitrine/core";

/** A partition as a fetch request names it: by topic id from v13, and by topic name before. */
export interface PartitionName {
  /** ZERO_UUID below Fetch v13. */
  readonly topicId: Uuid;
  /** Empty in a received request from Fetch v13 on. */
  readonly topicName: string;
  readonly partitionIndex: PartitionIndex;
}

/** Values by topic and then by partition, which avoids building and hashing a string key for every lookup. */
export class PartitionMap<Value> {
  readonly #topics = new Map<string, Map<PartitionIndex, Value>>();

  get isEmpty(): boolean {
    return this.#topics.size === 0;
  }

  get(name: PartitionName): Value | undefined {
    return this.#topics.get(topicOf(name))?.get(name.partitionIndex);
  }

  set(name: PartitionName, value: Value): void {
    const partitions = this.#topics.get(topicOf(name)) ?? new Map<PartitionIndex, Value>();
    this.#topics.set(topicOf(name), partitions.set(name.partitionIndex, value));
  }

  delete(name: PartitionName): void {
    const partitions = this.#topics.get(topicOf(name));
    partitions?.delete(name.partitionIndex);
    if (partitions?.size === 0) this.#topics.delete(topicOf(name));
  }

  *values(): Iterable<Value> {
    for (const partitions of this.#topics.values()) yield* partitions.values();
  }
}

function topicOf({ topicId, topicName }: PartitionName): string {
  return topicId === ZERO_UUID ? topicName : topicId;
}
