export { actingFor, type Caller, type Cluster, sharedCluster, type SharedEngine } from "./cluster.ts";
export type * from "./engine.ts";
export type * from "./history.ts";
export type * from "./losses.ts";
export type * from "./metadata.ts";
export type * from "./visibility.ts";
