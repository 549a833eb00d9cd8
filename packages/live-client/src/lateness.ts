/** Decides whether messages arrive or are processed late (FR1 to FR4). It does no I/O, and reads no clock. */
import { CLOCK_INTERVAL_MS } from "@vitrine/api";

/** Messages are late above the first age, and on time again only below the second. */
const LATE_MS = 3_000;
const ON_TIME_MS = 1_500;
/** After a stall, the page works through old messages in an instant. Only lateness that lasts this long counts. */
const LASTING_MS = 1_000;
/** How much faster the page's clock may run than the server's. Quartz clocks differ by less than a fifth of this. */
const DRIFT_MAX = 0.0005;

/** Turns the ages of consecutive messages into one steady result. */
export class Lateness {
  isLate = false;
  /** When the unbroken series of late messages began. */
  #sinceMs: number | undefined;

  /** Messages are late, or will be unless a young one arrives soon. */
  get isSuspect(): boolean {
    return this.isLate || this.#sinceMs !== undefined;
  }

  sample(ageMs: number, nowMs: number): void {
    this.#sinceMs = ageMs > LATE_MS ? (this.#sinceMs ?? nowMs) : undefined;
    this.isLate = this.isLate ? ageMs >= ON_TIME_MS : nowMs - (this.#sinceMs ?? nowMs) >= LASTING_MS;
  }
}

/**
 * How long the messages of one connection are in transit. The two clocks have different origins, so the quickest
 * heartbeat so far counts as no delay. If the clock 500 arrived at 9,000, and 1,500 arrives at 14,000, the second
 * heartbeat took 4 s longer.
 *
 * Or the page's clock has jumped by 4 s, which would make every later message late. Only a round trip tells the two
 * apart: a heartbeat that answers a request cannot have been in transit for longer than since that request (FR9).
 */
export class TransitDelay extends Lateness {
  /** The server's clock in the last heartbeat. */
  #clockMs: number | undefined;
  /** The page's clock minus the server's, for the quickest heartbeat. */
  #offsetMs = Infinity;

  /** `requestedMs` is the page's clock when it requested this heartbeat, if it did. */
  onClock(clockMs: number, nowMs: number, requestedMs = -Infinity): void {
    const driftMs = (clockMs - (this.#clockMs ?? clockMs)) * DRIFT_MAX;
    this.#clockMs = clockMs;
    this.#offsetMs = Math.min(Math.max(this.#offsetMs + driftMs, requestedMs - clockMs), nowMs - clockMs);
    this.sample(nowMs - clockMs - this.#offsetMs, nowMs);
  }

  /** Any other message, or a part of one. It is taken to be as young as it can be. */
  onMessage(nowMs: number): void {
    if (this.#clockMs !== undefined) this.sample(nowMs - this.#clockMs - CLOCK_INTERVAL_MS - this.#offsetMs, nowMs);
  }
}
