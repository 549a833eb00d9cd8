import { addAbortListener } from "node:events";
import { sleep } from "@vitrine/kafka-client";

/** Resolves after the delay, or as soon as the signal aborts. Even without a delay, it lets other work run. */
export function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  return sleep(Math.max(1, delayMs), signal);
}

/**
 * The first result, or null if the signal aborts first. Removes its listener, because the signal may outlive many
 * waits.
 */
export async function firstOf<Value>(waits: readonly Promise<Value>[], signal: AbortSignal): Promise<Value | null> {
  if (signal.aborted) return null;
  const aborted = Promise.withResolvers<null>();
  using _listener = addAbortListener(signal, () => aborted.resolve(null));
  return await Promise.race([...waits, aborted.promise]);
}
