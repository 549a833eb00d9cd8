/** Decides which records of a tail are listed: it holds the list still for the user, but not against deletions. */
import { useEffect, useMemo, useState } from "react";
import { useFreshness } from "../../../live/selectors.ts";
import { useFrozen } from "../../../ui/use-frozen.ts";
import { useViewState } from "../../../url/use-search.ts";
import { NO_LOG_STARTS, useLogStarts } from "../use-log-starts.ts";
import { useStoredRecords } from "./deleted-records.tsx";
import type { Tail } from "./use-tail.ts";

export type TailList = ReturnType<typeof useTailList>;
export type TailPause = TailList["pause"];

export function useTailList(topic: string, tail: Tail) {
  const [{ record }] = useViewState();
  const pause = useTailPause(tail, record !== undefined);
  return { pause, ...useListedRecords(topic, tail, pause.isFrozen) };
}

/** The reasons for which the list stands still. The tail keeps running in the background. */
function useTailPause({ session, state }: Tail, hasOpenRecord: boolean) {
  const [isListPaused, setListPaused] = useState(false);
  const [isInteracting, setInteracting] = useState(false);
  const [jumps, setJumps] = useState(0);
  useEffect(() => setListPaused(false), [session]);
  const isPaused = useFreshness() === "paused" || isListPaused;
  // Only a live tail pauses automatically. The user requests history explicitly.
  const isWatched = state.status === "live" && (isInteracting || hasOpenRecord);
  return {
    isListPaused,
    toggleListPause: () => setListPaused(!isListPaused),
    /** The user has paused the list or the whole console. */
    isPaused,
    isFrozen: isPaused || isWatched,
    setInteracting,
    /** Counts the requests to go to the newest record. */
    jumps,
    jump: () => setJumps(jumps + 1),
  };
}

/** `fresh` counts the records that have arrived since the list was frozen. */
function useListedRecords(topic: string, { session, state }: Tail, isFrozen: boolean) {
  const shown = useFrozen(state, isFrozen);
  // A truncation removes records from the tail, but not from its frozen copy.
  const records = useMemo(
    () => shown.records.filter((record) => session?.wasTruncated(record) !== true),
    [shown, session, state.truncatedCount],
  );
  const logStarts = useLogStarts(topic);
  // The tail may reach a recreated topic before the views do. Until they change, they describe the old topic.
  const startsAtRecreation = useFrozen(logStarts, state.isRecreated);
  const isOutdated = state.isRecreated && startsAtRecreation === logStarts;
  const fresh = Math.max(0, state.records.length + state.dropped - records.length - shown.dropped);
  return { ...useStoredRecords(records, isOutdated ? NO_LOG_STARTS : logStarts), fresh };
}
