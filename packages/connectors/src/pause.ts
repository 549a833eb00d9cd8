import { setTimeout as after } from "node:timers/promises";

/** Resolves after the delay, or as soon as the signal aborts. */
export async function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  try {
    await after(delayMs, undefined, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/**
 * The first result, or null if the signal aborts first. Removes its listener, because the signal may outlive many
 * waits.
 */
export async function firstOf<Value>(waits: readonly Promise<Value>[], signal: AbortSignal): Promise<Value | null> {
  if (signal.aborted) return null;
  const aborted = Promise.withResolvers<null>();
  const end = () => aborted.resolve(null);
  signal.addEventListener("abort", end, { once: true });
  try {
    return await Promise.race([...waits, aborted.promise]);
  } finally {
    signal.removeEventListener("abort", end);
  }
}
