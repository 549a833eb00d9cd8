/**
 * The time in which this process has run. Timeouts, retries and alarms use it, because they judge another process by
 * how long it has had to respond. If a laptop sleeps for an hour with a request in flight, the server has had no time
 * at all, and the response may already be waiting in the socket.
 *
 * No platform has such a clock: `performance.now()` continues during SIGSTOP, and on some systems during a suspend. So
 * a pause is recognized as a long gap between two readings, and a caller that waits must read the clock every
 * second. `runningDeadline` and `setRunningTimeout` do that for their callers.
 */

const TICK_MS = 1_000;
/** The most that the time between two readings counts, and therefore what a pause of any length costs. */
const GAP_MAX_MS = 2_000;
/** Thousands of deadlines per second share a timer. */
const REARM_MS = 100;

let lastReadingMs = 0;
let pausedMs = 0;

/** Like `performance.now()`, without the pauses. It falls behind unless it is read every second. */
export function runningMs(): number {
  const nowMs = performance.now();
  const gapMs = nowMs - lastReadingMs;
  // Fake timers also set the clock back. An integer keeps the durations of their tests exact.
  pausedMs += Math.floor(gapMs < 0 ? gapMs : Math.max(0, gapMs - GAP_MAX_MS));
  lastReadingMs = nowMs;
  return nowMs - pausedMs;
}

/** Like `setTimeout`, in running time. Returns a function that cancels it. */
export function setRunningTimeout(callback: () => void, delayMs: number): () => void {
  const endMs = runningMs() + delayMs;
  const wait = (leftMs: number) => setTimeout(check, Math.min(Math.ceil(leftMs), TICK_MS));
  const check = (): void => {
    const leftMs = endMs - runningMs();
    if (leftMs > 0) timer = wait(leftMs);
    else callback();
  };
  let timer = wait(delayMs);
  return () => clearTimeout(timer);
}

/** The one timer that reads the clock for all deadlines. It does not keep the process alive. */
let ticker: { readonly setMs: number; readonly setWith: unknown; readonly cancel: () => void } | undefined;
let ticksLeft = 0;

/** The `runningMs()` after `durationMs`. The clock is kept going until then, so the caller need not poll it. */
export function runningDeadline(durationMs: number): number {
  const nowMs = runningMs();
  if (durationMs === Infinity || durationMs <= GAP_MAX_MS) return nowMs + durationMs;
  // The fake timers of an application's tests replace `setTimeout`, and discard their timers without notice.
  if (ticker?.setWith !== setTimeout) [ticker, ticksLeft] = [undefined, 0];
  ticksLeft = Math.max(ticksLeft, durationMs / TICK_MS + 1);
  if (ticker === undefined || Math.abs(nowMs - ticker.setMs) > REARM_MS) tickLater();
  return nowMs + durationMs;
}

function tickLater(): void {
  ticker?.cancel();
  const timer = setTimeout(() => (--ticksLeft > 0 ? tickLater() : (ticker = undefined)), TICK_MS);
  (timer as { unref?(): void }).unref?.();
  ticker = { setMs: runningMs(), setWith: setTimeout, cancel: () => clearTimeout(timer) };
}

/**
 * How long a client retries. The period starts at the first failure, because the attempt before it may have been a long
 * poll, and it is measured in running time.
 */
export class RetryPeriod {
  readonly #durationMs: number;
  #endMs: number | undefined;

  constructor(durationMs: number) {
    this.#durationMs = durationMs;
  }

  get hasStarted(): boolean {
    return this.#endMs !== undefined;
  }

  /** Call it after each transient failure. Returns whether there is time for another attempt. */
  allowsRetry(): boolean {
    return runningMs() < (this.#endMs ??= runningDeadline(this.#durationMs));
  }

  /** After progress, the next failure starts a new period. */
  reset(): void {
    this.#endMs = undefined;
  }
}
