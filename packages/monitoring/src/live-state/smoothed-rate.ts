/** Five updates, with room for a timer that fires early. */
const WINDOW_MS = 4_500;
const IDLE_SECONDS = Array.from({ length: 4 }, () => ({ growth: 0, elapsedMs: 1_000 }));

/** Growth per second over the last five seconds. One second's alone jumps with every batch of a client. */
export class SmoothedRate {
  readonly #samples: { readonly growth: number; readonly elapsedMs: number }[];

  /** Without `wasIdle`, nothing is known about the past, so the first rates cover less time. */
  constructor({ wasIdle = false } = {}) {
    this.#samples = wasIdle ? [...IDLE_SECONDS] : [];
  }

  /** Rounded to a tenth, so that noise causes no row updates but a slow client does not appear idle. */
  add(growth: number, elapsedMs: number): number {
    const samples = this.#samples;
    if (elapsedMs > 0) samples.push({ growth: Math.max(0, growth), elapsedMs });
    let [total, spanMs, first] = [0, 0, samples.length];
    while (first > 0 && spanMs < WINDOW_MS) {
      const sample = samples[--first]!;
      total += sample.growth;
      spanMs += sample.elapsedMs;
    }
    samples.splice(0, first);
    return spanMs === 0 ? 0 : tenths((total * 1_000) / spanMs);
  }
}

/** Also removes the rounding error from a sum of rates. */
export function tenths(rate: number): number {
  return Math.round(rate * 10) / 10;
}
