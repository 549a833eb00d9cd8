/**
 * Waits for a metadata change, and requests the refresh that reveals it. APIs use it to read their own writes.
 */
import { setRunningTimeout } from "@vitrine/core/running-time";
import type { Engine } from "@vitrine/kafka-client/engine";

/** How often a wait repeats its refresh request. The engine coalesces the requests and backs off. */
const REFRESH_INTERVAL_MS = 50;

/**
 * Resolves true once `holds()` does, false at the deadline (milliseconds of performance.now()), which a pause of the
 * process postpones. `topics` are those that the condition depends on; without them, all tracked topics are refreshed.
 */
export function untilMetadata(
  engine: Engine,
  holds: () => boolean,
  deadline: number,
  topics: readonly string[] | null = null,
): Promise<boolean> {
  if (holds()) return Promise.resolve(true);
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const finish = (held: boolean) => {
    cancelTimer();
    clearInterval(refresher);
    stop();
    resolve(held);
  };
  const cancelTimer = setRunningTimeout(() => finish(holds()), Math.max(0, deadline - performance.now()));
  const stop = engine.onMetadata(() => {
    if (holds()) finish(true);
  });
  engine.refreshMetadata(topics, "first");
  const refresher =
    engine.cache === null ? undefined : setInterval(() => engine.refreshMetadata(topics, "retry"), REFRESH_INTERVAL_MS);
  return promise;
}
