import type { ServedCluster } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { liveHttp } from "../rest/http.ts";
import { root } from "../url/root.ts";

const none: readonly ServedCluster[] = [];

/** The clusters that this gateway serves; empty until they are loaded. */
export function useClusters(): readonly ServedCluster[] {
  const { data } = useQuery({
    queryKey: ["clusters"],
    queryFn: async () => (await liveHttp.clusters()).data,
    // Which there are stays as it was at the start; whether they are up does not.
    refetchInterval: ({ state }) => (hasChoice(state.data) ? 3_000 : false),
  });
  return data ?? none;
}

/** Whether this page's cluster is an Apache Kafka cluster served by `vitrine attach`. */
export function useIsAttached(): boolean {
  return useClusters().find(isHere)?.attached === true;
}

/** Where there is only one, nobody has to be told which. */
export function hasChoice(clusters: readonly ServedCluster[] = none): boolean {
  return clusters.length > 1;
}

/** The one that this page is of. */
export function isHere({ path }: Pick<ServedCluster, "path">): boolean {
  return path === `${root}/`;
}

/** The same page of another cluster; what belongs to one alone (a topic, a broker) is left out. */
export function samePlace(cluster: Pick<ServedCluster, "path" | "cluster_id">, pathname: string): string {
  const section = /\/c\/[^/]+\/([\w-]+)/.exec(pathname)?.[1];
  if (cluster.cluster_id === null) return cluster.path;
  return `${cluster.path}c/${cluster.cluster_id}${section === undefined ? "" : `/${section}`}`;
}
