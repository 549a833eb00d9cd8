/** Parses and formats partition lists such as `0–99, 103`. */

const partitionsMax = 10_000; // limits the size of a mistyped range

/** Parses comma-separated numbers and ranges; null if the text is invalid. */
export function parsePartitions(text: string): readonly number[] | null {
  const found = new Set<number>();
  for (const part of text.split(",")) {
    const [, first, last = first] = /^\s*(\d{1,9})(?:\s*[-\u2013]\s*(\d{1,9}))?\s*$/.exec(part) ?? [];
    const [from, to] = [Number(first), Number(last)];
    if (first === undefined || to < from || found.size + to - from >= partitionsMax) return null;
    for (let partition = from; partition <= to; partition++) found.add(partition);
  }
  return [...found];
}

/** Sorts the partitions, and joins three or more consecutive numbers into a range. */
export function formatPartitions(partitions: readonly number[]): string {
  const runs: [first: number, last: number][] = [];
  for (const partition of partitions.toSorted((a, b) => a - b)) {
    const run = runs.at(-1);
    if (run?.[1] === partition - 1) run[1] = partition;
    else runs.push([partition, partition]);
  }
  return runs
    .map(([first, last]) =>
      last === first ? String(first) : last === first + 1 ? `${first}, ${last}` : `${first}\u2013${last}`,
    )
    .join(", ");
}
