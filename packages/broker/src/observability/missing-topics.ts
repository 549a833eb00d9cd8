/**
 * The topics that clients have just requested and that do not exist (PB30 in monitoring). A librdkafka consumer does
 * not join its group before a topic exists, so its Metadata requests are its only trace.
 */
import type { MissingTopicReport } from "@vitrine/core";

const TOPICS_MAX = 100;
const CLIENT_ID_CHARS_MAX = 128;
/** A client that waits for a topic repeats its request every second or two. */
const RECENT_MS = 10_000;

export class MissingTopics {
  readonly #topics = new Map<string, MissingTopicReport & { readonly requestedMs: number }>();

  add(topic: string, clientId: string, nowMs: number): void {
    if (this.#topics.size >= TOPICS_MAX && !this.#topics.has(topic)) return;
    this.#topics.set(topic, { topic, clientId: clientId.slice(0, CLIENT_ID_CHARS_MAX), requestedMs: nowMs });
  }

  /** Removes those that are no longer requested, and returns the others. */
  report(nowMs: number): readonly MissingTopicReport[] {
    for (const [topic, { requestedMs }] of this.#topics)
      if (nowMs - requestedMs >= RECENT_MS) this.#topics.delete(topic);
    return [...this.#topics.values()];
  }
}
