/**
 * The next multiple of `intervalMs` on the wall clock, as a time of the monotonic clock that started at `originMs`.
 * Waking an idle process costs more than its periodic tasks, so the processes of a host run them at the same instants.
 * The result is at most one interval away, and exactly one for a clock without an origin.
 */
export function alignedDeadlineMs(nowMs: number, intervalMs: number, originMs: number | undefined): number {
  if (originMs === undefined || intervalMs === 0) return nowMs + intervalMs;
  return (Math.floor((originMs + nowMs) / intervalMs) + 1) * intervalMs - originMs;
}

/** The timer delay for a periodic task. It is at least half an interval, in case the previous timer has fired early. */
export function alignedDelayMs(nowMs: number, intervalMs: number, originMs: number): number {
  return Math.ceil(alignedDeadlineMs(nowMs + intervalMs / 2, intervalMs, originMs) - nowMs) + TIMER_EARLY_MS;
}

/** Node rounds a timer's start time down, so it can fire this much before its delay has passed. */
export const TIMER_EARLY_MS = 1;
