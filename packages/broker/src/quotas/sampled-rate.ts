/**
 * A rate over the most recent windows, measured as Kafka measures quotas: by default 11 windows of one second. Pure:
 * time is passed in.
 *
 * Q1: a window starts with its first sample, not on a clock boundary. One extra window is retained, so that the oldest
 * counts while it overlaps the measured period. A new rate is averaged over all windows but one, so that an initial
 * burst is not mistaken for a sustained rate.
 */

export interface RateWindows {
  /** At least 1. */
  readonly count: number;
  readonly lengthMs: number;
}

interface Sample {
  startMs: number;
  lastMs: number;
  sum: number;
}

export interface Measured {
  /** Per second. */
  readonly rate: number;
  /** The period over which the rate was measured. */
  readonly spanMs: number;
}

export class SampledRate {
  readonly #windows: RateWindows;
  /** Oldest first. */
  #samples: Sample[] = [];

  constructor(windows: RateWindows) {
    this.#windows = windows;
  }

  /** A negative value cancels an earlier one. */
  record(value: number, nowMs: number): void {
    this.#forget(nowMs);
    const last = this.#samples.at(-1);
    if (last && nowMs - last.startMs < this.#windows.lengthMs) {
      last.sum += value;
      last.lastMs = nowMs;
      return;
    }
    this.#samples.push({ startMs: nowMs, lastMs: nowMs, sum: value });
    if (this.#samples.length > this.#windows.count + 1) this.#samples.shift();
  }

  /** For client quotas: the rate over at least `count - 1` windows. */
  measure(nowMs: number): Measured {
    const { count, lengthMs } = this.#windows;
    const elapsedMs = this.#elapsed(nowMs);
    const missing = Math.max(0, count - 1 - Math.floor(elapsedMs / lengthMs));
    return this.#over(Math.max(1, elapsedMs + missing * lengthMs));
  }

  /** For replication quotas: the rate over the elapsed time, but at least one window. */
  measureElapsed(nowMs: number): Measured {
    return this.#over(Math.max(this.#elapsed(nowMs), this.#windows.lengthMs));
  }

  #over(spanMs: number): Measured {
    let sum = 0;
    for (const sample of this.#samples) sum += sample.sum;
    return { rate: (sum / spanMs) * 1_000, spanMs };
  }

  #elapsed(nowMs: number): number {
    this.#forget(nowMs);
    return nowMs - (this.#samples[0]?.startMs ?? nowMs);
  }

  #forget(nowMs: number): void {
    const { count, lengthMs } = this.#windows;
    while (this.#samples.length > 0 && nowMs - this.#samples[0]!.lastMs >= count * lengthMs) this.#samples.shift();
  }
}

/** The idle time after which the rate is within its bound again; 0 if it already is (Q2). */
export function throttleTimeMs({ rate, spanMs }: Measured, bound: number): number {
  if (rate <= bound) return 0;
  return Math.min(THROTTLE_MAX_MS, Math.round(((rate - bound) / bound) * spanMs));
}

/** The maximum of the INT32 field `throttle_time_ms`. */
export const THROTTLE_MAX_MS = 2_147_483_647;
