/** The records of `__consumer_offsets`, in the versions that Vitrine writes. */
import type { ErrorName, PartitionIndex } from "@vitrine/core";
import type { GroupMetadataValue, GroupRecord, OffsetCommitValue } from "@vitrine/protocol/types";

/** Kafka writes 3 in every release since 2.3. */
const GROUP_METADATA_VERSION = 3;
/** With the topic's id, as Kafka since 4.2: an offset of a topic that was deleted is not taken for one of its successor. */
const OFFSET_COMMIT_VERSION = 4;
/** The last version with an expiry of its own, which clients of OffsetCommit v2 to v4 may ask for. */
const OFFSET_COMMIT_VERSION_WITH_EXPIRY = 1;

/** A committed offset; one with an expiry of its own takes the version that has a field for it. */
export function offsetCommitRecord(
  group: string,
  topic: string,
  partition: PartitionIndex,
  value: OffsetCommitValue,
): GroupRecord {
  const version = value.expireTimestamp >= 0 ? OFFSET_COMMIT_VERSION_WITH_EXPIRY : OFFSET_COMMIT_VERSION;
  return { type: "OffsetCommit", key: { group, topic, partition }, value, version };
}

/** The offset is forgotten. */
export function offsetTombstone(group: string, topic: string, partition: PartitionIndex): GroupRecord {
  return { type: "OffsetCommit", key: { group, topic, partition }, value: null, version: OFFSET_COMMIT_VERSION };
}

/** A generation of a group. */
export function groupMetadataRecord(group: string, value: GroupMetadataValue): GroupRecord {
  return { type: "GroupMetadata", key: { group }, value, version: GROUP_METADATA_VERSION };
}

/** The group is gone. */
export function groupTombstone(group: string): GroupRecord {
  return { type: "GroupMetadata", key: { group }, value: null, version: GROUP_METADATA_VERSION };
}

/** What a member is told when the coordinator's own write failed (`appendGroupMetadataErrorToResponseError`). */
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
