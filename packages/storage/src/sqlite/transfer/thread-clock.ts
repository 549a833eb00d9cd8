/** `performance.now()` has a different origin in each thread, but the underlying clock is shared. */
const ORIGIN_MS = findOrigin();

/** Reads both clocks several times and uses the fastest sample, because a starting thread is often preempted. */
function findOrigin(): number {
  let origin = 0;
  let tookMs = Infinity;
  for (let sample = 0; sample < 20; sample++) {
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

/** Converts a shared time to this thread's `performance.now()` scale. */
export function fromSharedMs(sharedMs: number): number {
  return sharedMs - ORIGIN_MS;
}

/** Blocks the calling thread. */
export function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
