/** Copies topics and group offsets from one cluster to another. */
export { KafkaCluster } from "./kafka-cluster.ts";
export { moveAll } from "./move-all.ts";
export type { Report } from "./report.ts";
