/** Sets of offsets, as sorted ranges that neither overlap nor touch. */
import { Offset } from "@vitrine/core";
import type { OffsetRange } from "../types.ts";

export function withRange(ranges: readonly OffsetRange[], added: OffsetRange): readonly OffsetRange[] {
  if (added.from >= added.upTo) return ranges;
  const before = ranges.filter(({ upTo }) => upTo < added.from);
  const after = ranges.filter(({ from }) => from > added.upTo);
  const joined = ranges.slice(before.length, ranges.length - after.length);
  const from = Offset(Math.min(added.from, joined[0]?.from ?? Infinity));
  const upTo = Offset(Math.max(added.upTo, joined.at(-1)?.upTo ?? 0));
  return [...before, { from, upTo }, ...after];
}

export function withoutRange(ranges: readonly OffsetRange[], removed: OffsetRange): readonly OffsetRange[] {
  if (removed.from >= removed.upTo) return ranges;
  return [...rangesWithin(ranges, 0, removed.from), ...rangesWithin(ranges, removed.upTo, Infinity)];
}

/** The parts of the ranges that are in [from, upTo). */
export function rangesWithin(ranges: readonly OffsetRange[], from: number, upTo: number): readonly OffsetRange[] {
  if (ranges.length === 0) return ranges;
  return ranges
    .filter((range) => Math.max(range.from, from) < Math.min(range.upTo, upTo))
    .map((range) => ({ from: Offset(Math.max(range.from, from)), upTo: Offset(Math.min(range.upTo, upTo)) }));
}

const DESCRIBED_RANGES_MAX = 5;

/** For messages, with inclusive ends: "offset 5", or "offsets 0 to 43, 50". */
export function describeRanges(ranges: readonly OffsetRange[]): string {
  const parts = ranges
    .slice(0, DESCRIBED_RANGES_MAX)
    .map(({ from, upTo }) => (upTo - from === 1 ? `${from}` : `${from} to ${upTo - 1}`));
  const more = ranges.length > parts.length ? ` and ${ranges.length - parts.length} more ranges` : "";
  return `${countOffsets(ranges) === 1 ? "offset" : "offsets"} ${parts.join(", ")}${more}`;
}

export function countOffsets(ranges: readonly OffsetRange[]): number {
  return ranges.reduce((sum, { from, upTo }) => sum + upTo - from, 0);
}
