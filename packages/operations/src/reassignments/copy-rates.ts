/** Estimates the replica copy rate from earlier progress requests, averaged over the last ten seconds. */
const WINDOW_MS = 10_000;
/** Samples that are closer together give no meaningful rate. */
const SAMPLE_INTERVAL_MS = 200;

interface Sample {
  readonly atMs: number;
  readonly copiedBytes: number;
}

export class CopyRates {
  /** By partition; bounded by the reassignments in progress. */
  #samples = new Map<string, readonly Sample[]>();

  /** Bytes per second by the keys of `copied`; null without an earlier sample, or if the copied size is null. */
  measure(copied: ReadonlyMap<string, number | null>, nowMs: number): ReadonlyMap<string, number | null> {
    const samples = new Map<string, readonly Sample[]>();
    const rates = new Map<string, number | null>();
    for (const [key, copiedBytes] of copied) {
      const earlier = this.#samples.get(key) ?? [];
      const first = earlier.find(({ atMs }) => nowMs - atMs <= WINDOW_MS) ?? earlier.at(-1);
      const spanMs = first === undefined ? 0 : nowMs - first.atMs;
      const isKnown = copiedBytes !== null && first !== undefined && spanMs >= SAMPLE_INTERVAL_MS;
      rates.set(key, isKnown ? Math.max(0, Math.round(((copiedBytes - first.copiedBytes) * 1_000) / spanMs)) : null);
      const last = earlier.at(-1);
      const isApart = last === undefined || nowMs - last.atMs >= SAMPLE_INTERVAL_MS;
      const recent = earlier.filter((sample) => sample === last || nowMs - sample.atMs <= WINDOW_MS);
      samples.set(key, copiedBytes !== null && isApart ? [...recent, { atMs: nowMs, copiedBytes }] : recent);
    }
    this.#samples = samples;
    return rates;
  }
}
