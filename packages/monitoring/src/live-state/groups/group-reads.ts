import type { PartitionHealth } from "@vitrine/api";
import type { TrackedCommit, TrackedGroup } from "./group-tracker.ts";

/** A group's progress in one topic. The figures are null unless they are known for all of its partitions. */
export interface GroupRead {
  readonly topic: string;
  readonly lag: number | null;
  /** Records committed per second over the last minute. */
  readonly rate: number | null;
  /** By partition. */
  readonly commits: ReadonlyMap<number, Pick<TrackedCommit, "offset">> | undefined;
}

export function groupReads(
  { commits }: TrackedGroup,
  progress: readonly { readonly topic: string; readonly lag: number | null; readonly health: PartitionHealth }[],
): GroupRead[] {
  return Array.from(
    Map.groupBy(progress, ({ topic }) => topic),
    ([topic, partitions]) => {
      const isKnown = partitions.every(({ lag }) => lag !== null);
      return {
        topic,
        lag: isKnown ? partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0) : null,
        rate: isKnown ? partitions.reduce((sum, { health }) => sum + health.rate, 0) : null,
        commits: commits.get(topic),
      };
    },
  );
}
