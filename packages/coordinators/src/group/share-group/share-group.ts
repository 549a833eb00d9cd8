/** A share group (KIP-932), built from its records: its members, their assignments and its partitions' state. */
import { unreachable, type Uuid } from "@vitrine/core";
import type { ShareGroupRecord, ShareStatePageRecord } from "@vitrine/protocol/types";
import { shareRecord, type ShareValue } from "./records.ts";
import { StoredPartition } from "./stored-partition.ts";

/** As in Kafka 4.3, epochs start at 1, so that no member keeps epoch 0. */
export const FIRST_EPOCH = 1;

export class ShareGroup {
  readonly groupId: string;
  readonly members = new Map<string, ShareValue<"ShareGroupMemberMetadata">>();
  readonly targets = new Map<string, ShareValue<"ShareGroupTargetAssignmentMember">>();
  readonly assignments = new Map<string, ShareValue<"ShareGroupCurrentMemberAssignment">>();
  /** By topic id and partition. */
  readonly partitions = new Map<Uuid, Map<number, StoredPartition>>();
  metadata: ShareValue<"ShareGroupMetadata"> | null = null;
  targetMetadata: ShareValue<"ShareGroupTargetAssignmentMetadata"> | null = null;
  /** Whether one of its records is committed. */
  isVisible = false;
  /** The `topicsVersion` at which the metadata hash was last checked. */
  seenTopicsVersion = -1;
  #pageCount = 0;

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  get state(): "Empty" | "Stable" {
    return this.members.size === 0 ? "Empty" : "Stable";
  }

  get epoch(): number {
    return this.metadata?.epoch ?? FIRST_EPOCH;
  }

  get assignmentEpoch(): number {
    return this.targetMetadata?.assignmentEpoch ?? FIRST_EPOCH;
  }

  get recordCount(): number {
    const ofMembers = this.members.size + this.targets.size + this.assignments.size;
    return ofMembers + this.#pageCount + (this.metadata ? 1 : 0) + (this.targetMetadata ? 1 : 0);
  }

  subscribedTopics(): ReadonlySet<string> {
    return new Set([...this.members.values()].flatMap((member) => member.subscribedTopicNames));
  }

  /** Undefined if the partition has no state. */
  stateOf(topicId: Uuid, partition: number): StoredPartition | undefined {
    const stored = this.partitions.get(topicId)?.get(partition);
    return stored?.exists ? stored : undefined;
  }

  /** The topic's partitions that have state, ascending. */
  partitionsWithState(topicId: Uuid): number[] {
    const stored = [...(this.partitions.get(topicId)?.values() ?? [])];
    return stored.flatMap(({ exists, partition }) => (exists ? [partition] : [])).toSorted((a, b) => a - b);
  }

  apply(record: ShareGroupRecord | ShareStatePageRecord): void {
    switch (record.type) {
      case "ShareStatePage":
        return this.#applyPage(record);
      case "ShareGroupMemberMetadata":
        return put(this.members, record.key.memberId, record.value);
      case "ShareGroupTargetAssignmentMember":
        return put(this.targets, record.key.memberId, record.value);
      case "ShareGroupCurrentMemberAssignment":
        return put(this.assignments, record.key.memberId, record.value);
      case "ShareGroupMetadata":
        this.metadata = record.value;
        return;
      case "ShareGroupTargetAssignmentMetadata":
        this.targetMetadata = record.value;
        return;
      default:
        return unreachable(record);
    }
  }

  /** A log rewrite takes these over several turns, so each value is read only when it is yielded. */
  *records(): Iterable<ShareGroupRecord | ShareStatePageRecord> {
    const { groupId } = this;
    if (this.metadata) yield shareRecord("ShareGroupMetadata", { groupId }, this.metadata);
    for (const [memberId, value] of this.members)
      yield shareRecord("ShareGroupMemberMetadata", { groupId, memberId }, value);
    for (const [memberId, value] of this.targets)
      yield shareRecord("ShareGroupTargetAssignmentMember", { groupId, memberId }, value);
    if (this.targetMetadata) yield shareRecord("ShareGroupTargetAssignmentMetadata", { groupId }, this.targetMetadata);
    for (const [memberId, value] of this.assignments)
      yield shareRecord("ShareGroupCurrentMemberAssignment", { groupId, memberId }, value);
    for (const ofTopic of this.partitions.values()) for (const stored of ofTopic.values()) yield* stored.records();
  }

  #applyPage(record: ShareStatePageRecord): void {
    const { topicId, partition } = record.key;
    const ofTopic = this.partitions.get(topicId) ?? new Map<number, StoredPartition>();
    const stored = ofTopic.get(partition) ?? new StoredPartition(this.groupId, topicId, partition);
    this.#pageCount -= stored.recordCount;
    stored.apply(record);
    this.#pageCount += stored.recordCount;
    put(ofTopic, partition, stored.recordCount > 0 ? stored : null);
    put(this.partitions, topicId, ofTopic.size > 0 ? ofTopic : null);
  }
}

function put<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | null): void {
  if (value === null) map.delete(key);
  else map.set(key, value);
}
