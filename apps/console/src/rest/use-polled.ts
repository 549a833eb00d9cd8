import { useQuery } from "@tanstack/react-query";
import { ProblemError } from "@vitrine/live-client";
import { serverNow } from "../live/clock.ts";
import { useFreshness } from "../live/selectors.ts";
import { useDelayedFlag } from "../ui/use-delayed-flag.ts";

const POLL_MS = 2_000;
const SLOW_POLL_MS = 30_000;
/** Longer than the server waits for a partition leader. */
const OVERDUE_MS = 6_000;

interface Outcome<Data> {
  /** The last successful response, and the server's time when it arrived. */
  readonly last: { readonly data: Data; readonly atMs: number } | null;
  /** Null if the latest request succeeded. */
  readonly error: unknown;
}

export interface Polled<Data> extends Outcome<Data> {
  /** The latest request failed or is overdue. */
  readonly isStale: boolean;
}

/** Polls unless live updates are paused. */
export function usePolled<Data>(
  key: readonly string[],
  read: (signal: AbortSignal) => Promise<Data>,
  /** Whether a response can be kept for a longer interval. */
  isSettled: (data: Data) => boolean = () => false,
): Polled<Data> {
  const isPaused = useFreshness() === "paused";
  const { data, fetchStatus } = useQuery({
    queryKey: key,
    // A failure is returned as data, because a query without data clears its error for the duration of each poll.
    queryFn: async ({ client, queryKey, signal }): Promise<Outcome<Data>> => {
      try {
        return { last: { data: await read(signal), atMs: serverNow() }, error: null };
      } catch (error) {
        const isGone = [403, 404, 501].includes(statusOf(error) ?? 0);
        return { last: isGone ? null : (client.getQueryData<Outcome<Data>>(queryKey)?.last ?? null), error };
      }
    },
    refetchInterval: ({ state: { data: outcome } }) => {
      if (isPaused) return false;
      if (statusOf(outcome?.error) === 501) return SLOW_POLL_MS;
      return outcome?.error === null && outcome.last !== null && isSettled(outcome.last.data) ? SLOW_POLL_MS : POLL_MS;
    },
    refetchOnWindowFocus: !isPaused,
    // A cluster on this machine is reachable while the browser is offline.
    networkMode: "always",
    // Counts from an earlier visit would look current.
    gcTime: 0,
    staleTime: 0,
  });
  const isOverdue = useDelayedFlag(!isPaused && fetchStatus !== "idle", OVERDUE_MS);
  const { last = null, error = null } = data ?? {};
  return { last, error, isStale: error !== null || isOverdue };
}

export function statusOf(error: unknown): number | null {
  return error instanceof ProblemError ? error.problem.status : null;
}
