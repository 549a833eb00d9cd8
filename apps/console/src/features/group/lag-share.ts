import type { GroupPartitionFields } from "@vitrine/api";

type Judged = Pick<GroupPartitionFields, "lag" | "verdict">;

/** The lag to draw. A caught-up partition counts as 0; otherwise its bar would flash with every new record. */
export function behindOf({ lag, verdict }: Judged): number {
  return verdict === "caught_up" ? 0 : (lag ?? 0);
}

/** The length of a partition's lag bar, from 0 to 1, relative to the largest lag. */
export function lagShare(partition: Judged, mostBehind: number): number {
  return mostBehind === 0 ? 0 : behindOf(partition) / mostBehind;
}
