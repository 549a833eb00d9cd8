import type { Uuid } from "@vitrine/core";
import type { FetchRequest } from "@vitrine/protocol/types";
import { type LogDescriptor, METADATA_LOG } from "@vitrine/storage/log";

/** Name and id of the metadata log (`Uuid.METADATA_TOPIC_ID`). */
export const METADATA_TOPIC = "__cluster_metadata";
export const METADATA_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;

export const METADATA_DESCRIPTOR: LogDescriptor = {
  key: METADATA_LOG,
  topicId: METADATA_TOPIC_ID,
  partition: 0,
  topicName: METADATA_TOPIC,
  retentionClass: "metadata",
};

export function isMetadataFetch({ topics: [topic] }: FetchRequest): boolean {
  return topic !== undefined && (topic.topicId === METADATA_TOPIC_ID || topic.topic === METADATA_TOPIC);
}

/** The `topics` field of a quorum message: the metadata log's only partition. */
export function metadataTopicWith<Partition>(partition: Partition): { topicName: string; partitions: Partition[] }[] {
  return [{ topicName: METADATA_TOPIC, partitions: [partition] }];
}
