/** Upper bounds of the buckets, in milliseconds: each is twice the one before, from 50 microseconds to 6.5 seconds. */
const STAGE_BOUNDS_MS: readonly number[] = Array.from({ length: 18 }, (_, index) => 0.05 * 2 ** index);

const BOUNDS_SECONDS = STAGE_BOUNDS_MS.map((ms) => ms / 1000);

export interface StageReading {
  readonly boundsSeconds: readonly number[];
  /** One count per bound, and a last one for longer durations. */
  readonly counts: readonly number[];
  readonly sumSeconds: number;
}

/** A histogram of one stage's duration since the broker started. */
export class StageTimes {
  readonly #counts = new Float64Array(STAGE_BOUNDS_MS.length + 1);
  #sumMs = 0;

  record(ms: number): void {
    const took = Math.max(0, ms);
    const bucket = took <= STAGE_BOUNDS_MS[0]! ? 0 : Math.ceil(Math.log2(took / STAGE_BOUNDS_MS[0]!));
    this.#counts[Math.min(bucket, STAGE_BOUNDS_MS.length)]! += 1;
    this.#sumMs += took;
  }

  reading(): StageReading {
    return { boundsSeconds: BOUNDS_SECONDS, counts: [...this.#counts], sumSeconds: this.#sumMs / 1000 };
  }
}
