import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { useEffect, useState, useSyncExternalStore } from "react";
import { OPENING, type TailRequest, TailSession, type TailState } from "../../../live/tail-session.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { useViewState } from "../../../url/use-search.ts";
import { useUnavailablePartitions } from "./omitted-partitions.tsx";
import { cursorOf } from "./start-choice.ts";
import type { MessageQuery } from "./use-message-query.ts";

const SHORT_PREVIEW_BYTES = 1_024;
const LONG_PREVIEW_BYTES = 16_384;

export interface Tail {
  /** Null while there is nothing to follow. */
  readonly session: TailSession | null;
  readonly state: TailState;
  /** The selected partitions that have no leader. */
  readonly omitted: readonly number[];
  /** No selected partition has a leader. */
  readonly isUnreadable: boolean;
  /** Announces that fields of the values will be shown as columns. */
  readonly requestFields: () => void;
}

/** Follows the records of a query. It keeps running during a search, so that returning from one loses nothing. */
export function useTail({ topic, partitionCount, start, range, hasStart, isLatestPerKey }: MessageQuery): Tail {
  const { partition } = range;
  const hasColumns = useViewState()[0]["cols"] !== undefined;
  const [hasLongPreviews, setLongPreviews] = useState(hasColumns || topic === CONSUMER_OFFSETS_TOPIC);
  const [wantsFields, setWantsFields] = useState(false);
  const session = useSession(
    {
      topic,
      range,
      from: cursorOf(start, partition, range.fromGroup),
      isMerged: start.kind === "time" || start.kind === "group" || (start.kind === "earliest" && partition === null),
      serdes: useSerdes(topic),
      previewBytes: hasLongPreviews ? LONG_PREVIEW_BYTES : SHORT_PREVIEW_BYTES,
    },
    hasStart && !isLatestPerKey,
  );
  const state = useSyncExternalStore(session?.subscribe ?? subscribeNothing, () => session?.state ?? OPENING);
  // Fields may lie beyond a short preview. Longer ones restart the tail, so they are requested only when needed.
  if (!hasLongPreviews && (wantsFields || hasColumns) && state.records.some(({ fullBytes }) => fullBytes !== null))
    setLongPreviews(true);
  const availability = useAvailability(session, { topic, partitionCount, partition });
  return { session, state, ...availability, requestFields: () => setWantsFields(true) };
}

/** Tells the session which partitions have no leader. */
function useAvailability(
  session: TailSession | null,
  { topic, partitionCount: count, partition }: { topic: string; partitionCount: number; partition: number | null },
) {
  const leaderless = useUnavailablePartitions(topic);
  useEffect(() => session?.setAvailability({ count, leaderless }), [session, count, leaderless]);
  const omitted = leaderless.filter((one) => (partition ?? one) === one);
  return { omitted, isUnreadable: omitted.length === (partition === null ? count : 1) };
}

/** One session per request; a new request closes the old session. */
function useSession(
  { topic, range, from, isMerged, serdes, previewBytes }: TailRequest,
  isEnabled: boolean,
): TailSession | null {
  const [session, setSession] = useState<TailSession | null>(null);
  useEffect(() => {
    if (!isEnabled) return undefined;
    const opened = new TailSession({ topic, range, from, isMerged, serdes, previewBytes });
    setSession(opened);
    return () => {
      opened.close();
      setSession(null);
    };
  }, [topic, range, from, isMerged, serdes, previewBytes, isEnabled]);
  return session;
}

function subscribeNothing(): () => void {
  return () => undefined;
}
