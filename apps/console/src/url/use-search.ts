import { useNavigate, useSearch } from "@tanstack/react-router";
import { useCallback } from "react";
import { nonEmptyStrings, type Search } from "./search.ts";

/**
 * The page's query parameters and a function that updates them; undefined removes one. An update replaces the history
 * entry unless `push` is set.
 */
export function useViewState(): [
  Search,
  (change: Record<string, string | undefined>, options?: { push?: boolean }) => void,
] {
  const search: Search = useSearch({ from: "/c/$id" });
  const navigate = useNavigate();
  const change = useCallback(
    (changed: Record<string, string | undefined>, options?: { push?: boolean }) => {
      void navigate({
        to: ".",
        replace: options?.push !== true,
        resetScroll: false,
        search: (before) => nonEmptyStrings({ ...before, ...changed }),
      });
    },
    [navigate],
  );
  return [search, change];
}
