import type { GroupPartitionFields } from "@vitrine/api";

type PartitionLag = Pick<GroupPartitionFields, "lag" | "verdict">;

/** The lag to draw. A caught-up partition counts as 0; otherwise its bar would flash with every new record. */
export function displayedLag({ lag, verdict }: PartitionLag): number {
  return verdict === "caught_up" ? 0 : (lag ?? 0);
}

/** The length of a partition's lag bar, from 0 to 1, relative to the largest lag. */
export function lagShare(partition: PartitionLag, maxLag: number): number {
  return maxLag === 0 ? 0 : displayedLag(partition) / maxLag;
}
