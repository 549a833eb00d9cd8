/** Finds the topics whose metadata a request changes, or whose cached metadata a response shows to be stale. Pure. */
import { errorCode } from "@vitrine/core";
import { ApiKey, type RequestOf, type ResponseOf } from "@vitrine/protocol/types";

const TOPIC_RESOURCE = 2;

const STALE_METADATA_ERRORS: ReadonlySet<number> = new Set(
  (
    [
      "UNKNOWN_TOPIC_OR_PARTITION",
      "LEADER_NOT_AVAILABLE",
      "NOT_LEADER_OR_FOLLOWER",
      "REPLICA_NOT_AVAILABLE",
      "KAFKA_STORAGE_ERROR",
      "FENCED_LEADER_EPOCH",
      "UNKNOWN_LEADER_EPOCH",
      // The ISR may have shrunk, the topic may be hidden now, or it may have been recreated.
      "NOT_ENOUGH_REPLICAS",
      "TOPIC_AUTHORIZATION_FAILED",
      "OFFSET_OUT_OF_RANGE",
    ] as const
  ).map(errorCode),
);

/** APIs whose requests go to partition leaders. The engine uses the versions that identify topics by name. */
const LEADER_APIS = [
  ApiKey.Produce,
  ApiKey.Fetch,
  ApiKey.ListOffsets,
  ApiKey.DeleteRecords,
  ApiKey.OffsetForLeaderEpoch,
  ApiKey.DescribeProducers,
] as const;
type LeaderApi = (typeof LEADER_APIS)[number];

export function isLeaderRequest(apiKey: number): boolean {
  return LEADER_APIS.includes(apiKey as LeaderApi);
}

/** The topics of a request to a leader. */
export function requestedTopics(body: unknown): readonly string[] {
  const request = body as RequestOf<LeaderApi>;
  return ("topicData" in request ? request.topicData : request.topics).map(nameOf);
}

/** The topics for which a leader's response has a stale-metadata error. */
export function staleTopics(body: unknown): readonly string[] {
  // Produce with acks=0 has an empty result.
  const response = body as ResponseOf<LeaderApi> | { readonly topics?: undefined };
  const stale: string[] = [];
  for (const topic of "responses" in response ? response.responses : (response.topics ?? [])) {
    const partitions = "partitionResponses" in topic ? topic.partitionResponses : topic.partitions;
    if (partitions.some((partition) => STALE_METADATA_ERRORS.has(partition.errorCode))) stale.push(nameOf(topic));
  }
  return stale;
}

/** The topics whose metadata or configs an admin request changes; null if it may change any. */
export function changedTopics(apiKey: number, body: unknown): readonly string[] | null {
  switch (apiKey) {
    case ApiKey.CreateTopics:
    case ApiKey.CreatePartitions:
    case ApiKey.AlterPartitionReassignments:
      return (body as { readonly topics: readonly { readonly name: string }[] }).topics.map(nameOf);
    case ApiKey.DeleteTopics: {
      const { topics, topicNames } = body as RequestOf<typeof ApiKey.DeleteTopics>;
      const names = [...topicNames, ...topics.map(({ name }) => name)];
      return names.every((name) => name !== null) ? names : null;
    }
    case ApiKey.ElectLeaders:
      return (body as RequestOf<typeof ApiKey.ElectLeaders>).topicPartitions?.map(nameOf) ?? null;
    case ApiKey.IncrementalAlterConfigs: {
      // A broker config may be the default of a topic config.
      const { resources } = body as RequestOf<typeof ApiKey.IncrementalAlterConfigs>;
      const isTopicsOnly = resources.every(({ resourceType }) => resourceType === TOPIC_RESOURCE);
      return isTopicsOnly ? resources.map(({ resourceName }) => resourceName) : null;
    }
    default:
      return [];
  }
}

function nameOf(topic: { readonly name: string } | { readonly topic: string }): string {
  return "name" in topic ? topic.name : topic.topic;
}
