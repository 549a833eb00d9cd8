/**
 * Decides the time by which data expires. It ignores a forward jump of the wall clock for a while (DG20 to DG22), and
 * never runs ahead of the clocks of a majority of the nodes (HF13).
 */
import type { Clock } from "../ports.ts";

const MINUTE_MS = 60_000;
/** Well above the corrections of time synchronization, and well below the default retention times. */
export const CLOCK_ERROR_MIN_MS = 15 * MINUTE_MS;
/** The other nodes' clocks are known only up to the delay of their messages. */
export const SKEW_IGNORED_MS = 1_000;

export const CLOCK_PAUSE_SETTING = "vitrine.clock.jump.pause.ms";

export interface GuardedTime {
  /** The time to store with new data: see `stampMs`. */
  readonly wallMs: number;
  /** The part of `wallMs` that expiry must ignore; 0 while the clock is trusted. */
  readonly untrustedMs: number;
}

export class ClockGuard {
  /** Unlimited until the setting has been read from the metadata. */
  pauseMs = Infinity;
  /** The monotonic clock plus this is the latest time that a majority confirms. Infinity for a node without peers. */
  confirmedOriginMs = Infinity;
  /** The monotonic clock plus this is the median of the nodes' clocks. -Infinity for a node without peers. */
  stampOriginMs = -Infinity;
  /** Nothing expires while the host is unfit (HF14). */
  isSuspended = false;
  /** When the cluster was last restored from a backup. Its data counts as written no earlier than that (B121). */
  restoredMs = -Infinity;
  readonly #clock: Clock;
  readonly #warn: (message: string) => void;
  /** Wall clock minus monotonic clock, at the last reading. */
  #offsetMs: number;
  #jump: { readonly atMs: number; readonly trustedOffsetMs: number } | null = null;

  constructor(clock: Clock, warn: (message: string) => void) {
    this.#clock = clock;
    this.#warn = warn;
    this.#offsetMs = clock.wallMs() - clock.nowMs();
  }

  read(): GuardedTime {
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    const jumpMs = this.#ignoredJumpMs(nowMs, wallMs);
    // Without a confirmed time, all of the wall clock is untrusted: it is 1970, and nothing has expired yet.
    const confirmedMs = this.isSuspended ? 0 : Math.max(0, nowMs + this.confirmedOriginMs);
    const unconfirmedMs = Math.round(wallMs - confirmedMs);
    const expiryMs = wallMs - Math.max(jumpMs, unconfirmedMs > SKEW_IGNORED_MS ? unconfirmedMs : 0);
    const stampMs = this.#stampOf(nowMs, wallMs);
    return { wallMs: stampMs, untrustedMs: stampMs - expiryMs };
  }

  /** The time by which data expires; 0 if nothing may. */
  expiryMs(): number {
    const { wallMs, untrustedMs } = this.read();
    return wallMs - untrustedMs;
  }

  /**
   * The time to store with anything that will expire a period later, such as a record or a committed offset. It is the
   * wall clock, unless that is far behind the other nodes': what is dated ten days ago would expire at once (HF15).
   */
  stampMs(): number {
    const wallMs = this.#clock.wallMs();
    return this.stampOriginMs === -Infinity ? wallMs : this.#stampOf(this.#clock.nowMs(), wallMs);
  }

  /** The jump that expiry currently ignores; 0 if there is none. */
  jumpMs(): number {
    return this.#ignoredJumpMs(this.#clock.nowMs(), this.#clock.wallMs());
  }

  #stampOf(nowMs: number, wallMs: number): number {
    const medianMs = Math.floor(nowMs + this.stampOriginMs);
    return medianMs - wallMs > CLOCK_ERROR_MIN_MS ? medianMs : wallMs;
  }

  #ignoredJumpMs(nowMs: number, wallMs: number): number {
    const offsetMs = wallMs - nowMs;
    const stepMs = offsetMs - this.#offsetMs;
    if (stepMs >= CLOCK_ERROR_MIN_MS && this.pauseMs > 0) this.#begin(nowMs, stepMs);
    this.#offsetMs = offsetMs;
    if (this.#jump === null) return 0;
    const jumpMs = Math.round(offsetMs - this.#jump.trustedOffsetMs);
    const hasReturned = jumpMs < CLOCK_ERROR_MIN_MS;
    if (!hasReturned && nowMs - this.#jump.atMs < this.pauseMs) return jumpMs;
    this.#jump = null;
    const cause = hasReturned ? "the wall clock was corrected" : `${CLOCK_PAUSE_SETTING} has elapsed`;
    this.#warn(`time-based expiry follows the wall clock again: ${cause}`);
    return 0;
  }

  #begin(atMs: number, stepMs: number): void {
    this.#jump = { atMs, trustedOffsetMs: this.#jump?.trustedOffsetMs ?? this.#offsetMs };
    const period = Number.isFinite(this.pauseMs) ? `${Math.ceil(this.pauseMs / MINUTE_MS)} min` : "a limited time";
    this.#warn(
      `the wall clock jumped ${(stepMs / (60 * MINUTE_MS)).toFixed(1)} h ahead; retention and other time-based ` +
        `expiry ignore the jump for ${period} (${CLOCK_PAUSE_SETTING}). This is normal after a suspend. If the ` +
        "clock is wrong, correct it within that time, and before you restart this node",
    );
  }
}
