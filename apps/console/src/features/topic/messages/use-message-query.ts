import { useMemo } from "react";
import type { SearchRange } from "../../../rest/search-records.ts";
import { parseInteger } from "../../../url/search.ts";
import { useViewState } from "../../../url/use-search.ts";
import { useIsolation } from "../record/use-isolation.ts";
import { isNearEnd, parseStart, rangeOf, type Start } from "./start-choice.ts";
import { type GroupStartState, useGroupStart } from "./use-group-start.ts";

/** Which records the Messages tab reads, according to the URL. */
export interface MessageQuery {
  readonly topic: string;
  readonly partitionCount: number;
  readonly start: Start;
  /** Has a stable identity, because a new range restarts the list. */
  readonly range: SearchRange;
  readonly groupStart: GroupStartState;
  /** False until the offsets of the group to start from are known. */
  readonly hasStart: boolean;
  /** The filter of a search on the server. */
  readonly find: string | undefined;
  readonly isLatestPerKey: boolean;
  /** The list shows the results of a search instead of following the log. */
  readonly isSearch: boolean;
}

export function useMessageQuery(topic: string, partitionCount: number): MessageQuery {
  const [{ from, until, find, latest, late, p }] = useViewState();
  const isLatestPerKey = latest === "1";
  const start = useMemo((): Start => {
    const chosen = parseStart(from);
    return isLatestPerKey && isNearEnd(chosen.kind) ? { kind: "earliest" } : chosen;
  }, [from, isLatestPerKey]);
  const partition = parseInteger(p, { min: 0, max: 999_999 }) ?? (start.kind === "offset" ? 0 : null);
  const groupStart = useGroupStart(topic, partitionCount, start.kind === "group" ? start.group : null);
  const fromGroup = groupStart.start;
  const skipsLate = until !== undefined && late === "skip";
  const isolation = useIsolation();
  const range = useMemo(
    () => ({ ...rangeOf(start, until, partition), skipsLate, isolation, ...(fromGroup && { fromGroup }) }),
    [start, until, partition, skipsLate, isolation, fromGroup],
  );
  const hasStart = start.kind !== "group" || fromGroup !== null;
  const isSearch = find !== undefined || isLatestPerKey;
  return { topic, partitionCount, start, range, groupStart, hasStart, find, isLatestPerKey, isSearch };
}
