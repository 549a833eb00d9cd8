/**
 * A group that uses the consumer protocol (KIP-848, `ConsumerGroup.java`). All durable state changes through `apply`,
 * both while loading and while running.
 *
 * There are three epochs. The group epoch increases when members, subscriptions or topics change. The assignment epoch
 * catches up when a target assignment is computed. A member's epoch catches up when it has revoked the partitions that
 * the target takes from it.
 */
import { randomUuid, type PartitionIndex, type Random, type Uuid } from "@vitrine/core";
import type { ConsumerGroupRecord } from "@vitrine/protocol/types";
import {
  classicMetadata,
  isReconciled,
  LEAVE_EPOCH,
  newConsumerMember,
  regexOf,
  withCurrentAssignment,
  UNRELEASED_PARTITIONS,
  type ConsumerMember,
} from "./consumer-member.ts";
import { NO_PARTITIONS, readPartitions, type OwnedPartitions, type TopicPartitions } from "./partitions.ts";
import {
  epochRecord,
  memberRecord,
  regexRecord,
  currentAssignmentRecord,
  targetEpochRecord,
  targetRecord,
  type ResolvedRegex,
} from "./records.ts";
import { Tally } from "./tally.ts";

export type ConsumerGroupState = "Empty" | "Assigning" | "Reconciling" | "Stable" | "Dead";

/** Epochs start at 1, because members send epoch 0 to join. */
const FIRST_EPOCH = 1;

export class ConsumerGroup {
  readonly groupId: string;
  readonly members = new Map<string, ConsumerMember>();
  /** The target assignment, by member id. */
  readonly targets = new Map<string, TopicPartitions>();
  /** `group.instance.id` to member id. */
  readonly staticMembers = new Map<string, string>();
  readonly regexes = new Map<string, ResolvedRegex>();
  /** The number of members per subscribed topic, regular expression, preferred assignor and classic protocol. */
  readonly topicNames = new Tally();
  readonly regexMembers = new Tally();
  readonly assignors = new Tally();
  readonly classicProtocols = new Tally();
  classicMemberCount = 0;
  /** Whether the log has a partition metadata record from before Kafka 4.1, which needs a tombstone. */
  hasPartitionMetadata = false;
  /** Not persisted: the `topicsVersion` at which the metadata hash was last checked. */
  seenTopicsVersion = -1;
  /** Not persisted: the group is listed and described only once one of its records is committed. */
  isVisible = false;
  /** Not persisted: the state in the last `stateChanged` event, and its wall-clock time if known. */
  reportedState: ConsumerGroupState = "Empty";
  stateSinceMs: number | null = null;
  #epoch: { readonly epoch: number; readonly metadataHash: bigint } | null = null;
  #target: { readonly epoch: number; readonly timestampMs: number } | null = null;
  readonly #owners = new Map<Uuid, Map<PartitionIndex, string>>();

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  get epoch(): number {
    return this.#epoch?.epoch ?? FIRST_EPOCH;
  }

  get metadataHash(): bigint {
    return this.#epoch?.metadataHash ?? 0n;
  }

  get assignmentEpoch(): number {
    return this.#target?.epoch ?? FIRST_EPOCH;
  }

  /** Wall clock; 0 if unknown. */
  get assignmentTimestampMs(): number {
    return this.#target?.timestampMs ?? 0;
  }

  get state(): ConsumerGroupState {
    if (this.members.size === 0) return "Empty";
    if (this.epoch > this.assignmentEpoch) return "Assigning";
    for (const member of this.members.values()) if (!isReconciled(member, this.assignmentEpoch)) return "Reconciling";
    return "Stable";
  }

  /** The group exists while at least one of its records has no tombstone. */
  get isWritten(): boolean {
    return this.recordCount > 0;
  }

  newMemberId(random: Random): string {
    for (;;) {
      const memberId = randomUuid(random);
      if (!this.members.has(memberId)) return memberId;
    }
  }

  staticMember(instanceId: string | null): ConsumerMember | undefined {
    const memberId = instanceId === null ? undefined : this.staticMembers.get(instanceId);
    return memberId === undefined ? undefined : this.members.get(memberId);
  }

  targetOf(memberId: string): TopicPartitions {
    return this.targets.get(memberId) ?? NO_PARTITIONS;
  }

  /** The id of the member that owns the partition, even if it is pending revocation. */
  ownerOf(topicId: Uuid, partition: PartitionIndex): string | undefined {
    return this.#owners.get(topicId)?.get(partition);
  }

  /** Topics that members name or that their regular expressions match. */
  subscribedTopics(): ReadonlySet<string> {
    const topics = new Set(this.topicNames.keys());
    for (const { topics: matched } of this.regexes.values()) for (const name of matched) topics.add(name);
    return topics;
  }

  isSubscribedTo(topic: string): boolean {
    if (this.topicNames.has(topic)) return true;
    for (const { topics } of this.regexes.values()) if (topics.has(topic)) return true;
    return false;
  }

  /** The topics that one member subscribes to, by name or by regular expression. */
  topicsOf(member: ConsumerMember): ReadonlySet<string> {
    const regex = regexOf(member);
    const matched = regex === null ? undefined : this.regexes.get(regex)?.topics;
    return new Set([...member.metadata.subscribedTopicNames, ...(matched ?? [])]);
  }

