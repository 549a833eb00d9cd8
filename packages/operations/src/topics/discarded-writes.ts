/** The complete list behind a topic's problem `writes-discarded`, for its description and its live view (PB92). */
import type { DiscardedWrites } from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

export function discardedWritesOf(engine: Pick<Engine, "discards">, topic: TopicInfo): DiscardedWrites[] {
  const recorded = engine.discards?.list().find(({ topicId }) => topicId === topic.topicId)?.discards ?? [];
  return recorded
    .filter(({ acknowledged }) => acknowledged > 0)
    .map(({ partition, brokerId, fromOffset, toOffset, acknowledged, isExact }) => ({
      partition,
      broker: brokerId,
      first_offset: fromOffset,
      last_offset: toOffset - 1,
      acknowledged,
      exact: isExact,
    }));
}
