/** `performance.now()` has a different origin in each thread, but the underlying clock is shared. */
const ORIGIN_MS = findOrigin();

/** Of several looks at both clocks the quickest counts: a thread that begins is often interrupted, by milliseconds, between one and the other. */
function findOrigin(): number {
  let origin = 0;
  let tookMs = Infinity;
  for (let look = 0; look < 20; look++) {
    const before = performance.now();
    const shared = Number(process.hrtime.bigint()) / 1e6;
    const after = performance.now();
    if (after - before >= tookMs) continue;
    tookMs = after - before;
    origin = shared - (before + after) / 2;
  }
  return origin;
}

/** Monotonic milliseconds that mean the same in all threads of the process. */
export function sharedNowMs(): number {
  return performance.now() + ORIGIN_MS;
}

/** The same moment on `performance.now()` of this thread. */
export function fromSharedMs(sharedMs: number): number {
  return sharedMs - ORIGIN_MS;
}

/** For a thread that has nothing else to do. */
export function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
