/** A line-by-line diff of two texts, as the rows of a side-by-side table. */
import { diffArrays } from "diff";

export interface DiffRow {
  /** null: the line is only on the other side. */
  readonly left: string | null;
  readonly right: string | null;
}

/** The diff runs on the main thread. Beyond these limits, lines are paired by their numbers instead. */
const limits = { maxEditLength: 4_000, timeout: 1_000 };

export function lineDiff(before: string, after: string): readonly DiffRow[] {
  const [left, right] = [before.split("\n"), after.split("\n")];
  const changes = diffArrays(left, right, limits);
  if (changes === undefined) return sideBySide(left, right);
  // Removed lines share their rows with the added lines that directly follow them.
  return changes.flatMap(({ value, added, removed }, at) => {
    if (removed) return sideBySide(value, changes[at + 1]?.added ? changes[at + 1]!.value : []);
    if (added) return changes[at - 1]?.removed ? [] : sideBySide([], value);
    return sideBySide(value, value);
  });
}

function sideBySide(left: readonly string[], right: readonly string[]): readonly DiffRow[] {
  return Array.from({ length: Math.max(left.length, right.length) }, (_, at) => ({
    left: left[at] ?? null,
    right: right[at] ?? null,
  }));
}
