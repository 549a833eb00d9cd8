/** Estimates the replica copy rate from earlier progress requests, averaged over the last ten seconds. */
const WINDOW_MS = 10_000;
/** Two looks that are closer together say nothing. */
const APART_MS = 200;

interface Look {
  readonly atMs: number;
  readonly copiedBytes: number;
}

export class CopyRates {
  /** By partition; bounded by what is under way. */
  #looks = new Map<string, readonly Look[]>();

  /** Bytes per second by the same keys; null where there is no earlier look. null among `copied`: not known now. */
  measure(copied: ReadonlyMap<string, number | null>, nowMs: number): ReadonlyMap<string, number | null> {
    const looks = new Map<string, readonly Look[]>();
    const rates = new Map<string, number | null>();
    for (const [key, copiedBytes] of copied) {
      const earlier = this.#looks.get(key) ?? [];
      const first = earlier.find(({ atMs }) => nowMs - atMs <= WINDOW_MS) ?? earlier.at(-1);
      const spanMs = first === undefined ? 0 : nowMs - first.atMs;
      const isKnown = copiedBytes !== null && first !== undefined && spanMs >= APART_MS;
      rates.set(key, isKnown ? Math.max(0, Math.round(((copiedBytes - first.copiedBytes) * 1_000) / spanMs)) : null);
      const last = earlier.at(-1);
      const isApart = last === undefined || nowMs - last.atMs >= APART_MS;
      const recent = earlier.filter((look) => look === last || nowMs - look.atMs <= WINDOW_MS);
      looks.set(key, copiedBytes !== null && isApart ? [...recent, { atMs: nowMs, copiedBytes }] : recent);
    }
    this.#looks = looks;
    return rates;
  }
}
