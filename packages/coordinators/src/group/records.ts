/** The records of `__consumer_offsets`, in the versions that Vitrine writes. */
import type { ErrorName, PartitionIndex } from "@vitrine/core";
import type { GroupMetadataValue, GroupRecord, OffsetCommitValue } from "@vitrine/protocol/types";

/** Kafka writes 3 in every release since 2.3. */
const GROUP_METADATA_VERSION = 3;
/** Includes the topic id, as in Kafka 4.2 and later, so that a recreated topic does not inherit old offsets. */
const OFFSET_COMMIT_VERSION = 4;
/** The last version with an expiry timestamp, which OffsetCommit v2 to v4 can request. */
const OFFSET_COMMIT_VERSION_WITH_EXPIRY = 1;

export function offsetCommitRecord(
  group: string,
  topic: string,
  partition: PartitionIndex,
  value: OffsetCommitValue,
): GroupRecord {
  const version = value.expireTimestamp >= 0 ? OFFSET_COMMIT_VERSION_WITH_EXPIRY : OFFSET_COMMIT_VERSION;
  return { type: "OffsetCommit", key: { group, topic, partition }, value, version };
}

export function offsetTombstone(group: string, topic: string, partition: PartitionIndex): GroupRecord {
  return { type: "OffsetCommit", key: { group, topic, partition }, value: null, version: OFFSET_COMMIT_VERSION };
}

export function groupMetadataRecord(group: string, value: GroupMetadataValue): GroupRecord {
  return { type: "GroupMetadata", key: { group }, value, version: GROUP_METADATA_VERSION };
}

export function groupTombstone(group: string): GroupRecord {
  return { type: "GroupMetadata", key: { group }, value: null, version: GROUP_METADATA_VERSION };
}

/** Maps the error of a failed append to the error for the client (`appendGroupMetadataErrorToResponseError`). */
export function coordinatorErrorOf(writeError: ErrorName): ErrorName {
  switch (writeError) {
    case "UNKNOWN_TOPIC_OR_PARTITION":
    case "NOT_ENOUGH_REPLICAS":
    case "REQUEST_TIMED_OUT":
      return "COORDINATOR_NOT_AVAILABLE";
    case "NOT_LEADER_OR_FOLLOWER":
    case "KAFKA_STORAGE_ERROR":
      return "NOT_COORDINATOR";
    case "MESSAGE_TOO_LARGE":
    case "RECORD_LIST_TOO_LARGE":
    case "INVALID_FETCH_SIZE":
      return "UNKNOWN_SERVER_ERROR";
    default:
      return writeError;
  }
}
