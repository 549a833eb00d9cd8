/** Turns a group's committed offsets into a start position. */
type Offsets = ReadonlyMap<number, number>;

export interface PastEnd {
  readonly partition: number;
  readonly committed: number;
  readonly end: number;
}

/** The commits that exceed their partition's end. A partition whose end is unknown has none. */
export function commitsPastEnd(commits: Offsets, ends: Offsets): PastEnd[] {
  return [...commits].flatMap(([partition, committed]) => {
    const end = ends.get(partition) ?? -1;
    return end >= 0 && committed > end ? [{ partition, committed, end }] : [];
  });
}

/** A partition without a commit starts at its beginning, and one with a commit past its end starts at the end. */
export function startOffsets(partitions: number, commits: Offsets, pastEnd: readonly PastEnd[]): number[] {
  const ends = new Map(pastEnd.map(({ partition, end }) => [partition, end]));
  return Array.from({ length: partitions }, (_, partition) => ends.get(partition) ?? commits.get(partition) ?? 0);
}
