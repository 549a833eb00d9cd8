/** Compares the old directory's figures with their goals. */
import { PREVIOUS_RELEASE } from "@vitrine/core";
import { type BenchRow, rounded } from "../result.ts";

export interface Goal {
  readonly text: string;
  /** The highest acceptable figure, given that of the new directory. */
  limit(ofNew: number): number;
}

export const timesNew = (factor: number): Goal => ({ text: `≤ ${factor} × new`, limit: (ofNew) => factor * ofNew });
export const aboveNew = (margin: number): Goal => ({ text: `≤ new + ${margin}`, limit: (ofNew) => ofNew + margin });
export const atMost = (limit: number): Goal => ({ text: limit === 0 ? "0" : `≤ ${limit}`, limit: () => limit });

/** `values` are those of the new directory, the tenth, the old one, and the old one with the previous release. */
export function rowOf(shape: string, values: readonly number[], goal?: Goal): BenchRow {
  const [ofNew = Number.NaN, tenth = Number.NaN, old = Number.NaN, previous = Number.NaN] = values;
  if (![ofNew, tenth, old, previous].every(Number.isFinite))
    throw new Error(`${shape} was not measured: ${values.join(", ")}`);
  const outcome = goal && { "goal for old": goal.text, result: old <= goal.limit(ofNew) ? "met" : "missed" };
  const current = { new: rounded(ofNew), "a tenth": rounded(tenth), old: rounded(old) };
  return { shape, figures: { ...current, [`old, with ${PREVIOUS_RELEASE}`]: rounded(previous), ...outcome } };
}
