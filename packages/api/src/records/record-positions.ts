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
export type RecordPlaces = ReadonlyMap<number, readonly OffsetRun[]>;

const PART = /^(\d{1,9}):(\d{1,15})(?:-(\d{1,15}))?$/;

/** Returns null if the text is invalid. */
export function parseRecordPlaces(text: string): RecordPlaces | null {
  const places = new Map<number, OffsetRun[]>();
  for (const part of text.split(",")) {
    const [, partition, first, last = first] = PART.exec(part) ?? [];
    if (Number(last) < Number(first) || partition === undefined) return null;
    const run = { from: Number(first), upTo: Number(last) + 1 };
    const known = places.get(Number(partition));
    if (known) known.push(run);
    else places.set(Number(partition), [run]);
  }
  return new Map(Array.from(places, ([partition, runs]) => [partition, joined(runs)]));
}

/** Consecutive offsets are merged into ranges. */
export function formatRecordPlaces(records: Iterable<{ readonly partition: number; readonly offset: number }>): string {
  return Array.from(Map.groupBy(records, ({ partition }) => partition))
    .toSorted(([a], [b]) => a - b)
    .flatMap(([partition, found]) =>
      joined(found.map(({ offset }) => ({ from: offset, upTo: offset + 1 }))).map(
        ({ from, upTo }) => `${partition}:${from}${upTo === from + 1 ? "" : `-${upTo - 1}`}`,
      ),
    )
    .join(",");
}

function joined(runs: readonly OffsetRun[]): OffsetRun[] {
  const apart: OffsetRun[] = [];
  for (const run of runs.toSorted((a, b) => a.from - b.from)) {
    const before = apart.at(-1);
    if (before === undefined || run.from > before.upTo) apart.push(run);
    else apart[apart.length - 1] = { from: before.from, upTo: Math.max(before.upTo, run.upTo) };
  }
  return apart;
}
