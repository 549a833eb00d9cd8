/** The partitions that a sink's task has open, each with the id of the topic that its records came from (CN46). */
import { partitionId } from "@vitrine/kafka-client/group-member";
import type { TopicPartition } from "../plugin/record.ts";
import type { TopicIds } from "../thread/thread-calls.ts";

interface OpenPartition extends TopicPartition {
  /** Undefined before the first record, and where the cluster has no topic ids. */
  readonly topicId: string | undefined;
}

export class OpenPartitions {
  readonly #open = new Map<string, OpenPartition>();

  /** Returns those that were not open yet. */
  add(partitions: readonly TopicPartition[], topicIds?: TopicIds): TopicPartition[] {
    const added: TopicPartition[] = [];
    for (const { topic, partition } of partitions) {
      const id = partitionId({ topic, partition });
      if (!this.#open.has(id)) added.push({ topic, partition });
      this.#open.set(id, { topic, partition, topicId: topicIds?.get(topic) ?? this.#open.get(id)?.topicId });
    }
    return added;
  }

  /** Returns those that were open. */
  remove(partitions: readonly TopicPartition[]): TopicPartition[] {
    return partitions
      .filter((at) => this.#open.delete(partitionId(at)))
      .map(({ topic, partition }) => ({ topic, partition }));
  }

  /** The open partitions whose topic satisfies `isGone`. */
  ofTopics(isGone: (topic: string, topicId: string) => boolean): TopicPartition[] {
    return [...this.#open.values()].filter(({ topic, topicId }) => topicId !== undefined && isGone(topic, topicId));
  }
}
