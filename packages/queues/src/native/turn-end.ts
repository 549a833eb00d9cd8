import type { Defer } from "./batcher.ts";

/** Flushes the batches of one turn together: receives first, so that they can carry the accepts (QU20). */
export function turnEnd(defer: Defer): { readonly receives: Defer; readonly settlements: Defer } {
  const receives: (() => void)[] = [];
  const settlements: (() => void)[] = [];
  const flushAll = () => [...receives.splice(0), ...settlements.splice(0)].forEach((flush) => flush());
  const addTo = (flushes: (() => void)[]) => (flush: () => void) => {
    if (receives.length + settlements.length === 0) defer(flushAll);
    flushes.push(flush);
  };
  return { receives: addTo(receives), settlements: addTo(settlements) };
}
