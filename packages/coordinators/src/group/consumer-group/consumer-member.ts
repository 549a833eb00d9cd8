/** A member of a consumer group: its metadata, assignment and reconciliation state. Immutable. */
import { sameItems } from "@vitrine/core";
import type {
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataValue,
  ConsumerGroupMemberMetadataValueClassicMemberMetadata as ClassicMemberMetadata,
} from "@vitrine/protocol/types";
import { newConsumerGroupMemberMetadataValue } from "@vitrine/protocol/types";
import { NO_PARTITIONS, sameOwned, type OwnedPartitions } from "./partitions.ts";

/** The member states, with the ids of Kafka's `MemberState.java`. */
export const STABLE = 0;
/** The member has not yet acknowledged the revocation of some partitions. */
export const UNREVOKED_PARTITIONS = 1;
/** The member waits for partitions that other members still own. */
export const UNRELEASED_PARTITIONS = 2;

/** The member epoch of a member that leaves the group. */
export const LEAVE_EPOCH = -1;
/** The member epoch of a static member that leaves temporarily. */
export const STATIC_LEAVE_EPOCH = -2;

export interface ConsumerMember {
  readonly memberId: string;
  readonly metadata: ConsumerGroupMemberMetadataValue;
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: number;
  readonly assigned: OwnedPartitions;
  /** The partitions pending revocation. No other member gets them until this member acknowledges the revocation. */
  readonly revoking: OwnedPartitions;
}

const EMPTY_METADATA = newConsumerGroupMemberMetadataValue({
  instanceId: null,
  rackId: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  classicMemberMetadata: null,
});

export function newConsumerMember(memberId: string): ConsumerMember {
  return {
    memberId,
    metadata: EMPTY_METADATA,
    epoch: 0,
    previousEpoch: 0,
    state: STABLE,
    assigned: NO_PARTITIONS,
    revoking: NO_PARTITIONS,
  };
}

/** Whether the member owns exactly its target assignment of this epoch. */
export function isReconciled(member: ConsumerMember, targetEpoch: number): boolean {
  return member.state === STABLE && member.epoch === targetEpoch;
}

/** The JoinGroup data of a classic-protocol member; null if the member uses the consumer protocol. */
export function classicMetadata(member: ConsumerMember): ClassicMemberMetadata | null {
  return member.metadata.classicMemberMetadata;
}

export function regexOf({ metadata }: ConsumerMember): string | null {
  return metadata.subscribedTopicRegex || null;
}

export function sameMetadata(a: ConsumerGroupMemberMetadataValue, b: ConsumerGroupMemberMetadataValue): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.subscribedTopicRegex === b.subscribedTopicRegex &&
    a.serverAssignor === b.serverAssignor &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    sameItems(a.subscribedTopicNames, b.subscribedTopicNames) &&
    sameClassicMetadata(a.classicMemberMetadata, b.classicMemberMetadata)
  );
}

function sameClassicMetadata(a: ClassicMemberMetadata | null, b: ClassicMemberMetadata | null): boolean {
  if (a === null || b === null) return a === b;
  return (
    a.sessionTimeoutMs === b.sessionTimeoutMs &&
    a.supportedProtocols.length === b.supportedProtocols.length &&
    a.supportedProtocols.every(({ name, metadata }, at) => {
      const other = b.supportedProtocols[at]!;
      return name === other.name && sameItems(metadata, other.metadata);
    })
  );
}

export function sameCurrentAssignment(a: ConsumerMember, b: ConsumerMember): boolean {
  return (
    a.epoch === b.epoch &&
    a.previousEpoch === b.previousEpoch &&
    a.state === b.state &&
    sameOwned(a.assigned, b.assigned) &&
    sameOwned(a.revoking, b.revoking)
  );
}

/**
 * Applies a `ConsumerGroupCurrentMemberAssignment` record to a member. Records from before Kafka 4.3 have no assignment
 * epochs, so the member epoch is used instead.
 */
export function withCurrentAssignment(
  member: ConsumerMember,
  value: ConsumerGroupCurrentMemberAssignmentValue,
): ConsumerMember {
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
