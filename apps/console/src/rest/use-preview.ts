import { useQuery } from "@tanstack/react-query";
import type { ActionId } from "./action-ids.ts";

export interface PreviewSource<Preview> {
  /** Everything that `read` depends on. Null while there is nothing to preview, as in an incomplete form. */
  readonly key: readonly unknown[] | null;
  /** `previous` is the last preview with the same key. */
  readonly read: (signal: AbortSignal, previous: NoInfer<Preview> | undefined) => Promise<Preview>;
  /** For a preview that is expensive to compute. */
  readonly intervalMs?: number;
}

const INTERVAL_MS = 1_000;

/** A failure is kept as data, because a query without data clears its error for the duration of each poll. */
interface Outcome<Preview> {
  readonly data?: Preview;
  readonly error?: unknown;
}

/**
 * An action's preview. It is polled even while the console is paused, but not while the action runs, which would show
 * its partial effect as the preview.
 */
export function usePreview<Preview>(id: ActionId, source: PreviewSource<Preview> | undefined, isRunning: boolean) {
  const hasKey = source !== undefined && source.key !== null;
  const { data: outcome, refetch } = useQuery({
    queryKey: ["preview", id, source?.key],
    queryFn: ({ client, queryKey, signal }): Promise<Outcome<Preview>> =>
      source!.read(signal, client.getQueryData<Outcome<Preview>>(queryKey)?.data).then(
        (data) => ({ data }),
        (error: unknown) => ({ error }),
      ),
    enabled: hasKey,
    refetchInterval: isRunning ? false : (source?.intervalMs ?? INTERVAL_MS),
    networkMode: "always",
    gcTime: 0,
    staleTime: 0,
  });
  const { data, error = null } = outcome ?? {};
  const missingReason = !hasKey
    ? "Complete the form first."
    : outcome === undefined
      ? "The preview is loading."
      : error === null
        ? null
        : "The preview failed.";
  return { data, error, blockedReason: source === undefined ? null : missingReason, refresh: refetch };
}
