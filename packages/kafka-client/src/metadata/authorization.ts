/** Authorization errors, which concern the caller or the Kafka user that an attached server is configured with. */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, newMetadataRequest, newMetadataRequestMetadataRequestTopic } from "@vitrine/protocol/types";
import { type Failure, failureOf } from "../failure.ts";

const REQUEST_TIMEOUT_MS = 2_000;

/**
 * Returns an authorization failure if ACLs hide the topic, or else null. Kafka omits such topics from listings, and
 * reports the error only for a request by name, whether or not the topic exists.
 */
export async function hiddenTopic(engine: Engine, name: string): Promise<Failure | null> {
  return (await requestTopicError(engine, name)) === "TOPIC_AUTHORIZATION_FAILED" ? topicDenied(engine, name) : null;
}

/** Asks a broker about a topic, bypassing the cache. Null if there is no cache or no response. */
export async function requestTopicError(engine: Engine, name: string): Promise<ErrorName | null> {
  if (engine.cache === null) return null;
  const topics = [newMetadataRequestMetadataRequestTopic({ name })];
  const request = newMetadataRequest({ topics, allowAutoTopicCreation: false });
  const response = await engine.call(ApiKey.Metadata, request, { to: "controller", timeoutMs: REQUEST_TIMEOUT_MS });
  return response.ok ? errorFromCode(response.body.topics[0]?.errorCode ?? 0).name : null;
}

export function topicDenied(engine: Engine, topic: string): Failure {
  const message = `${userOf(engine)} is not authorized to describe topic ${topic}, which may or may not exist`;
  return failureOf("TOPIC_AUTHORIZATION_FAILED", message, { topic });
}

/**
 * Returns the controller's message, or null for an authorization error, whose message only repeats the error or prints
 * the controller's internal objects.
 */
export function informativeMessage(error: ErrorName, message: string | null): string | null {
  return error.endsWith("_AUTHORIZATION_FAILED") ? null : message;
}

/** The subject of an authorization error's message. */
export function userOf({ connections }: Pick<Engine, "connections">): string {
  return connections?.hasOwnLogin === false ? "this server's Kafka user" : "this user";
}
