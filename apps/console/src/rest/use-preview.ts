import { useQuery } from "@tanstack/react-query";
import type { ActionId } from "./action-ids.ts";
import type { Unchanged } from "./read-tagged.ts";
import { statusOf } from "./use-polled.ts";

export interface PreviewSource<Preview> {
  /** Everything that `read` depends on. Null while there is nothing to preview, as in an incomplete form. */
  readonly key: readonly unknown[] | null;
  /** `previous` is the last preview with the same key. */
  readonly read: (signal: AbortSignal, previous: NoInfer<Preview> | undefined) => Promise<Preview>;
  /** For a preview that is expensive to compute. */
  readonly intervalMs?: number;
  /** For a preview of several resources: their ETags, in a fixed order. By default, the preview's own. */
  readonly etags?: (preview: NoInfer<Preview>) => Etags;
}

/** Undefined where a resource could not be read. */
type Etags = readonly (string | undefined)[];

const INTERVAL_MS = 1_000;

/** A failure is kept as data, because a query without data clears its error for the duration of each poll. */
interface Outcome<Preview> {
  readonly data?: Preview;
  readonly error?: unknown;
  /** The last known ones, which outlast a failure. */
  readonly etags: Etags;
  readonly changeCount: number;
}

/** Differs from every ETag: a group or a user has no id, so one that is created again can have its predecessor's. */
const DELETED = "deleted";

function ownEtag(preview: unknown): Etags {
  const { etag, unchanged } = (preview ?? {}) as { etag?: string; unchanged?: Unchanged };
  return [etag ?? unchanged?.ifMatch];
}

async function nextOutcome<Preview>(
  { read, etags: etagsOf = ownEtag }: PreviewSource<Preview>,
  signal: AbortSignal,
  last: Outcome<Preview> = { etags: [], changeCount: 0 },
): Promise<Outcome<Preview>> {
  try {
    const data = await read(signal, last.data);
    const etags = etagsOf(data).map((etag, at) => etag ?? last.etags[at]);
    const hasChanged = last.etags.some((etag, at) => etag !== undefined && etag !== etags[at]);
    return { data, etags, changeCount: last.changeCount + Number(hasChanged) };
  } catch (error) {
    const etags = statusOf(error) === 404 ? last.etags.map((etag) => etag && DELETED) : last.etags;
    return { error, etags, changeCount: last.changeCount };
  }
}

/**
 * An action's preview. It is polled even while the console is paused, but not while the action runs, which would show
 * its partial effect as the preview.
 */
export function usePreview<Preview>(id: ActionId, source: PreviewSource<Preview> | undefined, isRunning: boolean) {
  const hasKey = source !== undefined && source.key !== null;
  const { data: outcome, refetch } = useQuery({
    queryKey: ["preview", id, source?.key],
    queryFn: ({ client, queryKey, signal }) =>
      nextOutcome(source!, signal, client.getQueryData<Outcome<Preview>>(queryKey)),
    enabled: hasKey,
    refetchInterval: isRunning ? false : (source?.intervalMs ?? INTERVAL_MS),
    networkMode: "always",
    gcTime: 0,
    staleTime: 0,
  });
  const { data, error = null, changeCount = 0 } = outcome ?? {};
  const missingReason = !hasKey
    ? "Complete the form first."
    : outcome === undefined
      ? "The preview is loading."
      : error === null
        ? null
        : "The preview failed.";
  return { data, error, changeCount, blockedReason: source === undefined ? null : missingReason, refresh: refetch };
}
