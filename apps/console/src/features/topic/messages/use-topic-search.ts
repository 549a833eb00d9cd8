import type { Problem } from "@vitrine/api";
import { useCallback, useEffect, useRef, useState } from "react";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { explain } from "../../../rest/problem-error.ts";
import { type Search, type SearchProgress, searchRecords } from "../../../rest/search-records.ts";

export interface TopicSearchState {
  readonly records: readonly TailRecord[];
  readonly state: SearchProgress["state"] | "stopped";
  /** Offsets scanned so far, out of `total`. */
  readonly looked: number;
  readonly total: number;
  /** Offsets skipped because of corrupt batches. */
  readonly skipped: number;
  /** Records whose decoding ran out of time. */
  readonly undecoded: number;
  /** Offsets that were deleted before they were scanned. */
  readonly deleted: number;
  /** The search used the key index. */
  readonly isIndexed: boolean;
  /** Offsets per second. */
  readonly rate: number;
  /** Where the searched range ends; null: not known yet. */
  readonly end: string | null;
  readonly error: { readonly title: string; readonly text: string } | null;
}

const empty: TopicSearchState = {
  records: [],
  state: "looking",
  looked: 0,
  total: 0,
  skipped: 0,
  undecoded: 0,
  deleted: 0,
  isIndexed: false,
  rate: 0,
  end: null,
  error: null,
};

const previewBytes = 16_384;
/** The latest records per key have no cursor, so more of them take a second search with a higher limit. */
export const latestLimits = { first: 500, max: 5_000 } as const;

/**
 * Runs a search that can be stopped and resumed, and restarts it when `query` changes. `query` must be memoized.
 */
export function useTopicSearch(query: Search) {
  const [search, setSearch] = useState<TopicSearchState>(empty);
  const running = useRef<AbortController | null>(null);
  /** Where the search resumes, and the number of offsets scanned before that. */
  const position = useRef<{ cursor: string | null; looked: number }>({ cursor: null, looked: 0 });

  const latestLimit = useRef<number>(latestLimits.first);

  const resume = useCallback(() => {
    running.current?.abort();
    const isLatest = query.isLatestPerKey === true;
    if (isLatest) {
      position.current = { cursor: null, looked: 0 };
      setSearch(empty);
    }
    const stop = new AbortController();
    running.current = stop;
    const startedMs = performance.now();
    const before = position.current.looked;
    setSearch((known) => ({ ...known, state: "looking", error: null }));
    const failed = (error: TopicSearchState["error"]) => setSearch((known) => ({ ...known, state: "failed", error }));
    const progress = ({
      state,
      looked,
      total,
      skipped,
      undecoded = 0,
      deleted = 0,
      indexed,
      next,
      end,
      problem,
    }: SearchProgress) => {
      position.current = { cursor: next, looked: before + looked };
      const rate = (looked * 1_000) / Math.max(1, performance.now() - startedMs);
      setSearch((known) => ({
        ...known,
        state,
        looked: before + looked,
        total: before + total,
        skipped,
        undecoded,
        deleted,
        isIndexed: known.isIndexed || indexed > 0,
        rate,
        end: known.end ?? end,
      }));
      if (problem !== undefined) failed(errorMessageOf(problem));
    };
    const found = (records: readonly TailRecord[]) =>
      setSearch((known) => {
        // A search that was interrupted between records and their cursor repeats those records.
        const seen = new Set(known.records.map(recordKey));
        return { ...known, records: [...known.records, ...records.filter((record) => !seen.has(recordKey(record)))] };
      });
    searchRecords(
      query,
      {
        order: "newest",
        cursor: position.current.cursor,
        previewBytes,
        ...(isLatest && { limit: latestLimit.current }),
      },
      { found, progress },
      stop.signal,
    ).catch((error: unknown) => {
      if (!stop.signal.aborted) failed(explain(error));
    });
  }, [query]);

  const restart = useCallback(() => {
    position.current = { cursor: null, looked: 0 };
    latestLimit.current = latestLimits.first;
    setSearch(empty);
    resume();
  }, [resume]);

  useEffect(() => {
    restart();
    return () => running.current?.abort();
  }, [restart]);

  const stop = useCallback(() => {
    running.current?.abort();
    setSearch((known) => ({ ...known, state: "stopped" }));
  }, []);
  const more = () => {
    if (search.state === "limit") latestLimit.current = latestLimits.max;
    resume();
  };
  return { search, stop, resume: more, restart };
}

function errorMessageOf({ title, detail }: Problem): { title: string; text: string } {
  return { title, text: detail ?? "" };
}
