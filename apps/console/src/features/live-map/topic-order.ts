/** The order of the map's topics: problems first, then traffic. It is fixed when the map opens, so rows stay put. */
import type { TopicFields } from "@vitrine/api";
import { compareText } from "@vitrine/core";

export type RankedFields = Pick<
  TopicFields,
  "name" | "offline" | "below_min_isr" | "urp" | "in_offsets" | "write_ts" | "groups"
>;

export interface TopicRank {
  /** Higher needs more attention. Any problem outranks traffic, and traffic decides between equal problems. */
  readonly attention: number;
  readonly rate: number;
  /** A consumed topic precedes other idle ones, so that the map does not open on empty group columns. */
  readonly isConsumed: boolean;
}

export type TopicRanks = ReadonlyMap<string, TopicRank>;

/** A topic that is written in bursts has no rate between them, but it is not idle. */
const RECENT_WRITE_MS = 5 * 60_000;
const IDLE: TopicRank = { attention: 0, rate: 0, isConsumed: false };

export function rankTopics(topics: readonly RankedFields[], nowMs: number): TopicRanks {
  return new Map(topics.map((topic) => [topic.name, rankOf(topic, nowMs)]));
}

function rankOf(topic: RankedFields, nowMs: number): TopicRank {
  const severity = topic.offline > 0 ? 3 : topic.below_min_isr > 0 ? 2 : topic.urp > 0 ? 1 : 0;
  const rate = topic.in_offsets > 0 ? topic.in_offsets : 0;
  const hasTraffic = rate > 0 || (topic.write_ts !== null && nowMs - topic.write_ts < RECENT_WRITE_MS);
  return { attention: 2 * severity + Number(hasTraffic), rate, isConsumed: topic.groups > 0 };
}

/** Keeps the rank that each topic had when it was first seen. Returns `held` itself if the topics are the same. */
export function holdRanks(held: TopicRanks, current: TopicRanks): TopicRanks {
  if (held.size === current.size && [...current.keys()].every((name) => held.has(name))) return held;
  return new Map(Array.from(current, ([name, rank]) => [name, held.get(name) ?? rank]));
}

export function orderTopics(names: readonly string[], ranks: TopicRanks): readonly string[] {
  return names.toSorted((first, second) => {
    const [a, b] = [ranks.get(first) ?? IDLE, ranks.get(second) ?? IDLE];
    return (
      b.attention - a.attention ||
      b.rate - a.rate ||
      Number(b.isConsumed) - Number(a.isConsumed) ||
      compareText(first, second)
    );
  });
}

/** How many topics are now below one that needs less attention. Rates alone never count. */
export function countOutOfOrder(order: readonly string[], current: TopicRanks): number {
  let [lowest, count] = [Infinity, 0];
  for (const name of order) {
    const { attention } = current.get(name) ?? IDLE;
    if (attention > lowest) count++;
    lowest = Math.min(lowest, attention);
  }
  return count;
}
