/**
 * The state stored in the partition's records: each group's last written generation and its offsets. Loading and
 * running use the same `apply`.
 *
 * Each offset has two values. `latest` includes records that were just appended. `committed`, which readers see,
 * advances when the high watermark passes the record. Invariant: both are equal when no records are pending.
 */
import { type Offset, type PartitionIndex, SmallMap } from "@vitrine/core";
import type { GroupMetadataValue, GroupRecord, OffsetCommitValue } from "@vitrine/protocol/types";
import { ConsumerGroups } from "./consumer-group/consumer-groups.ts";
import type { GroupLogEntry, TransactionEnd } from "./log-entry.ts";
import { type OffsetEntry, OpenTransactions } from "./open-transactions.ts";
import { groupMetadataRecord, offsetCommitRecord, offsetTombstone } from "./records.ts";
import { ShareGroups } from "./share-group/share-groups.ts";

interface PendingOffset {
  readonly endOffset: Offset;
  readonly entry: OffsetEntry;
  readonly value: OffsetCommitValue | null;
}

type Topics = SmallMap<string, SmallMap<PartitionIndex, OffsetEntry>>;

export class DurableState {
  readonly consumers = new ConsumerGroups();
  readonly shares = new ShareGroups();
  /** Classic groups. */
  readonly #groups = new Map<string, GroupMetadataValue>();
  readonly #offsets = new Map<string, Topics>();
  /** In log order. */
  readonly #pending: PendingOffset[] = [];
  readonly #open = new OpenTransactions();
  #offsetCount = 0;
  #order = 0;

  /** Applies a committed entry during loading. */
  applyCommitted(entry: GroupLogEntry): void {
    for (const offset of this.#apply(entry)) {
      offset.committed = offset.latest;
      this.#removeIfEmpty(offset);
    }
  }

  /** Applies a new entry, which is committed when the high watermark reaches `endOffset`. */
  applyAppended(entry: GroupLogEntry, endOffset: Offset): void {
    for (const offset of this.#apply(entry)) {
      offset.pending += 1;
      this.#pending.push({ endOffset, entry: offset, value: offset.latest });
    }
  }

