/** A timer that outlives its test file keeps its client or broker running, and in memory, during all later files. */
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers/promises";
import { getCallSites } from "node:util";

/** These keep one timer in a module variable for all callers, and would not set it again once it is cancelled. */
const SHARED_TIMER_OWNERS = /^node:|[/\\](?:node_modules[/\\]|(?:access-watch|blocking-http)\.ts$)/;

/** Returns a function that cancels the timers set in the meantime. Pending sleeps then never resolve. */
export function trackTimers(): () => void {
  const { setTimeout, setInterval } = globalThis;
  const sleep = timers.setTimeout;
  // Weak, because a finished timer still references its callback.
  const started: WeakRef<NodeJS.Timeout>[] = [];
  let isCancelled = false;

  const tracked = <Start extends (...args: never[]) => unknown>(start: Start) =>
    new Proxy(start, {
      apply(target, self, args) {
        const timer = Reflect.apply(target, self, args) as NodeJS.Timeout;
        const caller = getCallSites(2, { sourceMap: false })[1]?.scriptName ?? "";
        if (!SHARED_TIMER_OWNERS.test(caller)) started.push(new WeakRef(timer));
        return timer;
      },
    });
  Object.assign(globalThis, { setTimeout: tracked(setTimeout), setInterval: tracked(setInterval) });
  timers.setTimeout = async (delayMs, value, options) => {
    const result = await sleep(delayMs, value, options);
    return isCancelled ? new Promise<never>(() => {}) : result;
  };
  syncBuiltinESMExports();

  return () => {
    isCancelled = true;
    Object.assign(globalThis, { setTimeout, setInterval });
    timers.setTimeout = sleep;
    syncBuiltinESMExports();
    for (const timer of started.splice(0)) clearTimeout(timer.deref());
  };
}
