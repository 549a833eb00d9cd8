/** Topic ids as identities of stored positions. */
import { type NodeId, ZERO_UUID } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { ApiKey, type MetadataResponse, newMetadataRequest } from "@vitrine/protocol/types";
import { fail, failureOf } from "../failure.ts";

const REQUEST_TIMEOUT_MS = 5_000;

/** The id if it means the same to every process; null where the brokers have no topic ids. */
export function storableTopicId(topic: TopicInfo | undefined): string | null {
  return topic === undefined || topic.hasSubstituteId === true || topic.topicId === ZERO_UUID ? null : topic.topicId;
}

/**
 * Whether a broker knows one of these topics by another id. An attached cluster is fetched from by topic name, so until
 * the next metadata refresh a response may come from a recreated topic. False if the broker does not respond.
 */
export async function isAnyRecreated(engine: Engine, node: NodeId, topics: readonly TopicInfo[]): Promise<boolean> {
  const ids = new Map(topics.map((topic) => [topic.name, storableTopicId(topic)]));
  const names = topics.map(({ name }) => ({ name, topicId: ZERO_UUID }));
  const request = newMetadataRequest({ topics: names, allowAutoTopicCreation: false });
  const result = await engine.call(ApiKey.Metadata, request, { to: { node }, timeoutMs: REQUEST_TIMEOUT_MS });
  const reported: MetadataResponse["topics"] = result.ok ? result.body.topics : [];
  return reported.some(({ name, topicId }) => topicId !== ZERO_UUID && (ids.get(name ?? "") ?? topicId) !== topicId);
}

/** Reloads the cached metadata of these topics if a broker knows one of them by another id. */
export async function confirmTopicIds(engine: Engine, node: NodeId, names: readonly string[]): Promise<void> {
  const topics = names.flatMap((name) => engine.topic(name) ?? []).filter((topic) => storableTopicId(topic) !== null);
  if (topics.length === 0 || !(await isAnyRecreated(engine, node, topics))) return;
  if (!(await engine.reloadMetadata(names)))
    fail(
      failureOf("BROKER_NOT_AVAILABLE", "no broker returned the metadata of a recreated topic; retry shortly", {
        retriable: true,
      }),
    );
}
