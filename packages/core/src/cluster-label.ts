/** The cluster-wide settings that give the cluster a display name and a colour. */
export const CLUSTER_NAME = "vitrine.cluster.name";
export const CLUSTER_COLOUR = "vitrine.cluster.colour";

/** The colours that distinguish clusters. Each has a name, so that no information depends on colour alone. */
export const CLUSTER_COLOURS = ["blue", "green", "orange", "red", "purple", "grey"] as const;
export type ClusterColour = (typeof CLUSTER_COLOURS)[number];
