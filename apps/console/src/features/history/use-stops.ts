import { useMemo } from "react";
import { useServerSecond } from "../../live/selectors.ts";
import { useHistory } from "../../rest/use-history.ts";
import { type Stop, stopsOf } from "./stops.ts";

/** The positions of the time slider, oldest first. */
export function useStops(): readonly Stop[] {
  const history = useHistory();
  const nowMs = useServerSecond();
  return useMemo(() => stopsOf(history, nowMs), [history, nowMs]);
}
