import { CLUSTER_COLOURS } from "@vitrine/core";
import type { ClusterColour } from "@vitrine/core";
import { useEffect } from "react";
import { hasSeveralClusters, isCurrentCluster, useClusters } from "../clusters/use-clusters.ts";
import { useClusterInfo } from "../live/selectors.ts";
import { colourShades } from "../prefs/cluster-colours.ts";
import { usePreference } from "../prefs/preferences.ts";

/** The name and colour that distinguish this cluster from others. */
export interface ClusterLabel {
  /** null: the cluster has not been named. */
  readonly name: string | null;
  /** Shown if `name` is null. Empty until the gateway has reported whether the cluster is attached. */
  readonly defaultName: string;
  /** null: no colour is set, either on the cluster or in this browser. */
  readonly colour: ClusterColour | null;
}

/**
 * The cluster's shared name and colour. A colour chosen in this browser takes precedence, unless the gateway serves
 * several clusters: it would then apply to all of them.
 */
export function useClusterLabel(): ClusterLabel {
  const info = useClusterInfo();
  const own = usePreference("colour");
  const clusters = useClusters();
  const served = clusters.find(isCurrentCluster);
  const here = hasSeveralClusters(clusters) ? served : undefined;
  const shared = CLUSTER_COLOURS.find((colour) => colour === (info?.colour ?? here?.colour)) ?? null;
  // A single cluster's row is read once, so it may still have a name that was removed since.
  const defaultName = served === undefined ? "" : served.attached ? served.name : "local";
  return { name: info?.name ?? here?.name ?? null, defaultName, colour: here === undefined ? (own ?? shared) : shared };
}

/** The icon in the cluster's colour, as a data URL. */
export function clusterIcon(colour: ClusterColour | null): string {
  const fill = colourShades[colour ?? "blue"].icon;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><rect width="32" height="32" rx="7" fill="${fill}"/><path d="M7 8h18v16H7z" fill="none" stroke="#fff" stroke-opacity=".8" stroke-width="2"/><path d="M11 21v-5M16 21v-9M21 21v-7" stroke="#fff" stroke-width="3" stroke-linecap="round"/></svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}

/** Sets the favicon to the cluster's colour. */
export function useClusterFavicon(): void {
  const { colour } = useClusterLabel();
  useEffect(() => {
    const link = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
    if (link && colour !== null) link.href = clusterIcon(colour);
  }, [colour]);
}
