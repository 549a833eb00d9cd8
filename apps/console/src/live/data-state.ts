import { useSyncExternalStore } from "react";
import { connection } from "./connection.ts";
import { usePointInTime } from "./point-in-time.ts";
import { useFreshness } from "./selectors.ts";

export type DataState = "live" | "paused" | "stale" | "connecting" | "past";

/** A silent connection causes no update, so its age is polled. */
function poll(onChange: () => void): () => void {
  const timer = setInterval(onChange, 500);
  return () => clearInterval(timer);
}

/** Whether the pages show current data. */
export function useDataState(): DataState {
  const freshness = useFreshness();
  const isHistorical = usePointInTime() !== null;
  const isSilent = useSyncExternalStore(poll, () => (connection.ageMs() ?? Infinity) > connection.staleAfterMs);
  if (freshness !== "live") return freshness;
  return isSilent ? "stale" : isHistorical ? "past" : "live";
}