  /** Whether all members subscribe to the same topics. Different but equivalent subscriptions return false. */
  get isHomogeneous(): boolean {
    const count = this.members.size;
    if (this.regexMembers.size === 0)
      return [...this.topicNames.keys()].every((name) => this.topicNames.of(name) === count);
    return (
      this.topicNames.size === 0 &&
      this.regexMembers.size === 1 &&
      this.regexMembers.of([...this.regexMembers.keys()][0]!) === count
    );
  }

  /** Whether another member still owns a partition of this member's target assignment. */
  waitsForOthers(member: ConsumerMember): boolean {
    if (member.state !== UNRELEASED_PARTITIONS) return false;
    for (const [topicId, partitions] of this.targetOf(member.memberId)) {
      const assigned = member.assigned.get(topicId);
      for (const partition of partitions)
        if (!assigned?.has(partition) && this.ownerOf(topicId, partition) !== undefined) return true;
    }
    return false;
  }

  apply(record: ConsumerGroupRecord): void {
    switch (record.type) {
      case "ConsumerGroupMetadata":
        this.#epoch = record.value && { epoch: record.value.epoch, metadataHash: record.value.metadataHash };
        return;
      case "ConsumerGroupPartitionMetadata":
        this.hasPartitionMetadata = record.value !== null;
        return;
      case "ConsumerGroupTargetAssignmentMetadata":
        this.#target = record.value && {
          epoch: record.value.assignmentEpoch,
          timestampMs: record.value.assignmentTimestamp,
        };
        return;
      case "ConsumerGroupTargetAssignmentMember":
        if (record.value) this.targets.set(record.key.memberId, readPartitions(record.value.topicPartitions));
        else this.targets.delete(record.key.memberId);
        return;
      case "ConsumerGroupRegularExpression": {
        const { regularExpression: regex } = record.key;
        if (!record.value) return void this.regexes.delete(regex);
        const { topics, version, timestamp: timestampMs } = record.value;
        this.regexes.set(regex, { topics: new Set(topics), version, timestampMs });
        return;
      }
      case "ConsumerGroupMemberMetadata":
        return this.#applyMember(record.key.memberId, record.value);
      case "ConsumerGroupCurrentMemberAssignment": {
        const { memberId } = record.key;
        const known = this.members.get(memberId);
        if (record.value)
          this.#replace(known, withCurrentAssignment(known ?? newConsumerMember(memberId), record.value));
        else if (known) {
          const left = {
            epoch: LEAVE_EPOCH,
            previousEpoch: LEAVE_EPOCH,
            assigned: NO_PARTITIONS,
            revoking: NO_PARTITIONS,
          };
          this.#replace(known, { ...known, ...left });
        }
      }
    }
  }

  get recordCount(): number {
    const ofGroup = (this.#epoch ? 1 : 0) + (this.#target ? 1 : 0);
    return ofGroup + 2 * this.members.size + this.targets.size + this.regexes.size;
  }

  /** The records that recreate this group. */
  *records(): Iterable<ConsumerGroupRecord> {
    const { groupId } = this;
    for (const member of this.members.values()) yield memberRecord(groupId, member);
    for (const [regex, resolved] of this.regexes) yield regexRecord(groupId, regex, resolved);
    if (this.#epoch) yield epochRecord(groupId, this.#epoch.epoch, this.#epoch.metadataHash);
    for (const [memberId, target] of this.targets) yield targetRecord(groupId, memberId, target);
    if (this.#target) yield targetEpochRecord(groupId, this.#target.epoch, this.#target.timestampMs);
    for (const member of this.members.values()) yield currentAssignmentRecord(groupId, member);
  }

  #applyMember(memberId: string, metadata: ConsumerMember["metadata"] | null): void {
    const known = this.members.get(memberId);
    if (metadata) return this.#replace(known, { ...(known ?? newConsumerMember(memberId)), metadata });
    if (!known) return;
    this.#count(known, -1);
    this.members.delete(memberId);
  }

  #replace(old: ConsumerMember | undefined, member: ConsumerMember): void {
    if (old) this.#count(old, -1);
    this.members.set(member.memberId, member);
    this.#count(member, 1);
  }

  /** Adds a member to the derived counts and indexes, or removes it from them. */
  #count(member: ConsumerMember, by: 1 | -1): void {
    const { metadata, memberId } = member;
    for (const name of metadata.subscribedTopicNames) this.topicNames.add(name, by);
    const regex = regexOf(member);
    if (regex !== null) this.regexMembers.add(regex, by);
    if (metadata.serverAssignor !== null) this.assignors.add(metadata.serverAssignor, by);
    const classic = classicMetadata(member);
    if (classic) {
      this.classicMemberCount += by;
      for (const { name } of classic.supportedProtocols) this.classicProtocols.add(name, by);
    }
    const { instanceId } = metadata;
    if (instanceId !== null) {
      if (by > 0) this.staticMembers.set(instanceId, memberId);
      else if (this.staticMembers.get(instanceId) === memberId) this.staticMembers.delete(instanceId);
    }
    this.#own(member.assigned, memberId, by);
    this.#own(member.revoking, memberId, by);
  }

  /** The latest record wins, because a partition's revocation precedes its reassignment in the log. */
  #own(partitions: OwnedPartitions, memberId: string, by: 1 | -1): void {
    for (const [topicId, epochs] of partitions) {
      const owners = this.#owners.getOrInsertComputed(topicId, () => new Map());
      for (const partition of epochs.keys())
        if (by > 0) owners.set(partition, memberId);
        else if (owners.get(partition) === memberId) owners.delete(partition);
      if (owners.size === 0) this.#owners.delete(topicId);
    }
  }
}