  /** Returns the offsets whose `latest` value has changed. */
  #apply(entry: GroupLogEntry): readonly OffsetEntry[] {
    switch (entry.type) {
      case "GroupMetadata":
        this.#applyGroup(entry.key.group, entry.value);
        return [];
      case "OffsetCommit": {
        const offset = this.#entry(entry.key.group, entry.key.topic, entry.key.partition);
        offset.latest = entry.value;
        offset.latestOrder = ++this.#order;
        if (entry.value === null) this.#open.forget(offset);
        return [offset];
      }
      case "TransactionalOffset": {
        const { key, value } = entry.record;
        const offset = this.#entry(key.group, key.topic, key.partition);
        if (value) this.#open.add(entry.producerId, offset, { value, order: ++this.#order });
        return [];
      }
      case "TransactionEnd":
        return this.#endTransaction(entry);
      case "ShareStatePage":
      case "ShareStateEpoch":
      case "ShareGroupMemberMetadata":
      case "ShareGroupMetadata":
      case "ShareGroupTargetAssignmentMetadata":
      case "ShareGroupTargetAssignmentMember":
      case "ShareGroupCurrentMemberAssignment":
        this.shares.apply(entry);
        return [];
      default:
        this.consumers.apply(entry);
        return [];
    }
  }

  /**
   * A transactional commit does not override a later record for the same key. This agrees with compaction, which
   * retains the later record.
   */
  #endTransaction({ producerId, commits }: TransactionEnd): readonly OffsetEntry[] {
    const changed: OffsetEntry[] = [];
    for (const [offset, { value, order }] of this.#open.take(producerId)) {
      if (!commits || order < offset.latestOrder) {
        this.#removeIfEmpty(offset);
        continue;
      }
      offset.latest = value;
      offset.latestOrder = order;
      changed.push(offset);
    }
    return changed;
  }

  /** Publishes the offsets below the high watermark, and returns the ids of their groups. */
  advance(committedOffset: Offset): ReadonlySet<string> {
    const changed = new Set<string>();
    let count = 0;
    for (const { endOffset, entry, value } of this.#pending) {
      if (endOffset > committedOffset) break;
      count += 1;
      entry.committed = value;
      entry.pending -= 1;
      this.#removeIfEmpty(entry);
      changed.add(entry.groupId);
    }
    if (count > 0) this.#pending.splice(0, count);
    return changed;
  }

  metadataOf(groupId: string): GroupMetadataValue | undefined {
    return this.#groups.get(groupId);
  }

  /** Every group that has a generation or an offset. */
  groupIds(): ReadonlySet<string> {
    return new Set([...this.#groups.keys(), ...this.#offsets.keys()]);
  }

  offset(groupId: string, topic: string, partition: PartitionIndex): OffsetEntry | undefined {
    return this.#offsets.get(groupId)?.get(topic)?.get(partition);
  }

  *offsetsOf(groupId: string): Iterable<OffsetEntry> {
    for (const partitions of this.#offsets.get(groupId)?.values() ?? []) yield* partitions.values();
  }

  hasOffsets(groupId: string): boolean {
    for (const entry of this.offsetsOf(groupId)) if (hasOffset(entry)) return true;
    return false;
  }

  /** Offsets of one topic in every group, for when it is deleted. */
  *offsetsOfTopic(topic: string): Iterable<OffsetEntry> {
    for (const topics of this.#offsets.values()) yield* topics.get(topic)?.values() ?? [];
  }

  /** The names of all topics with offsets in any group. */
  topics(): ReadonlySet<string> {
    return new Set([...this.#offsets.values()].flatMap((topics) => [...topics.keys()]));
  }

  get liveRecordCount(): number {
    return this.#groups.size + this.#offsetCount + this.consumers.recordCount + this.shares.recordCount;
  }

  /** The records that recreate this state when they are replayed. */
  *records(): Iterable<GroupRecord> {
    for (const [groupId, value] of this.#groups) yield groupMetadataRecord(groupId, value);
    yield* this.consumers.records();
    yield* this.shares.records();
    for (const topics of this.#offsets.values())
      for (const partitions of topics.values())
        for (const entry of partitions.values()) if (hasOffset(entry)) yield recordOf(entry);
  }

  /**
   * The current record for this record's key: null if it was deleted, and "unsettled" if an open transaction may change
   * it.
   */
  newest(record: GroupLogEntry): GroupLogEntry | null | "unsettled" {
    if (record.type !== "OffsetCommit") return record;
    const entry = this.offset(record.key.group, record.key.topic, record.key.partition);
    if (!entry) return null;
    if (entry.openTransactions > 0) return "unsettled";
    return entry.latest && recordOf(entry);
  }

  #applyGroup(groupId: string, value: GroupMetadataValue | null): void {
    if (value) this.#groups.set(groupId, value);
    else this.#groups.delete(groupId);
  }

  #entry(groupId: string, topic: string, partition: PartitionIndex): OffsetEntry {
    let topics = this.#offsets.get(groupId);
    if (!topics) this.#offsets.set(groupId, (topics = new SmallMap()));
    let partitions = topics.get(topic);
    if (!partitions) topics.set(topic, (partitions = new SmallMap()));
    let entry = partitions.get(partition);
    if (!entry) {
      entry = {
        groupId,
        topic,
        partition,
        committed: null,
        latest: null,
        pending: 0,
        latestOrder: 0,
        openTransactions: 0,
      };
      partitions.set(partition, entry);
      this.#offsetCount += 1;
    }
    return entry;
  }

  /** Removes an entry that has no value and no pending change. */
  #removeIfEmpty(entry: OffsetEntry): void {
    if (entry.latest || entry.committed || entry.pending > 0 || entry.openTransactions > 0) return;
    const topics = this.#offsets.get(entry.groupId);
    const partitions = topics?.get(entry.topic);
    if (!topics || !partitions?.delete(entry.partition)) return;
    this.#offsetCount -= 1;
    if (partitions.size === 0) topics.delete(entry.topic);
    if (topics.size === 0) this.#offsets.delete(entry.groupId);
  }
}

/** Whether the entry has an offset, or an open transaction may give it one. */
export function hasOffset({ latest, openTransactions }: OffsetEntry): boolean {
  return latest !== null || openTransactions > 0;
}

function recordOf({ groupId, topic, partition, latest }: OffsetEntry): GroupRecord {
  return latest ? offsetCommitRecord(groupId, topic, partition, latest) : offsetTombstone(groupId, topic, partition);
}
