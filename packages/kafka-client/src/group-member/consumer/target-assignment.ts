import type { TopicPartition, Uuid } from "@vitrine/core";
import type { ConsumerGroupHeartbeatRequestTopicPartitions as TopicIdPartitions } from "@vitrine/protocol/types";
import type { MemberContext } from "../member-types.ts";
import type { OwnedPartitions } from "../owned-partitions.ts";

/** The coordinator's latest assignment, which names topics by id, compared with the partitions that the member owns. */
export class TargetAssignment {
  readonly #owned: OwnedPartitions;
  #target = new Map<Uuid, ReadonlySet<number>>();
  /** The id that each owned topic had when it was assigned. The metadata loses it if the topic is deleted (GM57). */
  #ownedTopicIds = new Map<string, Uuid>();

  constructor(owned: OwnedPartitions) {
    this.#owned = owned;
  }

  /** Returns whether the target changed. */
  set(topics: readonly TopicIdPartitions[]): boolean {
    const before = this.#target;
    this.#target = new Map(topics.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
    const isSame = ({ topicId, partitions }: TopicIdPartitions) =>
      before.get(topicId)?.size === partitions.length && partitions.every((at) => before.get(topicId)!.has(at));
    return before.size !== topics.length || !topics.every(isSame);
  }

  /** The owned partitions that the target omits. */
  toRevoke(): TopicPartition[] {
    return this.#owned.all.filter((at) => !this.#target.get(this.#ownedTopicIds.get(at.topic)!)?.has(at.partition));
  }

  /** Whether the target has partitions that the member does not own. Assumes that there is nothing to revoke. */
  get isIncomplete(): boolean {
    return [...this.#target.values()].reduce((count, { size }) => count + size, 0) > this.#owned.all.length;
  }

  /** The target's partitions that are not owned yet, as far as the metadata knows them (GM56). */
  toAdd(topics: readonly string[], { topicIdOf, partitionsOf }: MemberContext): TopicPartition[] {
    if (!this.isIncomplete) return [];
    const ownedTopics = new Set(this.#owned.all.map((at) => at.topic));
    return [...new Set(topics)].flatMap((topic) => {
      const topicId = topicIdOf(topic);
      if (topicId === undefined || (ownedTopics.has(topic) && this.#ownedTopicIds.get(topic) !== topicId)) return [];
      const count = partitionsOf(topic);
      return [...(this.#target.get(topicId) ?? [])]
        .toSorted((a, b) => a - b)
        .map((partition) => ({ topic, partition }))
        .filter((at) => at.partition < count && !this.#owned.has(at));
    });
  }

  /** Call this before the partitions from `toAdd` become owned. */
  recordTopicIds(added: readonly TopicPartition[], { topicIdOf }: MemberContext): void {
    this.#ownedTopicIds = new Map([
      ...this.#owned.all.map(({ topic }) => [topic, this.#ownedTopicIds.get(topic)!] as const),
      ...added.map(({ topic }) => [topic, topicIdOf(topic)!] as const),
    ]);
  }

  /** The owned partitions as a heartbeat reports them. */
  ownedByTopicId(): TopicIdPartitions[] {
    return [...Map.groupBy(this.#owned.all, (at) => at.topic)].map(([topic, rows]) => ({
      topicId: this.#ownedTopicIds.get(topic)!,
      partitions: rows.map((at) => at.partition),
    }));
  }
}
