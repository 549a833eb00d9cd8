/**
 * Metadata, versions 0 to 13: brokers, topics, leaders and ISRs.
 *
 * - In v0 an empty list requests all topics. In later versions null requests all and an empty list none. A topic that
 *   is listed twice is returned once.
 * - Unknown topics are created if the broker and the client allow it (before v4 the client always does). The response
 *   waits briefly for the new topic; otherwise it returns UNKNOWN_TOPIC_OR_PARTITION and the client retries.
 * - Only unfenced brokers are listed. `controllerId` is a broker that forwards to the controller; in KRaft it need not
 *   be the controller.
 * - If all brokers are fenced, the connection is closed, because clients that receive an empty broker list drop every
 *   address they know (B103).
 * - v8+: authorized operations on request.
 * - v10+: topic ids. v12+: lookup by topic id.
 */
import { checkTopicName, errorCode, isInternalTopic, ZERO_UUID, type ErrorName } from "@vitrine/core";
import { clientEndpointOf, type MetadataImage, type TopicImage } from "@vitrine/metadata";
import {
  ApiKey,
  newCreateTopicsRequest,
  newMetadataResponse,
  newMetadataResponseMetadataResponseTopic,
  type CreateTopicsResponse,
  type MetadataRequest,
  type MetadataResponseMetadataResponseTopic as MetadataResponseTopic,
} from "@vitrine/protocol/types";
import type { Requester } from "../controller/controller-channel.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { actorOf } from "./audit.ts";
import { CLUSTER_OPERATIONS, TOPIC_OPERATIONS } from "./authorized-operations.ts";
import { lookerOf } from "./group-evidence.ts";

const CREATION_TIMEOUT_MS_MIN = 1_000;
/** The purgatory key of requests that wait for new topics. */
export const TOPICS_KEY = "topics";

export const metadata: Handler = (parts, request, from, reply) => {
  const body = request.body as MetadataRequest;
  const image = parts.image();
  if (from.listener === "client" && aliveBrokers(image).length === 0) return reply("close");
  const wantsAll = body.topics === null || (request.apiVersion === 0 && body.topics.length === 0);
  const looker = lookerOf(request, from);
  if (wantsAll) {
    if (looker) parts.traffic.lookups.addListing(looker, parts.runtime.nowMs, parts.runtime.clock.wallMs());
    const view = viewOf(image, request.apiVersion, from.listenerName);
    reply(
      describe(
        parts,
        body,
        view,
        [...image.topicsByName.values()].map((topic) => topicOf(image, topic, view)),
      ),
    );
    return;
  }
  const topics = distinct(body.topics ?? []);
  const missing = topics.flatMap((topic) =>
    topic.name !== null &&
    topic.name !== "" &&
    !image.topicsByName.has(topic.name) &&
    checkTopicName(topic.name) === null
      ? [topic.name]
      : [],
  );
  if (looker && topics.length > 0) parts.traffic.lookups.addNamedTopics(looker, missing);
  const errors = new Map<string, ErrorName>();
  const respond = () => {
    const now = parts.image();
    const view = viewOf(now, request.apiVersion, from.listenerName);
    reply(
      describe(
        parts,
        body,
        view,
        topics.map((topic) => find(now, topic, errors, view)),
      ),
    );
  };
  const mayCreate = body.allowAutoTopicCreation && parts.runtime.settings.autoCreateTopics;
  const creatable = missing.filter((name) => !isInternalTopic(name));
  if (!mayCreate || creatable.length === 0) respond();
  else createThen(parts, creatable, errors, { principal: from.principal, actor: actorOf(request, from) }, respond);
};

/** The controller rejects a CreateTopics request that lists a topic twice. */
function distinct(topics: NonNullable<MetadataRequest["topics"]>): NonNullable<MetadataRequest["topics"]> {
  return [...new Map(topics.map((topic) => [JSON.stringify([topic.topicId, topic.name]), topic])).values()];
}

function createThen(
  parts: BrokerParts,
  names: readonly string[],
  errors: Map<string, ErrorName>,
  requester: Requester,
  respond: () => void,
): void {
  const { runtime, purgatory, channel } = parts;
  // As in Kafka, the broker's own settings apply. A dedicated controller may not have them.
  const configured = (setting: string) => Number(runtime.config.properties.get(setting) ?? -1);
  const topics = names.map((name) => ({
    name,
    numPartitions: configured("num.partitions"),
    replicationFactor: configured("default.replication.factor"),
    assignments: [],
    configs: [],
  }));
  const waitMs = runtime.settings.autoCreateWaitMs;
  const timeoutMs = Math.max(waitMs, CREATION_TIMEOUT_MS_MIN);
  let failed = false;
  channel.call(
    ApiKey.CreateTopics,
    newCreateTopicsRequest({ topics, timeoutMs }),
    timeoutMs,
    (result) => {
      if (!result.ok) failed = true;
      else
        for (const topic of (result.body as CreateTopicsResponse).topics) {
          const exists = topic.errorCode === 0 || topic.errorCode === errorCode("TOPIC_ALREADY_EXISTS");
          if (!exists)
            errors.set(
              topic.name,
              topic.errorCode === errorCode("INVALID_REPLICATION_FACTOR")
                ? "INVALID_REPLICATION_FACTOR"
                : "LEADER_NOT_AVAILABLE",
            );
        }
      runtime.touch(TOPICS_KEY);
    },
    requester,
  );
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    const image = parts.image();
    if (!expired && !failed && !names.every((name) => image.topicsByName.has(name) || errors.has(name))) return false;
    respond();
    return true;
  };
  // Without a controller, the call has already failed.
  if (tryComplete(runtime.nowMs, waitMs === 0)) return;
  purgatory.park({ deadlineMs: runtime.nowMs + waitMs, keys: [TOPICS_KEY], tryComplete }, runtime.nowMs);
}

