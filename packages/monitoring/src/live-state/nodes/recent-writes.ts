/** Recent latency of each write stage, derived from cumulative sums. */
import { WRITE_PARTS, type WritePart } from "@vitrine/core";

/** One stage's totals since process start. */
export interface StageSum {
  readonly count: number;
  readonly sumMs: number;
}

export type StageSums = ReadonlyMap<string, StageSum>;

/** The averaging window, in one-second readings. */
const READINGS = 10;
const NONE: StageSum = { count: 0, sumMs: 0 };

export class RecentWrites {
  /** Oldest first. */
  readonly #readings: StageSums[] = [];

  /**
   * Call once per second. Returns the mean durations in the order of `WRITE_PARTS`, with -1 for a stage without writes,
   * or null if there were no writes.
   */
  second(now: StageSums): readonly number[] | null {
    this.#readings.push(now);
    if (this.#readings.length > READINGS + 1) this.#readings.shift();
    const before = this.#readings[0]!;
    const means = WRITE_PARTS.map((part) => meanOf(part, before, now));
    return means[WRITE_PARTS.indexOf("total")]! < 0 ? null : means;
  }
}

function meanOf(part: WritePart, before: StageSums, now: StageSums): number {
  const [from, to] = [before.get(part) ?? NONE, now.get(part) ?? NONE];
  const count = to.count - from.count;
  return count <= 0 ? -1 : Math.round(((to.sumMs - from.sumMs) / count) * 100) / 100;
}
