/** The share groups of one offsets partition. A group exists while any of its records does. */
import type { ShareGroupRecord, ShareStateRecord } from "@vitrine/protocol/types";
import { ShareGroup } from "./share-group.ts";
import type { StoredPartition } from "./stored-partition.ts";

export class ShareGroups {
  readonly #groups = new Map<string, ShareGroup>();
  /** Pruned only when it is read, because the pages cannot be indexed during a replay. */
  readonly #archiving = new Set<StoredPartition>();
  #groupRecordCount = 0;
  #lastStateEpoch = 0;

  apply(record: ShareGroupRecord | ShareStateRecord): void {
    if (record.type === "ShareStateEpoch") {
      this.#lastStateEpoch = record.value?.stateEpoch ?? 0;
      return;
    }
    const { groupId } = record.key;
    const group = this.#groups.get(groupId) ?? new ShareGroup(groupId);
    this.#groupRecordCount -= group.recordCount;
    group.apply(record);
    this.#groupRecordCount += group.recordCount;
    if (group.recordCount > 0) this.#groups.set(groupId, group);
    else this.#groups.delete(groupId);
    if (record.type === "ShareStatePage" && record.value?.ranges.some(({ state }) => state === "archiving"))
      this.#archiving.add(group.partitions.get(record.key.topicId)!.get(record.key.partition)!);
  }

  get mayHaveArchivingRecords(): boolean {
    return this.#archiving.size > 0;
  }

  archivingPartitions(): StoredPartition[] {
    for (const stored of this.#archiving) if (!stored.hasArchivingRecords) this.#archiving.delete(stored);
    return [...this.#archiving];
  }

  get(groupId: string): ShareGroup | undefined {
    return this.#groups.get(groupId);
  }

  values(): Iterable<ShareGroup> {
    return this.#groups.values();
  }

  get size(): number {
    return this.#groups.size;
  }

  get lastStateEpoch(): number {
    return this.#lastStateEpoch;
  }

  get recordCount(): number {
    return this.#groupRecordCount + (this.#lastStateEpoch > 0 ? 1 : 0);
  }

  *records(): Iterable<ShareGroupRecord | ShareStateRecord> {
    if (this.#lastStateEpoch > 0) yield { type: "ShareStateEpoch", value: { stateEpoch: this.#lastStateEpoch } };
    for (const group of this.#groups.values()) yield* group.records();
  }
}
