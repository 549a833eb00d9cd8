import type { TailState } from "../../../live/tail-session.ts";
import { useFrozen } from "../../../ui/use-frozen.ts";

export interface FrozenTail {
  readonly shown: TailState;
  /** The number of records received since the list was frozen. */
  readonly fresh: number;
}

/** Freezes the displayed records while `isFrozen` is set. The tail keeps running in the background. */
export function useFrozenTail(state: TailState, isFrozen: boolean): FrozenTail {
  const shown = useFrozen(state, isFrozen);
  const fresh = state.records.length + state.dropped - shown.records.length - shown.dropped;
  return { shown, fresh: Math.max(0, fresh) };
}
