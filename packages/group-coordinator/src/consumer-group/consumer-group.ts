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
  classicSide,
  isReconciled,
  LEFT,
  newConsumerMember,
  regexOf,
  standingFrom,
  UNRELEASED_PARTITIONS,
  type ConsumerMember,
} from "./consumer-member.ts";
import { NO_PARTITIONS, readPartitions, type OwnedPartitions, type TopicPartitions } from "./partitions.ts";
import {
  epochRecord,
  memberRecord,
  regexRecord,
  standingRecord,
  targetEpochRecord,
  targetRecord,
  type ResolvedRegex,
} from "./records.ts";
import { Tally } from "./tally.ts";

export type ConsumerGroupState = "Empty" | "Assigning" | "Reconciling" | "Stable" | "Dead";

/** A new group's epochs, before any record says another one: members are never told 0, which asks to join. */
const FIRST_EPOCH = 1;

export class ConsumerGroup {
  readonly groupId: string;
  readonly members = new Map<string, ConsumerMember>();
  /** What each member is to have. */
  readonly targets = new Map<string, TopicPartitions>();
  /** `group.instance.id` to member id. */
  readonly staticMembers = new Map<string, string>();
  readonly regexes = new Map<string, ResolvedRegex>();
  /** How many members name a topic, use a regular expression, wish for an assignor, know a classic protocol. */
  readonly topicNames = new Tally();
  readonly regexMembers = new Tally();
  readonly assignors = new Tally();
  readonly classicProtocols = new Tally();
  classicMemberCount = 0;
  /** A record of before Kafka 4.1 that is to be taken out of the log. */
  hasPartitionMetadata = false;
  /** Soft: `topicsVersion` of the cluster when the group last looked at it. */
  seenTopicsVersion = -1;
  /** Soft: whether readers may see it, because something about it is committed. */
  isVisible = false;
  /** Soft: the state that people were told, and since when (wall clock, null: not known). */
  notedState: ConsumerGroupState = "Empty";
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

  /** Wall clock; 0: never, or not known. */
  get assignmentTimestampMs(): number {
    return this.#target?.timestampMs ?? 0;
  }

  get state(): ConsumerGroupState {
    if (this.members.size === 0) return "Empty";
    if (this.epoch > this.assignmentEpoch) return "Assigning";
    for (const member of this.members.values()) if (!isReconciled(member, this.assignmentEpoch)) return "Reconciling";
    return "Stable";
  }

  /** Whether a record was applied that a tombstone has not taken back: else there is no such group. */
  get isWritten(): boolean {
    return this.recordCount > 0;
  }

  /** An id that no member has. */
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

  /** Who has the partition, also if it is to be given up. */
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

  /** The topics one member reads. */
  topicsOf(member: ConsumerMember): ReadonlySet<string> {
    const regex = regexOf(member);
    const matched = regex === null ? undefined : this.regexes.get(regex)?.topics;
    return new Set([...member.said.subscribedTopicNames, ...(matched ?? [])]);
  }

  /** Whether all members read the same topics; when in doubt, not. */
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

  /** Whether it waits for a partition of its target that another member has not given up. */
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
        if (record.value) this.#replace(known, standingFrom(known ?? newConsumerMember(memberId), record.value));
        else if (known) {
          const left = { epoch: LEFT, previousEpoch: LEFT, assigned: NO_PARTITIONS, revoking: NO_PARTITIONS };
          this.#replace(known, { ...known, ...left });
        }
      }
    }
  }

  /** How many records `records` gives. */
  get recordCount(): number {
    const ofGroup = (this.#epoch ? 1 : 0) + (this.#target ? 1 : 0);
    return ofGroup + 2 * this.members.size + this.targets.size + this.regexes.size;
  }

  /** Records that say all this anew. */
  *records(): Iterable<ConsumerGroupRecord> {
    const { groupId } = this;
    for (const member of this.members.values()) yield memberRecord(groupId, member);
    for (const [regex, resolved] of this.regexes) yield regexRecord(groupId, regex, resolved);
    if (this.#epoch) yield epochRecord(groupId, this.#epoch.epoch, this.#epoch.metadataHash);
    for (const [memberId, target] of this.targets) yield targetRecord(groupId, memberId, target);
    if (this.#target) yield targetEpochRecord(groupId, this.#target.epoch, this.#target.timestampMs);
    for (const member of this.members.values()) yield standingRecord(groupId, member);
  }

  #applyMember(memberId: string, said: ConsumerMember["said"] | null): void {
    const known = this.members.get(memberId);
    if (said) return this.#replace(known, { ...(known ?? newConsumerMember(memberId)), said });
    if (!known) return;
    this.#count(known, -1);
    this.members.delete(memberId);
  }

  #replace(old: ConsumerMember | undefined, member: ConsumerMember): void {
    if (old) this.#count(old, -1);
    this.members.set(member.memberId, member);
    this.#count(member, 1);
  }

  /** Everything that is derived from members goes up and down with them. */
  #count(member: ConsumerMember, by: 1 | -1): void {
    const { said, memberId } = member;
    for (const name of said.subscribedTopicNames) this.topicNames.add(name, by);
    const regex = regexOf(member);
    if (regex !== null) this.regexMembers.add(regex, by);
    if (said.serverAssignor !== null) this.assignors.add(said.serverAssignor, by);
    const classic = classicSide(member);
    if (classic) {
      this.classicMemberCount += by;
      for (const { name } of classic.supportedProtocols) this.classicProtocols.add(name, by);
    }
    const { instanceId } = said;
    if (instanceId !== null) {
      if (by > 0) this.staticMembers.set(instanceId, memberId);
      else if (this.staticMembers.get(instanceId) === memberId) this.staticMembers.delete(instanceId);
    }
    this.#own(member.assigned, memberId, by);
    this.#own(member.revoking, memberId, by);
  }

  /** The last one to write wins: in the log a partition is given away before somebody else gets it. */
  #own(partitions: OwnedPartitions, memberId: string, by: 1 | -1): void {
    for (const [topicId, epochs] of partitions) {
      let owners = this.#owners.get(topicId);
      if (!owners) this.#owners.set(topicId, (owners = new Map()));
      for (const partition of epochs.keys())
        if (by > 0) owners.set(partition, memberId);
        else if (owners.get(partition) === memberId) owners.delete(partition);
      if (owners.size === 0) this.#owners.delete(topicId);
    }
  }
}
