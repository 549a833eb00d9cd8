/** The consumer groups of one offsets partition, built from its records. */
import type { ConsumerGroupRecord } from "@vitrine/protocol/types";
import { ConsumerGroup } from "./consumer-group.ts";

export class ConsumerGroups {
  readonly #groups = new Map<string, ConsumerGroup>();
  #recordCount = 0;
  #memberCount = 0;

  /** A tombstone for an unknown group is ignored, because compaction may have removed the group's other records. */
  apply(record: ConsumerGroupRecord): void {
    const { groupId } = record.key;
    let group = this.#groups.get(groupId);
    if (!group) {
      if (record.value === null) return;
      this.#groups.set(groupId, (group = new ConsumerGroup(groupId)));
    }
    this.#recordCount -= group.recordCount;
    this.#memberCount -= group.members.size;
    group.apply(record);
    this.#memberCount += group.members.size;
    if (group.isWritten) this.#recordCount += group.recordCount;
    else this.#groups.delete(groupId);
  }

  get(groupId: string): ConsumerGroup | undefined {
    return this.#groups.get(groupId);
  }

  values(): Iterable<ConsumerGroup> {
    return this.#groups.values();
  }

  /** The total over all groups. */
  get memberCount(): number {
    return this.#memberCount;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  *records(): Iterable<ConsumerGroupRecord> {
    for (const group of this.#groups.values()) yield* group.records();
  }
}
