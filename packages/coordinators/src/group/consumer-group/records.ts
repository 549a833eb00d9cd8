/** The records of consumer groups, as Kafka 4.3 writes them. All are version 0. */
import type { ConsumerGroupRecord, ConsumerGroupRecordType } from "@vitrine/protocol/types";
import type { ConsumerMember } from "./consumer-member.ts";
import { ascending, listPartitions, type OwnedPartitions, type TopicPartitions } from "./partitions.ts";

const VERSION = 0;

type Key<Type extends ConsumerGroupRecordType> = ConsumerGroupRecord<Type>["key"];
type Value<Type extends ConsumerGroupRecordType> = NonNullable<ConsumerGroupRecord<Type>["value"]>;

function record<Type extends ConsumerGroupRecordType>(
  type: Type,
  key: Key<Type>,
  value: Value<Type> | null,
): ConsumerGroupRecord {
  return { type, key, value, version: VERSION } as ConsumerGroupRecord;
}

export function epochRecord(groupId: string, epoch: number, metadataHash: bigint): ConsumerGroupRecord {
  return record("ConsumerGroupMetadata", { groupId }, { epoch, metadataHash });
}

export function memberRecord(groupId: string, { memberId, metadata }: ConsumerMember): ConsumerGroupRecord {
  return record("ConsumerGroupMemberMetadata", { groupId, memberId }, metadata);
}

export function targetEpochRecord(groupId: string, assignmentEpoch: number, timestampMs: number): ConsumerGroupRecord {
  return record(
    "ConsumerGroupTargetAssignmentMetadata",
    { groupId },
    { assignmentEpoch, assignmentTimestamp: timestampMs },
  );
}

export function targetRecord(groupId: string, memberId: string, target: TopicPartitions): ConsumerGroupRecord {
  return record(
    "ConsumerGroupTargetAssignmentMember",
    { groupId, memberId },
    { topicPartitions: listPartitions(target) },
  );
}

export function currentAssignmentRecord(groupId: string, member: ConsumerMember): ConsumerGroupRecord {
  return record(
    "ConsumerGroupCurrentMemberAssignment",
    { groupId, memberId: member.memberId },
    {
      memberEpoch: member.epoch,
      previousMemberEpoch: member.previousEpoch,
      state: member.state,
      assignedPartitions: listOwned(member.assigned),
      partitionsPendingRevocation: listOwned(member.revoking),
    },
  );
}

function listOwned(owned: OwnedPartitions) {
  return [...owned].map(([topicId, epochs]) => {
    const partitions = ascending(epochs.keys());
    return { topicId, partitions, assignmentEpochs: partitions.map((partition) => epochs.get(partition)!) };
  });
}

/** The topics that a regular expression matched when it was last resolved. */
export interface ResolvedRegex {
  readonly topics: ReadonlySet<string>;
  /** The `topicsVersion` at that time. */
  readonly version: number;
  /** Wall clock. */
  readonly timestampMs: number;
}

export function regexRecord(groupId: string, regularExpression: string, resolved: ResolvedRegex): ConsumerGroupRecord {
  const { topics, version, timestampMs: timestamp } = resolved;
  const key = { groupId, regularExpression };
  return record("ConsumerGroupRegularExpression", key, { topics: [...topics].toSorted(), version, timestamp });
}

export function regexTombstone(groupId: string, regularExpression: string): ConsumerGroupRecord {
  return record("ConsumerGroupRegularExpression", { groupId, regularExpression }, null);
}

export function partitionMetadataTombstone(groupId: string): ConsumerGroupRecord {
  return record("ConsumerGroupPartitionMetadata", { groupId }, null);
}

/** Deletes a member. Each record depends on those listed after it, so a partial append leaves a valid state. */
export function memberTombstones(groupId: string, memberId: string): ConsumerGroupRecord[] {
  const key = { groupId, memberId };
  return [
    record("ConsumerGroupCurrentMemberAssignment", key, null),
    record("ConsumerGroupTargetAssignmentMember", key, null),
    record("ConsumerGroupMemberMetadata", key, null),
  ];
}

/** Deletes a group and all its members. */
export function consumerGroupTombstones(
  groupId: string,
  memberIds: readonly string[],
  regexes: Iterable<string>,
): ConsumerGroupRecord[] {
  const ofMembers = (type: ConsumerGroupRecordType) =>
    memberIds.map((memberId) => record(type, { groupId, memberId } as never, null));
  return [
    ...ofMembers("ConsumerGroupCurrentMemberAssignment"),
    ...ofMembers("ConsumerGroupTargetAssignmentMember"),
    record("ConsumerGroupTargetAssignmentMetadata", { groupId }, null),
    ...ofMembers("ConsumerGroupMemberMetadata"),
    ...[...regexes].map((regex) => regexTombstone(groupId, regex)),
    partitionMetadataTombstone(groupId),
    record("ConsumerGroupMetadata", { groupId }, null),
  ];
}
