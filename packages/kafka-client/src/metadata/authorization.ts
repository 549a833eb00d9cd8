/** Authorization errors, which concern the caller or the Kafka user that an attached server is configured with. */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newMetadataRequest, newMetadataRequestMetadataRequestTopic } from "@vitrine/protocol/types";
import { type Failure, failureOf } from "../failure.ts";

const ASK_MS = 2_000;

/**
 * Why a topic is not among those that there are: null where there is none. Kafka leaves out what a user may not see, and says so only to whoever names it,
 * whether there is such a topic or not.
 */
export async function hiddenTopic(engine: Engine, name: string): Promise<Failure | null> {
  if (engine.isAttached !== true) return null;
  const topics = [newMetadataRequestMetadataRequestTopic({ name })];
  const request = newMetadataRequest({ topics, allowAutoTopicCreation: false });
  const answer = await engine.call(ApiKey.Metadata, request, { to: "controller", timeoutMs: ASK_MS });
  const error = answer.ok ? errorFromCode(answer.body.topics[0]?.errorCode ?? 0).name : "NONE";
  if (error !== "TOPIC_AUTHORIZATION_FAILED") return null;
  return failureOf(error, `${userOf(engine)} is not authorized to describe topic ${name}, which may or may not exist`, {
    topic: name,
  });
}

/** The controller's own words, or null where others say more: about rights they tell no more than the error, or quote objects of its program. */
export function informativeMessage(error: ErrorName, words: string | null): string | null {
  return error.endsWith("_AUTHORIZATION_FAILED") ? null : words;
}

/** The subject of an authorization error's message. */
export function userOf({ isAttached, hasOwnLogin }: Pick<Engine, "isAttached" | "hasOwnLogin">): string {
  return isAttached && hasOwnLogin !== true ? "this server's Kafka user" : "this user";
}
