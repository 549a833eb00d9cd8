/** Consumer and share groups: membership, assignments, committed offsets and share partition state. Free of I/O. */
export { offsetCommitError } from "./commands/commit-offsets.ts";
export { shareReadError, shareWriteError } from "./commands/share-state.ts";
export { txnOffsetCommitError } from "./commands/commit-transaction-offsets.ts";
export * from "./coordinator-types.ts";
export type { ClusterView, ConsumerGroupConfig, ShareGroupConfig, TopicSummary } from "./cluster-view.ts";
export type { CompileTopicRegex } from "./consumer-group/topic-regexes.ts";
export { GroupCoordinator } from "./coordinator.ts";
export type { CoordinatedGroup } from "./group-view.ts";
export type { GroupLogEntry } from "./log-entry.ts";
export { groupPartition } from "@vitrine/core";
export { DEFAULT_GROUP_SETTINGS, type GroupCoordinatorSettings } from "./settings.ts";
export { subscribedTopicsOf } from "./subscription.ts";
export { StoredPartition } from "./share-group/stored-partition.ts";
