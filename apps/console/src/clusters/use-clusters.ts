import type { ServedCluster } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { type Reported, reported } from "../live/known.ts";
import { liveHttp } from "../rest/http.ts";
import { root } from "../url/root.ts";

const none: readonly ServedCluster[] = [];

/** The clusters that this gateway serves; empty until they are loaded. */
export function useClusters(): readonly ServedCluster[] {
  const { data } = useQuery({
    queryKey: ["clusters"],
    queryFn: async () => (await liveHttp.clusters()).data,
    // The set of clusters is fixed at startup, but their state changes.
    refetchInterval: ({ state }) => (hasSeveralClusters(state.data) ? 3_000 : false),
  });
  return data ?? none;
}

/** Whether this page's cluster is an Apache Kafka cluster served by `vitrine attach`. */
export function useIsAttached(): boolean {
  return useClusters().find(isCurrentCluster)?.attached === true;
}

/** A value that only Vitrine's own brokers report. Pass undefined while it loads. */
export function useReported<Value>(subject: Parameters<typeof reported>[0], value: Value | undefined): Reported<Value> {
  return reported(subject, value, useClusters().find(isCurrentCluster)?.attached);
}

export function hasSeveralClusters(clusters: readonly ServedCluster[] = none): boolean {
  return clusters.length > 1;
}

/** Whether this page belongs to the cluster. */
export function isCurrentCluster({ path }: Pick<ServedCluster, "path">): boolean {
  return path === `${root}/`;
}

/** The URL of the same section in another cluster, without cluster-specific parts such as a topic name. */
export function sameSectionUrl(cluster: Pick<ServedCluster, "path" | "cluster_id">, pathname: string): string {
  const section = /\/c\/[^/]+\/([\w-]+)/.exec(pathname)?.[1];
  if (cluster.cluster_id === null) return cluster.path;
  return `${cluster.path}c/${cluster.cluster_id}${section === undefined ? "" : `/${section}`}`;
}
