const MIN_MS = 250;
const MAX_MS = 5_000;

/**
 * Reconnect backoff: starts at 250 ms and doubles up to 5 s, with 50% jitter so that many pages do not reconnect at
 * once.
 */
export class Backoff {
  readonly #random: () => number;
  #attempt = 0;

  /** `random` returns numbers in [0, 1). */
  constructor(random: () => number) {
    this.#random = random;
  }

  get attempt(): number {
    return this.#attempt;
  }

  nextMs(): number {
    const full = Math.min(MAX_MS, MIN_MS * 2 ** this.#attempt);
    this.#attempt++;
    return Math.round(full * (0.5 + this.#random() / 2));
  }

  reset(): void {
    this.#attempt = 0;
  }
}
