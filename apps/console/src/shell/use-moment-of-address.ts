import { useQueryClient } from "@tanstack/react-query";
import type { SearchMiddleware } from "@tanstack/react-router";
import { useEffect } from "react";
import { connection } from "../live/connection.ts";
import { isMoment } from "../live/moment.ts";
import type { Search } from "../url/search.ts";
import { useViewState } from "../url/use-search.ts";

/** What `?at=` is set to in order to leave the past. */
const now = "now";

/** The moment goes along from page to page until somebody goes back to now. */
export const keepMoment: SearchMiddleware<Search> = ({ search, next }) => {
  const { at, ...rest } = next(search);
  const wanted = at ?? (isMoment(search["at"]) ? search["at"] : undefined);
  return wanted === undefined || wanted === now ? rest : { ...rest, at: wanted };
};

/** Switches all views to the time in the URL, or back to live. */
export function useMomentOfAddress(): string | null {
  const [search] = useViewState();
  const queries = useQueryClient();
  const at = isMoment(search["at"]) ? search["at"] : null;
  useEffect(() => {
    // What was read of another moment is not true of this one.
    if (connection.showMoment(at))
      void queries.resetQueries({ predicate: ({ queryKey }) => queryKey[0] !== "history" });
  }, [at, queries]);
  return at;
}
