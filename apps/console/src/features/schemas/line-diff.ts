/** A line-by-line diff of two texts, as the rows of a side-by-side table. */

export interface DiffRow {
  /** null: the line is only on the other side. */
  readonly left: string | null;
  readonly right: string | null;
}

/** Beyond it the table of lengths takes too much memory; then everything counts as changed. */
const cellsMax = 4_000_000;

export function lineDiff(before: string, after: string): readonly DiffRow[] {
  const [a, b] = [before.split("\n"), after.split("\n")];
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start++;
  const same = a.slice(0, start).map((line) => ({ left: line, right: line }));
  return [...same, ...changedRows(a.slice(start), b.slice(start))];
}

/** By the longest lines in common; what was taken out stands beside what came instead. */
function changedRows(a: readonly string[], b: readonly string[]): readonly DiffRow[] {
  if (a.length * b.length > cellsMax) return beside(a, b);
  const width = b.length + 1;
  const common = new Uint32Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      common[i * width + j] =
        a[i] === b[j]
          ? common[(i + 1) * width + j + 1]! + 1
          : Math.max(common[(i + 1) * width + j]!, common[i * width + j + 1]!);
  const rows: DiffRow[] = [];
  let [i, j] = [0, 0];
  let [removed, added]: [string[], string[]] = [[], []];
  while (i < a.length || j < b.length) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      rows.push(...beside(removed, added), { left: a[i++]!, right: b[j++]! });
      [removed, added] = [[], []];
    } else if (j === b.length || (i < a.length && common[(i + 1) * width + j]! >= common[i * width + j + 1]!))
      removed.push(a[i++]!);
    else added.push(b[j++]!);
  }
  return [...rows, ...beside(removed, added)];
}

function beside(removed: readonly string[], added: readonly string[]): readonly DiffRow[] {
  return Array.from({ length: Math.max(removed.length, added.length) }, (_, at) => ({
    left: removed[at] ?? null,
    right: added[at] ?? null,
  }));
}
