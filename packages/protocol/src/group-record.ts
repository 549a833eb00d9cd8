import type { CoordinatorRecord } from "./coordinator-record.ts";
import type {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
  OffsetCommitValue,
} from "./gen/records-group-classic.types.ts";
import type * as consumer from "./gen/records-group-consumer.types.ts";
import type { ShareGroupRecord, ShareStateRecord } from "./share-group-record.ts";

/** Records of groups of the consumer protocol (KIP-848), by their names without "Key" and "Value". */
interface ConsumerGroupRecords {
  ConsumerGroupMetadata: [consumer.ConsumerGroupMetadataKey, consumer.ConsumerGroupMetadataValue];
  /** Written up to Kafka 4.0; later versions write only its tombstones. */
  ConsumerGroupPartitionMetadata: [
    consumer.ConsumerGroupPartitionMetadataKey,
    consumer.ConsumerGroupPartitionMetadataValue,
  ];
  ConsumerGroupMemberMetadata: [consumer.ConsumerGroupMemberMetadataKey, consumer.ConsumerGroupMemberMetadataValue];
  ConsumerGroupTargetAssignmentMetadata: [
    consumer.ConsumerGroupTargetAssignmentMetadataKey,
    consumer.ConsumerGroupTargetAssignmentMetadataValue,
  ];
  ConsumerGroupTargetAssignmentMember: [
    consumer.ConsumerGroupTargetAssignmentMemberKey,
    consumer.ConsumerGroupTargetAssignmentMemberValue,
  ];
  ConsumerGroupCurrentMemberAssignment: [
    consumer.ConsumerGroupCurrentMemberAssignmentKey,
    consumer.ConsumerGroupCurrentMemberAssignmentValue,
  ];
  ConsumerGroupRegularExpression: [
    consumer.ConsumerGroupRegularExpressionKey,
    consumer.ConsumerGroupRegularExpressionValue,
  ];
}

export type ConsumerGroupRecordType = keyof ConsumerGroupRecords;

export type ConsumerGroupRecord<Type extends ConsumerGroupRecordType = ConsumerGroupRecordType> = {
  [T in ConsumerGroupRecordType]: CoordinatorRecord<T, ConsumerGroupRecords[T][0], ConsumerGroupRecords[T][1]>;
}[Type];

/**
 * A record of `__consumer_offsets`: a committed offset, a generation of a classic group, or a part of a consumer or
 * share group.
 */
export type GroupRecord =
  | CoordinatorRecord<"OffsetCommit", OffsetCommitKey, OffsetCommitValue>
  | CoordinatorRecord<"GroupMetadata", GroupMetadataKey, GroupMetadataValue>
  | ConsumerGroupRecord
  | ShareGroupRecord
  | ShareStateRecord;
