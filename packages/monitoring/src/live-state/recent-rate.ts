const MARK_MS = 5_000;
const SPAN_MIN_MS = 500;
const SPAN_MAX_MS = 30_000;

/** A counter's growth per second over the last 5 to 10 seconds, which evens out clients that send in bursts. */
export class RecentRate {
  #older: { readonly atMs: number; readonly total: number };
  #newer: { readonly atMs: number; readonly total: number };

  /** The counter was zero at `sinceMs`. */
  constructor(sinceMs: number) {
    this.#older = this.#newer = { atMs: sinceMs, total: 0 };
  }

  /** Null until there is a recent sample to compare with. */
  sample(total: number, atMs: number): number | null {
    const ageMs = atMs - this.#newer.atMs;
    if (total < this.#newer.total || ageMs < 0 || ageMs > SPAN_MAX_MS) this.#older = this.#newer = { atMs, total };
    else if (ageMs >= MARK_MS) [this.#older, this.#newer] = [this.#newer, { atMs, total }];
    const spanMs = atMs - this.#older.atMs;
    return spanMs < SPAN_MIN_MS ? null : Math.round(((total - this.#older.total) * 10_000) / spanMs) / 10;
  }
}
