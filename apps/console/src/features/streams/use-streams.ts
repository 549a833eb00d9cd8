import { useQuery } from "@tanstack/react-query";
import { useFreshness } from "../../live/selectors.ts";
import { liveHttp } from "../../rest/http.ts";

/** The default interval of an instance's reports. */
const POLL_MS = 2_000;

/** Polls a route under `/streams`, unless live updates are paused. */
export function useStreams<Reply>(path: string) {
  const isPaused = useFreshness() === "paused";
  return useQuery({
    queryKey: ["streams", path],
    queryFn: ({ signal }) => liveHttp.json<Reply>("GET", path, { signal }),
    refetchInterval: isPaused ? false : POLL_MS,
    // Rates from an earlier visit would look current.
    gcTime: 0,
    staleTime: 0,
    retry: false,
  });
}
