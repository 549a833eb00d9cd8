import { useSyncExternalStore } from "react";
import { connection } from "./connection.ts";
import { usePointInTime } from "./point-in-time.ts";
import { useFreshness } from "./selectors.ts";

export type DataState = "live" | "paused" | "stale" | "connecting" | "past";

const isSilentNow = () => (connection.ageMs() ?? Infinity) > connection.staleAfterMs;
const listeners = new Set<() => void>();
let timer: ReturnType<typeof setInterval> | undefined;
let wasSilentAtPoll = false;

/** A silent connection causes no update, so its age is polled. One timer makes all parts of a page change together. */
function poll(onChange: () => void): () => void {
  if (listeners.size === 0)
    timer = setInterval(() => {
      wasSilentAtPoll = isSilentNow();
      for (const listener of listeners) listener();
    }, 500);
  listeners.add(onChange);
  return () => {
    listeners.delete(onChange);
    if (listeners.size === 0) clearInterval(timer);
  };
}

/** Whether the pages show current data. */
export function useDataState(): DataState {
  const freshness = useFreshness();
  const isHistorical = usePointInTime() !== null;
  const isSilent = useSyncExternalStore(poll, () => wasSilentAtPoll && isSilentNow());
  if (freshness !== "live") return freshness;
  return isSilent ? "stale" : isHistorical ? "past" : "live";
}
