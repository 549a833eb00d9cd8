/**
 * Server time minus browser time, from the latest frame. Ages of server timestamps must not depend on the browser's
 * clock.
 */
let skewMs = 0;

/** Called with the server's time whenever a frame carries it. */
export function recordServerTime(ts: number, now: number): void {
  skewMs = ts - now;
}

/** An estimate of the server's wall clock. */
export function serverNow(): number {
  return Date.now() + skewMs;
}
