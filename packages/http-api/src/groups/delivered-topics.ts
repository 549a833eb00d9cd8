/**
 * Remembers which topic a group member's client last read under each name. Clients commit plain offsets, and those of a
 * deleted topic would skip records of its successor. The `Consumer` cannot tell, because the deletion revokes the
 * partition, and with it the position.
 */
import { isInTopic, type NodeId, type Position, type TopicPartition } from "@vitrine/core";
import { confirmTopicIds, type TopicPosition } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";

export class DeliveredTopics {
  readonly #engine: Engine;
  readonly #last = new Map<string, Pick<TopicPosition, "topic" | "next">>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Records a position that the client is given. If the previous one was in an earlier topic, returns that. */
  advance(at: TopicPosition): Position | null {
    const { topic, next } = at;
    // A substitute id changes when the brokers are upgraded, although the topic stays the same.
    if (next.topic === undefined || this.#engine.topic(topic)?.hasSubstituteId) return null;
    const id = partitionId(at);
    const from = this.#last.get(id)?.next;
    this.#last.set(id, { topic, next });
    return from === undefined || isInTopic(from, next.topic) ? null : from;
  }

  /** Whether the client's last position in the partition belongs to a topic that no longer exists. */
  isDeleted(at: TopicPartition): boolean {
    const last = this.#last.get(partitionId(at));
    const topic = this.#engine.topic(at.topic);
    return last !== undefined && !topic?.hasSubstituteId && !isInTopic(last.next, topic?.topicId ?? "");
  }

  /** Gives a position without a topic id that of the client's last position. */
  withTopicId(at: TopicPosition): TopicPosition {
    return { ...at, next: { ...this.#last.get(partitionId(at))?.next, ...at.next } };
  }

  /** Call it before a commit, which identifies topics by name. An attached cluster's cache may miss a recreation. */
  async confirm(partitions: readonly TopicPartition[], coordinator: NodeId | null): Promise<void> {
    if (this.#engine.isAttached === true && coordinator !== null)
      await confirmTopicIds(this.#engine, coordinator, [...new Set(partitions.map(({ topic }) => topic))]);
  }

  retain(topics: readonly string[]): void {
    const names = new Set(topics);
    for (const [id, { topic }] of this.#last) if (!names.has(topic)) this.#last.delete(id);
  }
}
