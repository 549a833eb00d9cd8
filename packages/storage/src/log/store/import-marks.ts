/** Records when imported batches reached a log, in a bounded number of marks (L140). */
import type { ArrivalMark } from "../types.ts";

/** Bit 14 of the batch attributes, which the leader sets (B120). */
export const IMPORTED = 0x4000;
/** A mark's time is rounded up by this, so that a running import writes one mark per period, not one per commit. */
const PERIOD_MS = 1_000;
export const IMPORT_MARKS_MAX = 64;

/** The marks after imported batches from `offset` on have arrived. Returns `marks` if those cover them already. */
export function withImport(
  marks: readonly ArrivalMark[],
  offset: number,
  wallMs: number,
  logStartOffset: number,
): readonly ArrivalMark[] {
  if ((marks.findLast(isImport)?.[1] ?? -Infinity) >= wallMs) return marks;
  // An import's mark covers the records up to the next one, so it is needed until that one has been reached.
  const all = marks.filter(isImport);
  const reached = all.findLastIndex(([from]) => from <= logStartOffset);
  const imports = [...all.slice(Math.max(0, reached)), [offset, wallMs + PERIOD_MS, "import"] as const];
  if (imports.length > IMPORT_MARKS_MAX) joinClosest(imports);
  return [...marks.filter((mark) => !isImport(mark)), ...imports].toSorted(([a], [b]) => a - b);
}

const isImport = ([, , kind]: ArrivalMark) => kind === "import";

/**
 * Joins two neighbours into a mark with the earlier offset and the later time, which only delays deletion. It takes the
 * pair that spans the least time, counted from the mark before it. Joining the oldest pair each time would move the
 * first mark's time forward forever, and nothing would expire while an import runs.
 */
function joinClosest(marks: ArrivalMark[]): void {
  const spanMs = (at: number) => marks[at + 1]![1] - marks[at - 1]![1];
  let best = 1;
  for (let at = 2; at < marks.length - 1; at++) if (spanMs(at) < spanMs(best)) best = at;
  marks.splice(best, 2, [marks[best]![0], marks[best + 1]![1], "import"]);
}
