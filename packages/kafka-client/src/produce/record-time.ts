/**
 * The default timestamp of new records. It is the wall clock, unless the cluster has found that this host's clock is
 * behind: a record that is stamped ten days ago would be acknowledged, and deleted by the next retention check.
 *
 * A clock that is ahead is not corrected. Brokers reject timestamps that are far in the future, and accepting the
 * others loses nothing, whereas a correction that outlasts the error by a moment would itself produce old timestamps.
 *
 * The state belongs to the process, as the wall clock does.
 */

/** The majority's time minus the monotonic clock, which setting the wall clock does not affect. */
let majorityOriginMs = -Infinity;

export function recordTimeMs(): number {
  const wallMs = Date.now();
  return majorityOriginMs === -Infinity ? wallMs : Math.max(wallMs, Math.floor(majorityOriginMs + performance.now()));
}

/** States how far the wall clock is behind the majority's at this moment; 0 if it is not. */
export function correctRecordTime(behindMs: number): void {
  majorityOriginMs = behindMs > 0 ? Date.now() + behindMs - performance.now() : -Infinity;
}
