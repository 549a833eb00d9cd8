import { errorCode, type Uuid } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type MetadataRequest,
  type MetadataResponse,
  newMetadataRequest,
  newMetadataRequestMetadataRequestTopic,
} from "@vitrine/protocol/types";
import { isPresent } from "./metadata-cache.ts";

const FORBIDDEN = errorCode("TOPIC_AUTHORIZATION_FAILED");
/** The most topics checked per refresh; any others that disappear at the same time count as deleted. */
const CHECKED_MAX = 1_000;
/** The most topics remembered; the oldest is dropped first. */
const HIDDEN_MAX = 10_000;

/**
 * Tracks topics that the configured user is no longer authorized to describe. Kafka omits them as if they were deleted,
 * and returns an authorization error only when they are requested by name.
 */
export class HiddenTopics {
  readonly #ids = new Set<Uuid>();

  /** Stays true after the topic becomes visible again. */
  has(topicId: Uuid): boolean {
    return this.#ids.has(topicId);
  }

  /** Checks the topics that were cached before and are missing from the response. */
  async check(
    before: Iterable<TopicInfo>,
    response: MetadataResponse,
    request: (body: MetadataRequest) => Promise<MetadataResponse | null>,
  ): Promise<void> {
    const names = new Set(response.topics.filter(isPresent).map(({ name }) => name));
    const missing = new Map<string | null, Uuid>();
    for (const { name, topicId } of before)
      if (!names.has(name) && missing.size < CHECKED_MAX) missing.set(name, topicId);
    if (missing.size === 0) return;
    const topics = Array.from(missing.keys(), (name) => newMetadataRequestMetadataRequestTopic({ name }));
    const byName = await request(newMetadataRequest({ topics, allowAutoTopicCreation: false }));
    for (const { name, errorCode: error } of byName?.topics ?? []) {
      const topicId = missing.get(name);
      if (topicId === undefined) continue;
      if (error === FORBIDDEN) this.#ids.add(topicId);
      else this.#ids.delete(topicId);
    }
    for (const topicId of this.#ids) {
      if (this.#ids.size <= HIDDEN_MAX) break;
      this.#ids.delete(topicId);
    }
  }
}
