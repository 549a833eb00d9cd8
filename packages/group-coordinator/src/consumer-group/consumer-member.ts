/** A member of a consumer group: its metadata, assignment and reconciliation state. Immutable. */
import { sameItems } from "@vitrine/core";
import type {
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataValue,
  ConsumerGroupMemberMetadataValueClassicMemberMetadata as ClassicMemberMetadata,
} from "@vitrine/protocol/types";
import { newConsumerGroupMemberMetadataValue } from "@vitrine/protocol/types";
import { NO_PARTITIONS, sameOwned, type OwnedPartitions } from "./partitions.ts";

/** Kafka's numbers (`MemberState.java`). */
export const STABLE = 0;
/** It has partitions to give up, and has not said yet that it did. */
export const UNREVOKED_PARTITIONS = 1;
/** It is to get partitions that others still have. */
export const UNRELEASED_PARTITIONS = 2;

/** A member epoch: it is about to be removed. */
export const LEFT = -1;
/** A member epoch: a static member that is away and will come back. */
export const AWAY = -2;

export interface ConsumerMember {
  readonly memberId: string;
  readonly said: ConsumerGroupMemberMetadataValue;
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: number;
  readonly assigned: OwnedPartitions;
  /** To be given up; nobody else gets them before the member says that it did. */
  readonly revoking: OwnedPartitions;
}

const SAID_NOTHING = newConsumerGroupMemberMetadataValue({
  instanceId: null,
  rackId: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  classicMemberMetadata: null,
});

export function newConsumerMember(memberId: string): ConsumerMember {
  return {
    memberId,
    said: SAID_NOTHING,
    epoch: 0,
    previousEpoch: 0,
    state: STABLE,
    assigned: NO_PARTITIONS,
    revoking: NO_PARTITIONS,
  };
}

/** Whether it has all of the target of this epoch, and nothing else. */
export function isReconciled(member: ConsumerMember, targetEpoch: number): boolean {
  return member.state === STABLE && member.epoch === targetEpoch;
}

/** Members that speak the classic protocol inside a consumer group: what they sent with JoinGroup. null: it speaks the consumer protocol. */
export function classicSide(member: ConsumerMember): ClassicMemberMetadata | null {
  return member.said.classicMemberMetadata;
}

export function regexOf({ said }: ConsumerMember): string | null {
  return said.subscribedTopicRegex || null;
}

export function saidTheSame(a: ConsumerGroupMemberMetadataValue, b: ConsumerGroupMemberMetadataValue): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.subscribedTopicRegex === b.subscribedTopicRegex &&
    a.serverAssignor === b.serverAssignor &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    sameItems(a.subscribedTopicNames, b.subscribedTopicNames) &&
    sameClassicSide(a.classicMemberMetadata, b.classicMemberMetadata)
  );
}

function sameClassicSide(a: ClassicMemberMetadata | null, b: ClassicMemberMetadata | null): boolean {
  if (a === null || b === null) return a === b;
  return (
    a.sessionTimeoutMs === b.sessionTimeoutMs &&
    a.supportedProtocols.length === b.supportedProtocols.length &&
    a.supportedProtocols.every(({ name, metadata }, at) => {
      const other = b.supportedProtocols[at]!;
      return (
        name === other.name &&
        metadata.length === other.metadata.length &&
        metadata.every((byte, index) => byte === other.metadata[index])
      );
    })
  );
}

export function sameStanding(a: ConsumerMember, b: ConsumerMember): boolean {
  return (
    a.epoch === b.epoch &&
    a.previousEpoch === b.previousEpoch &&
    a.state === b.state &&
    sameOwned(a.assigned, b.assigned) &&
    sameOwned(a.revoking, b.revoking)
  );
}

/** The member as its record of `ConsumerGroupCurrentMemberAssignment` says. Before Kafka 4.3 these had no assignment epochs: then the member's counts. */
export function standingFrom(member: ConsumerMember, value: ConsumerGroupCurrentMemberAssignmentValue): ConsumerMember {
  const fallback = Math.max(value.memberEpoch, 0);
  const owned = (listed: ConsumerGroupCurrentMemberAssignmentValue["assignedPartitions"]): OwnedPartitions =>
    new Map(
      listed.map(({ topicId, partitions, assignmentEpochs }) => [
        topicId,
        new Map(
          partitions.map((partition, at) => [
            partition,
            assignmentEpochs?.length === partitions.length ? assignmentEpochs[at]! : fallback,
          ]),
        ),
      ]),
    );
  return {
    ...member,
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: value.state,
    assigned: owned(value.assignedPartitions),
    revoking: owned(value.partitionsPendingRevocation),
  };
}
