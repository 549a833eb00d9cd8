import type { TailState } from "../../../live/tail-session.ts";
import { useHeld } from "../../../ui/use-held.ts";

export interface HeldTail {
  readonly shown: TailState;
  /** The number of records received since the list was frozen. */
  readonly fresh: number;
}

/** Freezes the displayed records while `isHeld` is set. The tail keeps running in the background. */
export function useHeldTail(state: TailState, isHeld: boolean): HeldTail {
  const shown = useHeld(state, isHeld);
  const fresh = state.records.length + state.dropped - shown.records.length - shown.dropped;
  return { shown, fresh: Math.max(0, fresh) };
}
