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
  readonly wallMs: number;
  /** The part of `wallMs` that expiry must ignore; 0 while the clock is trusted. */
  readonly untrustedMs: number;
}

export class ClockGuard {
  /** Unlimited until the setting has been read from the metadata. */
  pauseMs = Infinity;
  /** The monotonic clock plus this is the latest time that a majority confirms. Infinity for a node without peers. */
  confirmedOriginMs = Infinity;
  /** Nothing expires while the host is unfit (HF14). */
  isSuspended = false;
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
    return { wallMs, untrustedMs: Math.max(jumpMs, unconfirmedMs > SKEW_IGNORED_MS ? unconfirmedMs : 0) };
  }

  /** The time by which data expires; 0 if nothing may. */
  expiryMs(): number {
    const { wallMs, untrustedMs } = this.read();
    return wallMs - untrustedMs;
  }

  /**
   * The time to store where something will expire a period later, such as a tombstone. It is the later of this node's
   * clock and the majority's, because a clock that is behind would shorten that period.
   */
  stampMs(): number {
    const wallMs = this.#clock.wallMs();
    const confirmedMs = Math.floor(this.#clock.nowMs() + this.confirmedOriginMs);
    return Number.isFinite(confirmedMs) && confirmedMs - wallMs > CLOCK_ERROR_MIN_MS ? confirmedMs : wallMs;
  }

  /** The jump that expiry currently ignores; 0 if there is none. */
  jumpMs(): number {
    return this.#ignoredJumpMs(this.#clock.nowMs(), this.#clock.wallMs());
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
