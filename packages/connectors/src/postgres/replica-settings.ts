/** What `snapshot.mode=replica` implies, and the settings that contradict an exact copy (IO160). */
import type { SettingFault } from "@vitrine/connect/plugin";
import { hasChannel, hasSignalTable } from "./incremental/settings.ts";
import { type PostgresSourceConfig, isReplica } from "./settings.ts";

const SELECTIONS = [
  "column.include.list",
  "column.exclude.list",
  "message.key.columns",
  "snapshot.include.collection.list",
  "snapshot.select.statement.overrides",
] as const;

export function replicaErrors(config: PostgresSourceConfig): SettingFault[] {
  if (!isReplica(config)) return [];
  return [
    ...SELECTIONS.filter((setting) => config[setting].length > 0),
    ...config["column.mask.with.N.chars"].keys(),
    ...(config["skipped.operations"].some((op) => op !== "t" && op !== "none") ? ["skipped.operations"] : []),
    ...(config["include.unknown.datatypes"] === false ? ["include.unknown.datatypes"] : []),
    ...(hasSignalTable(config) ? ["signal.data.collection"] : []),
    ...(hasChannel(config, "kafka") ? ["signal.enabled.channels"] : []),
  ].map((setting) => ({ setting, message: `snapshot.mode=replica copies whole tables exactly; remove ${setting}` }));
}

export function withReplicaSettings(config: PostgresSourceConfig): PostgresSourceConfig {
  if (!isReplica(config)) return config;
  return {
    ...config,
    "skipped.operations": [],
    "removed.rows.report.enabled": true,
    // Through its root, a new partition without a replica identity would be published, and reject updates.
    "publish.via.partition.root": false,
  };
}
