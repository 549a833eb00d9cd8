import { useQueryClient } from "@tanstack/react-query";
import type { SearchMiddleware } from "@tanstack/react-router";
import { useEffect } from "react";
import { connection } from "../live/connection.ts";
import { isPointInTime } from "../live/point-in-time.ts";
import type { Search } from "../url/search.ts";
import { useViewState } from "../url/use-search.ts";

/** The value of `?at=` that returns to the live view. */
const now = "now";

/** Carries `?at=` from page to page until the user returns to the live view. */
export const preservePointInTime: SearchMiddleware<Search> = ({ search, next }) => {
  const { at, ...rest } = next(search);
  const wanted = at ?? (isPointInTime(search["at"]) ? search["at"] : undefined);
  return wanted === undefined || wanted === now ? rest : { ...rest, at: wanted };
};

/** Switches all views to the time in the URL, or back to live. */
export function useUrlPointInTime(): string | null {
  const [search] = useViewState();
  const queries = useQueryClient();
  const at = isPointInTime(search["at"]) ? search["at"] : null;
  useEffect(() => {
    // Cached responses belong to the previous point in time.
    if (connection.showPointInTime(at))
      void queries.resetQueries({ predicate: ({ queryKey }) => queryKey[0] !== "history" });
  }, [at, queries]);
  return at;
}
