/** The rules for requests that list, create, grow or delete topics. */
import { errorCode, isInternalTopic, ZERO_UUID } from "@vitrine/core";
import { repeated } from "@vitrine/metadata";
import {
  newCreateTopicsResponseCreatableTopicResult,
  newMetadataResponseMetadataResponseTopic as newMetadataTopic,
} from "@vitrine/protocol/types";
import { METADATA_TOPIC } from "../quorum/metadata-topic.ts";
import { clusterOperations } from "./cluster-rules.ts";
import {
  appendTo,
  checkTopic,
  type ErrorFields,
  type Request,
  type Response,
  type Rule,
  type RuleContext,
  split,
  TOPIC_DENIED,
} from "./rule.ts";

const INVALID_REQUEST = errorCode("INVALID_REQUEST");
const UNKNOWN_TOPIC_ID = errorCode("UNKNOWN_TOPIC_ID");
const DUPLICATE: ErrorFields = { errorCode: INVALID_REQUEST, errorMessage: "Duplicate topic name." };

type MetadataTopic = Response<"Metadata">["topics"][number];

export const metadata: Rule<"Metadata"> = (request, context) => {
  const { access, version } = context;
  const errors = new Map<string, MetadataTopic>();
  const topics = request.topics?.filter((topic) => {
    const error = metadataError(request, topic, context);
    if (error !== null) errors.set(`${error.topicId} ${error.name}`, error);
    return error === null;
  });
  // In version 0, the empty list that remains would request all topics.
  const isAllDenied = errors.size > 0 && topics?.length === 0;
  const visiblePart = (topic: MetadataTopic): MetadataTopic[] => {
    if (topic.errorCode === UNKNOWN_TOPIC_ID) return [topic];
    const name = topic.name ?? "";
    if (!access.allows("DESCRIBE", "TOPIC", name)) return [];
    if (!request.includeTopicAuthorizedOperations) return [topic];
    return [{ ...topic, topicAuthorizedOperations: access.operations("TOPIC", name) }];
  };
  return {
    permitted: { ...request, topics: topics ?? null },
    amend: (response) => ({
      ...response,
      topics: [...(isAllDenied && version === 0 ? [] : response.topics.flatMap(visiblePart)), ...errors.values()],
      ...(request.includeClusterAuthorizedOperations && { clusterAuthorizedOperations: clusterOperations(access) }),
    }),
  };
};

function metadataError(
  { allowAutoTopicCreation }: Request<"Metadata">,
  topic: NonNullable<Request<"Metadata">["topics"]>[number],
  context: RuleContext,
): MetadataTopic | null {
  const { access, image, version, autoCreatesTopics } = context;
  const { topicId } = topic;
  const name = topic.name ?? "";
  if (topicId !== ZERO_UUID) {
    if (checkTopic(context, "DESCRIBE", topic)) return null;
    return newMetadataTopic({ name: version >= 12 ? null : "", topicId, errorCode: TOPIC_DENIED });
  }
  if (!access.check("DESCRIBE", "TOPIC", name)) return newMetadataTopic({ name, errorCode: TOPIC_DENIED });
  const wouldCreate = allowAutoTopicCreation && autoCreatesTopics && !image.topicsByName.has(name);
  if (!wouldCreate || access.allows("CREATE", "CLUSTER") || access.check("CREATE", "TOPIC", name)) return null;
  return newMetadataTopic({ name, errorCode: TOPIC_DENIED, isInternal: isInternalTopic(name) });
}

export const createTopics: Rule<"CreateTopics"> = (request, { access }) => {
  const mayCreateAll = access.allows("CREATE", "CLUSTER");
  // The controller rejects the metadata topic as invalid, whatever the permissions.
  const [topics, denied] = split(
    request.topics,
    ({ name }) => mayCreateAll || name === METADATA_TOPIC || access.check("CREATE", "TOPIC", name),
  );
  const errors = errorsByName(denied, access.message("CREATE", "TOPIC")).map((error) =>
    newCreateTopicsResponseCreatableTopicResult(error),
  );
  const visiblePart = (topic: Response<"CreateTopics">["topics"][number]) => {
    if (topic.errorCode !== 0 || access.allows("DESCRIBE_CONFIGS", "TOPIC", topic.name)) return topic;
    return { ...topic, topicConfigErrorCode: TOPIC_DENIED, numPartitions: -1, replicationFactor: -1, configs: [] };
  };
  return {
    permitted: { ...request, topics },
    amend: (response) => ({ ...response, topics: [...response.topics.map(visiblePart), ...errors] }),
  };
};

export const createPartitions: Rule<"CreatePartitions"> = (request, { access }) => {
  const [topics, denied] = split(request.topics, ({ name }) => access.check("ALTER", "TOPIC", name));
  const errors = errorsByName(denied, access.message("ALTER", "TOPIC"));
  return { permitted: { ...request, topics }, amend: appendTo("results", errors) };
};

/** One row per name. As in Kafka, a repeated name is invalid whatever the permissions. */
function errorsByName(denied: readonly { readonly name: string }[], errorMessage: string) {
  const names = denied.map(({ name }) => name);
  const duplicates = repeated(names);
  return [...new Set(names)].map((name) => ({
    name,
    ...(duplicates.has(name) ? DUPLICATE : { errorCode: TOPIC_DENIED, errorMessage }),
  }));
}

/** Without DESCRIBE, the response reveals neither whether a name exists nor the name of an id (KAFKA-12394). */
export const deleteTopics: Rule<"DeleteTopics"> = (request, { access, image }) => {
  if (access.allows("DELETE", "CLUSTER")) return null;
  const named: typeof request.topics = request.topicNames.map((name) => ({ name, topicId: ZERO_UUID }));
  const [topics, denied] = split(request.topics.length > 0 ? request.topics : named, ({ name, topicId }) => {
    // The controller rejects an item with both a name and an id, or with an unknown id.
    if (name === null) return checkTopic({ access, image }, "DELETE", { name, topicId });
    if (topicId !== ZERO_UUID) return true;
    if (!access.allows("DESCRIBE", "TOPIC", name))
      return access.check("DELETE", "TOPIC", name) && access.check("DESCRIBE", "TOPIC", name);
    return !image.topicsByName.has(name) || access.check("DELETE", "TOPIC", name);
  });
  const errorMessage = access.message("DELETE", "TOPIC");
  const byName = denied.flatMap(({ name }) => (name === null ? [] : [{ name }]));
  const byId = new Set(denied.flatMap(({ name, topicId }) => (name === null ? [topicId] : [])));
  const errors = [
    ...errorsByName(byName, errorMessage).map((error) => ({ ...error, topicId: ZERO_UUID })),
    ...Array.from(byId, (topicId) => {
      const { name = "" } = image.topicsById.get(topicId) ?? {};
      const isVisible = access.allows("DESCRIBE", "TOPIC", name);
      return { name: isVisible ? name : null, topicId, errorCode: TOPIC_DENIED, errorMessage };
    }),
  ];
  return { permitted: { ...request, topics, topicNames: [] }, amend: appendTo("responses", errors) };
};
