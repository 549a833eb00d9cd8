/** Keeps a forward jump of the wall clock from expiring data (DG20 to DG22). */
import type { Clock } from "../ports.ts";

const MINUTE_MS = 60_000;
/** Well above the corrections of time synchronization, and well below the default retention times. */
const JUMP_MIN_MS = 15 * MINUTE_MS;

export const CLOCK_PAUSE_SETTING = "vitrine.clock.jump.pause.ms";

export interface GuardedTime {
  readonly wallMs: number;
  /** The part of `wallMs` that expiry must ignore; 0 unless the clock has jumped. */
  readonly clockJumpMs: number;
}

export class ClockGuard {
  /** Unlimited until the setting has been read from the metadata. */
  pauseMs = Infinity;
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
    const offsetMs = wallMs - nowMs;
    if (offsetMs - this.#offsetMs >= JUMP_MIN_MS && this.pauseMs > 0) this.#begin(nowMs, offsetMs - this.#offsetMs);
    this.#offsetMs = offsetMs;
    if (this.#jump === null) return { wallMs, clockJumpMs: 0 };
    const clockJumpMs = Math.round(offsetMs - this.#jump.trustedOffsetMs);
    const hasReturned = clockJumpMs < JUMP_MIN_MS;
    if (!hasReturned && nowMs - this.#jump.atMs < this.pauseMs) return { wallMs, clockJumpMs };
    this.#jump = null;
    const cause = hasReturned ? "the wall clock was corrected" : `${CLOCK_PAUSE_SETTING} has elapsed`;
    this.#warn(`time-based expiry follows the wall clock again: ${cause}`);
    return { wallMs, clockJumpMs: 0 };
  }

  /** The time by which data expires. */
  expiryMs(): number {
    const { wallMs, clockJumpMs } = this.read();
    return wallMs - clockJumpMs;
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
