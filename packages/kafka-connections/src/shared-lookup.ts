import type { LookupFunction } from "node:net";

/** Beyond this, the oldest caller is dropped; its connection attempt ends at its own timeout. */
const WAITING_MAX = 4_096;

/**
 * Lets concurrent connections to one host share a DNS lookup. Lookups cannot be cancelled and run on very few threads.
 * That of a stopped container's name can take seconds, so reconnects would queue up ahead of all other names. Results
 * are not cached, because a replaced container has a new address. All callers must pass the same options.
 */
export function sharedLookup(lookup: LookupFunction): LookupFunction {
  const inFlight = new Map<string, Parameters<LookupFunction>[2][]>();
  return (host, options, callback) => {
    const waiting = inFlight.get(host) ?? [];
    if (waiting.push(callback) > WAITING_MAX) waiting.shift();
    if (inFlight.has(host)) return;
    lookup(host, options, (...result) => {
      inFlight.delete(host);
      for (const respond of waiting) respond(...result);
    });
    inFlight.set(host, waiting);
  };
}
