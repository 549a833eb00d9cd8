/** Limits records per second with a token bucket that refills evenly and holds `burstSeconds` of tokens. */
export class Sampler {
  readonly #perSecond: number;
  readonly #capacity: number;
  #tokens: number;
  #atMs = -1;

  constructor(perSecond: number, burstSeconds = 1 / 4) {
    this.#perSecond = perSecond;
    this.#capacity = Math.max(1, perSecond * burstSeconds);
    this.#tokens = this.#capacity;
  }

  /** `creditSeconds` of future tokens may be taken too. */
  take(nowMs: number, creditSeconds = 0, count = 1): boolean {
    if (this.#atMs >= 0) {
      this.#tokens = Math.min(this.#capacity, this.#tokens + ((nowMs - this.#atMs) * this.#perSecond) / 1000);
    }
    this.#atMs = nowMs;
    if (this.#tokens < count - creditSeconds * this.#perSecond) return false;
    this.#tokens -= count;
    return true;
  }

  /** From the last `take` until there is a token without credit. */
  get waitSeconds(): number {
    return (1 - this.#tokens) / this.#perSecond;
  }
}
