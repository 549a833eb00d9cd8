import type { Isolation } from "../../../rest/search-records.ts";
import { oneOf } from "../../../url/search.ts";
import { useViewState } from "../../../url/use-search.ts";

/** The isolation level in the URL. Lists, searches and the steps between records all use it. */
export function useIsolation(): Isolation {
  const [search] = useViewState();
  return oneOf(search["isolation"], ["committed", "uncommitted"]);
}
