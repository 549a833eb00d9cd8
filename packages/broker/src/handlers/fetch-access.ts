/** Authorizes fetches. A session or a long poll outlives its request, so ACL changes apply to them too (BA5). */
import { errorCode, type ErrorName, ZERO_UUID } from "@vitrine/core";
import { type FetchRequest, newFetchResponse, newFetchResponsePartitionData } from "@vitrine/protocol/types";
import type { RequestAccess } from "../authorization/request-access.ts";
import type { BrokerParts } from "../requests/request.ts";
import type { Slot } from "./fetch-slot.ts";

/** Watched in the purgatory by authorized fetches that have no session. */
export const ACLS_KEY = "acls";

/** Makes every consumer's session and waiting fetch check its partitions again. */
export function recheckFetches({ access, purgatory, sessions }: BrokerParts): void {
  if (!access.isEnabled) return;
  sessions.touchConsumers();
  purgatory.touch(ACLS_KEY);
}

/** Replaces a slot's result with an error if its topic may not be read. An unknown topic id keeps its own error. */
export function authorizeSlot(access: RequestAccess, slot: Slot): void {
  const isUnknownId = slot.topicName === "" && slot.spec.topicId !== ZERO_UUID;
  if (isUnknownId || access.checkTopicRead(slot.topicName)) return;
  slot.error = "TOPIC_AUTHORIZATION_FAILED";
  slot.diverging = null;
  slot.redirect = null;
}

/**
 * The response to a follower fetch that does not come from a node. Without CLUSTER_ACTION it is Kafka's. With it, the
 * fetch is still rejected, because only the peer listener serves followers.
 */
export function rejectFollowerFetch(body: FetchRequest, access: RequestAccess | null): object {
  const isDenied = access?.check("CLUSTER_ACTION", "CLUSTER") === false;
  const error: ErrorName = isDenied ? "TOPIC_AUTHORIZATION_FAILED" : "CLUSTER_AUTHORIZATION_FAILED";
  const responses = body.topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) =>
      newFetchResponsePartitionData({ partitionIndex: partition, errorCode: errorCode(error), highWatermark: -1 }),
    ),
  }));
  return newFetchResponse({ errorCode: isDenied ? 0 : errorCode(error), responses });
}
