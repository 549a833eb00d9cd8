import type { Fault, FaultList } from "@vitrine/api";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useEffect } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial, useMayControl } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useFreshness } from "../../live/selectors.ts";
import { liveHttp } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { statusOf } from "../../rest/use-polled.ts";
import type { ButtonProps } from "../../ui/button.tsx";
import { useFaultRuleCount } from "./fault-chip.tsx";

export const FAULTS_KEY = ["faults"] as const;
const POLL_MS = 1_000;
const GUEST = "Sign in to change fault rules: run npx vitrine open.";

export interface Faults {
  /** This gateway's rules, oldest first. */
  readonly rules: readonly Fault[];
  /** The number of active rules that the brokers report. */
  readonly activeCount: number;
  /** Why `rules` is empty or outdated. */
  readonly listError: string | null;
  /** The props of every button that changes rules. */
  readonly guard: Pick<ButtonProps, "mutates" | "requires" | "disabledReason">;
}

/** Polls only while a rule is active. Null on an attached cluster and in a historical view. */
export function useFaults(): Faults | null {
  const isAttached = useIsAttached();
  const isAvailable = usePointInTime() === null && !isAttached;
  const denial = useDenial(ADMINISTRATOR);
  const mayControl = useMayControl();
  const isPaused = useFreshness() === "paused";
  const activeCount = useFaultRuleCount();
  const queries = useQueryClient();
  const { data, error } = useQuery({
    queryKey: FAULTS_KEY,
    queryFn: async ({ signal }) => (await liveHttp.json<FaultList>("GET", "/faults", { signal })).faults,
    enabled: isAvailable && denial === null,
    refetchInterval: ({ state }) => {
      const hasActive = activeCount > 0 || state.data?.some((fault) => fault.state === "active") === true;
      return hasActive && !isPaused && statusOf(state.error) !== 501 && POLL_MS;
    },
    // A rule can be added and exhausted between two reports of the brokers.
    refetchOnWindowFocus: !isPaused,
    networkMode: "always",
    gcTime: 0,
    staleTime: 0,
  });
  useEffect(() => void queries.invalidateQueries({ queryKey: FAULTS_KEY }), [queries, activeCount]);
  if (!isAvailable) return null;
  const failure = error === null ? null : explain(error).text;
  const unsupported = statusOf(error) === 501 ? `Fault rules are unavailable: ${failure}` : null;
  return {
    rules: denial === null ? (data ?? []) : [],
    activeCount,
    listError: denial ?? failure,
    guard: { mutates: true, requires: ADMINISTRATOR, disabledReason: unsupported ?? (mayControl ? null : GUEST) },
  };
}
