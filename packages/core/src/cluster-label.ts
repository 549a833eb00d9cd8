/** The cluster-wide settings that give the cluster a display name and a colour. */
export const CLUSTER_NAME = "vitrine.cluster.name";
export const CLUSTER_COLOUR = "vitrine.cluster.colour";

/** Colours by which people tell clusters apart; each has a name, so that nothing is told by colour alone. */
export const CLUSTER_COLOURS = ["blue", "green", "orange", "red", "purple", "grey"] as const;
export type ClusterColour = (typeof CLUSTER_COLOURS)[number];
