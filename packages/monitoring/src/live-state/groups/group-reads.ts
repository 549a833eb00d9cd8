import type { TrackedCommit, TrackedGroup } from "./group-tracker.ts";
import type { MeasuredPartition } from "./measured-group.ts";

/** A group's progress in one topic. The figures are null unless they are known for all of its partitions. */
export interface GroupRead {
  readonly topic: string;
  readonly lag: number | null;
  /** Offsets committed per second over the last minute. */
  readonly rate: number | null;
  /** By partition. */
  readonly commits: ReadonlyMap<number, Pick<TrackedCommit, "offset">> | undefined;
}

export interface TopicProgress extends GroupRead {
  /** The highest known lag of a partition. */
  readonly worstLag: number | null;
}

/** The group columns of a topic's row. */
export interface TopicGroups {
  readonly groups: number;
  readonly lag: number | null;
}

export function groupReads({ commits }: TrackedGroup, progress: readonly MeasuredPartition[]): TopicProgress[] {
  return [...Map.groupBy(progress, ({ topic }) => topic)].map(([topic, partitions]) => {
    const isKnown = partitions.every(({ lag }) => lag !== null);
    return {
      topic,
      lag: isKnown ? partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0) : null,
      rate: isKnown ? partitions.reduce((sum, { trend }) => sum + trend.rate, 0) : null,
      worstLag: partitions.reduce<number | null>((most, { lag }) => higher(most, lag), null),
      commits: commits.get(topic),
    };
  });
}

export function groupsByTopic(groups: Iterable<readonly TopicProgress[]>): Map<string, TopicGroups> {
  const topics = new Map<string, { groups: number; lag: number | null }>();
  for (const reads of groups)
    for (const { topic, worstLag } of reads) {
      const total = topics.getOrInsertComputed(topic, () => ({ groups: 0, lag: null }));
      total.groups++;
      total.lag = higher(total.lag, worstLag);
    }
  return topics;
}

/** Whether a committed offset has changed since the reads were computed. */
export function hasMoved(group: TrackedGroup, reads: readonly GroupRead[]): boolean {
  return reads.some(({ topic, commits: before }) => {
    const now = group.commits.get(topic);
    return (
      now !== before && now?.entries().some(([partition, { offset }]) => before?.get(partition)?.offset !== offset)
    );
  });
}

function higher(a: number | null, b: number | null): number | null {
  return a === null || b === null ? (a ?? b) : Math.max(a, b);
}
