import { ApiKey } from "@vitrine/protocol/types";

/** Requests that change metadata. The engine polls early after each, so that the caller sees the change. */
export const CHANGES_METADATA: ReadonlySet<number> = new Set([
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.IncrementalAlterConfigs,
  ApiKey.AlterPartitionReassignments,
  ApiKey.ElectLeaders,
]);
