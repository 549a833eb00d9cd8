export type * from "./capabilities.ts";
export { actingFor, type Caller, type Cluster, settingsEngine, sharedCluster, type SharedEngine } from "./cluster.ts";
export type * from "./engine.ts";
export type * from "./history.ts";
export { LocalEngine } from "./local-engine.ts";
export type * from "./losses.ts";
export type * from "./metadata.ts";
export type * from "./visibility.ts";
