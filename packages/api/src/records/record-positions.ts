/**
 * Identifies individual records of a topic by partition and offset, as in `?records=`. The text form is
 * `0:17,0:20-24,2:9`: a partition with an offset or an inclusive offset range.
 */
export interface OffsetRun {
  readonly from: number;
  /** Exclusive. */
  readonly upTo: number;
}

/** Sorted, non-adjacent offset ranges by partition. */
export type RecordRanges = ReadonlyMap<number, readonly OffsetRun[]>;

const PART = /^(\d{1,9}):(\d{1,15})(?:-(\d{1,15}))?$/;

/** Returns null if the text is invalid. */
export function parseRecordRanges(text: string): RecordRanges | null {
  const ranges = new Map<number, OffsetRun[]>();
  for (const part of text.split(",")) {
    const [, partition, first, last = first] = PART.exec(part) ?? [];
    if (Number(last) < Number(first) || partition === undefined) return null;
    const run = { from: Number(first), upTo: Number(last) + 1 };
    const known = ranges.get(Number(partition));
    if (known) known.push(run);
    else ranges.set(Number(partition), [run]);
  }
  return new Map(Array.from(ranges, ([partition, runs]) => [partition, mergeRanges(runs)]));
}

/** Consecutive offsets are merged into ranges. */
export function formatRecordRanges(records: Iterable<{ readonly partition: number; readonly offset: number }>): string {
  return Array.from(Map.groupBy(records, ({ partition }) => partition))
    .toSorted(([a], [b]) => a - b)
    .flatMap(([partition, found]) =>
      mergeRanges(found.map(({ offset }) => ({ from: offset, upTo: offset + 1 }))).map(
        ({ from, upTo }) => `${partition}:${from}${upTo === from + 1 ? "" : `-${upTo - 1}`}`,
      ),
    )
    .join(",");
}

function mergeRanges(runs: readonly OffsetRun[]): OffsetRun[] {
  const merged: OffsetRun[] = [];
  for (const run of runs.toSorted((a, b) => a.from - b.from)) {
    const before = merged.at(-1);
    if (before === undefined || run.from > before.upTo) merged.push(run);
    else merged[merged.length - 1] = { from: before.from, upTo: Math.max(before.upTo, run.upTo) };
  }
  return merged;
}