function find(
  image: MetadataImage,
  requested: { readonly name: string | null; readonly topicId: string },
  errors: ReadonlyMap<string, ErrorName>,
  view: ListenerView,
): MetadataResponseTopic {
  const { apiVersion } = view;
  const byId = requested.topicId !== ZERO_UUID;
  const topic = byId
    ? image.topicsById.get(requested.topicId as TopicImage["id"])
    : image.topicsByName.get(requested.name ?? "");
  if (topic) return topicOf(image, topic, view);
  const name = requested.name ?? "";
  const hasNullNames = byId && (apiVersion < 0 || apiVersion >= 12);
  const error: ErrorName = byId
    ? "UNKNOWN_TOPIC_ID"
    : checkTopicName(name) !== null
      ? "INVALID_TOPIC_EXCEPTION"
      : (errors.get(name) ?? "UNKNOWN_TOPIC_OR_PARTITION");
  return newMetadataResponseMetadataResponseTopic({
    name: hasNullNames ? requested.name : name,
    topicId: requested.topicId as TopicImage["id"],
    errorCode: errorCode(error),
    isInternal: isInternalTopic(name),
  });
}

/** The brokers that clients of one listener can connect to (B110). */
interface ListenerView {
  readonly apiVersion: number;
  readonly brokers: ReturnType<typeof aliveBrokers>;
  readonly ids: ReadonlySet<number>;
}

function viewOf(image: MetadataImage, apiVersion: number, listenerName: string | undefined): ListenerView {
  const brokers = aliveBrokers(image, listenerName);
  return { apiVersion, brokers, ids: new Set(brokers.map(({ nodeId }) => nodeId)) };
}

function missingLeaderError(image: MetadataImage, leader: number, apiVersion: number): ErrorName {
  const lacksListener = image.brokers.get(leader)?.fenced === false;
  return lacksListener && (apiVersion < 0 || apiVersion >= 6) ? "LISTENER_NOT_FOUND" : "LEADER_NOT_AVAILABLE";
}

function topicOf(image: MetadataImage, topic: TopicImage, view: ListenerView): MetadataResponseTopic {
  const isAlive = (id: number) => view.ids.has(id);
  return newMetadataResponseMetadataResponseTopic({
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: [...topic.partitions].map(([partitionIndex, partition]) => {
      const hasLeader = partition.leader >= 0 && isAlive(partition.leader);
      return {
        errorCode: errorCode(hasLeader ? "NONE" : missingLeaderError(image, partition.leader, view.apiVersion)),
        partitionIndex,
        leaderId: hasLeader ? partition.leader : -1,
        leaderEpoch: partition.leaderEpoch,
        replicaNodes: [...partition.replicas],
        isrNodes: [...partition.isr],
        offlineReplicas: partition.replicas.filter((id) => !isAlive(id)),
      };
    }),
  });
}

function describe(
  parts: BrokerParts,
  requested: MetadataRequest,
  { brokers }: ListenerView,
  topics: MetadataResponseTopic[],
): object {
  const image = parts.image();
  if (requested.includeTopicAuthorizedOperations)
    for (const topic of topics) if (topic.errorCode === 0) topic.topicAuthorizedOperations = TOPIC_OPERATIONS;
  return newMetadataResponse({
    ...(requested.includeClusterAuthorizedOperations ? { clusterAuthorizedOperations: CLUSTER_OPERATIONS } : {}),
    brokers,
    clusterId: image.clusterId,
    controllerId: controllerFor(parts, brokers),
    topics,
  });
}

/** Brokers a client may connect to. */
export function aliveBrokers(
  image: MetadataImage,
  listenerName?: string,
): { nodeId: number; host: string; port: number; rack: string | null }[] {
  const brokers: { nodeId: number; host: string; port: number; rack: string | null }[] = [];
  for (const broker of image.brokers.values()) {
    const at = clientEndpointOf(broker, listenerName);
    if (!broker.fenced && at) brokers.push({ nodeId: broker.id, host: at.host, port: at.port, rack: broker.rack });
  }
  return brokers.toSorted((a, b) => a.nodeId - b.nodeId);
}

/** The active controller if it is also a broker. Otherwise any broker, because every broker forwards requests. */
export function controllerFor(parts: BrokerParts, brokers: readonly { nodeId: number }[]): number {
  const { leaderId } = parts.quorum.raft.view();
  if (brokers.some((broker) => broker.nodeId === leaderId)) return leaderId;
  return brokers[0]?.nodeId ?? -1;
}
