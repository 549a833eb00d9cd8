/** Learns how long a group's pauses, or its absences, usually last (PB11, PB13). */

/** Over a minute, so that a consumer that commits once per minute stays below it. */
export const STALLED_MS = 65_000;
/** A pause may be this many times as long as an earlier one, and still be like it. */
export const PAUSE_FACTOR = 1.5;
/** Kafka's default max.poll.interval.ms. Only a pause that has occurred twice earns a longer allowance. */
export const PLAUSIBLE_MS = 300_000;
const LONG_PAUSES_RETAINED = 5;
const PAUSES_RETAINED_MS = 86_400_000;

export class UsualPauses {
  lastMs = 0;
  usualMs = 0;
  #long: readonly { readonly endMs: number; readonly ms: number }[] = [];

  add(ms: number, nowMs: number): void {
    const recent = this.#long.filter(({ endMs }) => nowMs - ms - endMs < PAUSES_RETAINED_MS);
    // Pauses that overlap are one incident.
    if (PAUSE_FACTOR * ms > STALLED_MS && recent.every(({ endMs }) => endMs <= nowMs - ms))
      recent.push({ endMs: nowMs, ms });
    this.#long = recent.slice(-LONG_PAUSES_RETAINED);
    const repeatedMs = this.#long.map((pause) => pause.ms).toSorted((a, b) => b - a)[1] ?? 0;
    [this.lastMs, this.usualMs] = [ms, Math.max(repeatedMs, PAUSE_FACTOR * ms <= PLAUSIBLE_MS ? ms : 0)];
  }
}
