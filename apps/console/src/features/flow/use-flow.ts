import type { FlowGraph } from "@vitrine/api";
import { useMemo } from "react";
import { useProblemList } from "../../live/selectors.ts";
import { liveHttp } from "../../rest/http.ts";
import { type Polled, usePolled } from "../../rest/use-polled.ts";
import { stringifySearch } from "../../url/search.ts";
import { withLiveProblems } from "./live-figures.ts";

/** Polls the data-flow graph, or the part of it that is within `depth` edges of the node `focus`. */
export function useFlow(query: { focus?: string | undefined; depth?: number; internal?: boolean }): Polled<FlowGraph> {
  const internal = query.internal === true ? "true" : undefined;
  const path = `/cluster/flow${stringifySearch({ ...query, internal, http_names: "true", readers: "true" })}`;
  const polled = usePolled(["flow", path], (signal) => liveHttp.json<FlowGraph>("GET", path, { signal }));
  const list = useProblemList();
  const last = useMemo(
    () => polled.last && { ...polled.last, data: withLiveProblems(polled.last.data, list) },
    [polled.last, list],
  );
  return { ...polled, last };
}
