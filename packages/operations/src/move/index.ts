/** Copies topics and group offsets from one cluster to another. */
export type { Backup, BackupQueue } from "./backup-source.ts";
export type { GroupOffset } from "./cluster.ts";
export { KafkaCluster } from "./kafka-cluster.ts";
export { moveAll } from "./move-all.ts";
export type { Report } from "./report.ts";
export { restoreTopics } from "./restore-topics.ts";
