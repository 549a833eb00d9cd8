import { THROTTLE_MAX_MS } from "./sampled-rate.ts";

/**
 * A token bucket that refills at a constant rate up to a burst size (KIP-599). It starts full and may go negative, so
 * that one large mutation is admitted and paid for afterwards (Q6). Pure: time is passed in.
 */
export class TokenBucket {
  #tokens: number;
  #updatedMs: number;
  #rate: number;
  readonly #burstSeconds: number;

  /** `rate` is in tokens per second. The capacity is `rate * burstSeconds`. */
  constructor(rate: number, burstSeconds: number, nowMs: number) {
    this.#rate = rate;
    this.#burstSeconds = burstSeconds;
    this.#tokens = rate * burstSeconds;
    this.#updatedMs = nowMs;
  }

  setRate(rate: number, nowMs: number): void {
    if (rate === this.#rate) return;
    this.#refill(nowMs);
    this.#rate = rate;
    this.#tokens = Math.min(this.#tokens, rate * this.#burstSeconds);
  }

  hasTokens(nowMs: number): boolean {
    this.#refill(nowMs);
    return this.#tokens >= 0;
  }

  spend(tokens: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#tokens -= tokens;
  }

  /** The time until the balance is no longer negative. */
  waitMs(nowMs: number): number {
    this.#refill(nowMs);
    return this.#tokens >= 0 ? 0 : Math.min(THROTTLE_MAX_MS, Math.round((-this.#tokens / this.#rate) * 1_000));
  }

  #refill(nowMs: number): void {
    const gained = (this.#rate * Math.max(0, nowMs - this.#updatedMs)) / 1_000;
    this.#tokens = Math.min(this.#rate * this.#burstSeconds, this.#tokens + gained);
    this.#updatedMs = nowMs;
  }
}
