import { useQuery } from "@tanstack/react-query";
import type { HistoryReply } from "@vitrine/api";
import { liveHttp } from "./http.ts";

const steps = 1_000;
const intervalMs = 5_000;

/** The cluster's metadata changes, oldest first, refreshed while mounted. */
export function useHistory(): HistoryReply | null {
  const { data } = useQuery({
    queryKey: ["history"],
    queryFn: async ({ signal }) =>
      JSON.parse(await liveHttp.text("GET", "/cluster/history", { query: { limit: steps }, signal })) as HistoryReply,
    refetchInterval: intervalMs,
  });
  return data ?? null;
}
