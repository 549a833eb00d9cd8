/** State that is dated by the wall clock must recover when an operator corrects a clock that was ahead (PB112). */

/** Whatever waits for a time that is less far ahead merely waits a little longer. */
const TOLERANCE_MS = 5_000;

/** Whether the wall clock has been set back since it showed `timeMs`, or that time is from a clock that is ahead. */
export function isInFuture(timeMs: number, wallMs: number): boolean {
  return timeMs - wallMs > TOLERANCE_MS;
}
