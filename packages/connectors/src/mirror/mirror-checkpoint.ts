/**
 * Translates the source cluster's consumer group offsets to offsets in the replicated topics, so that groups can fail
 * over.
 */
import type { ConfigOf, SettingDefs } from "@vitrine/connect/plugin";
import { defineSource } from "@vitrine/connect/plugin";
import { patternsFault } from "../name-patterns.ts";
import { BYTES_CONVERTER, CLIENT_SERVERS, MIRROR_SETTINGS, clusterSettings, mirrorFaults } from "./clusters.ts";
import { lateSource } from "./late-source.ts";
import { defaultFilter, OLDER_EXCLUDE, TOPIC_FILTER } from "./selection-settings.ts";

const CONFIG = {
  ...MIRROR_SETTINGS,
  ...clusterSettings("source"),
  ...clusterSettings("target"),
  ...CLIENT_SERVERS,
  ...TOPIC_FILTER,
  groups: {
    type: "list",
    doc: "Regular expressions of the consumer groups to replicate.",
    default: [".*"],
    check: patternsFault,
    importance: "high",
  },
  "groups.exclude": {
    type: "list",
    doc: "Regular expressions of groups to leave out.",
    default: ["console-consumer-.*", "connect-.*", "__.*"],
    check: patternsFault,
  },
  "groups.blacklist": OLDER_EXCLUDE,
  "group.filter.class": defaultFilter("Group"),
  "emit.checkpoints.enabled": {
    type: "boolean",
    doc: "With false the connector runs no task.",
    default: true,
    importance: "low",
  },
  "emit.checkpoints.interval.seconds": {
    type: "long",
    doc: "The interval between checkpoints.",
    default: 60,
    min: 1,
    max: 86_400,
  },
  "sync.group.offsets.enabled": {
    type: "boolean",
    doc:
      "Commits translated offsets for groups that have no members in the target cluster, " +
      "so that they can resume there.",
    default: false,
    importance: "high",
  },
} as const satisfies SettingDefs;

export type MirrorCheckpointConfig = ConfigOf<typeof CONFIG>;

export const mirrorCheckpoint = defineSource({
  name: "MirrorCheckpointConnector",
  aliases: ["org.apache.kafka.connect.mirror.MirrorCheckpointConnector"],
  version: "1.0",
  type: "source",
  doc: "Replicates consumer group offsets from another Kafka cluster, as MirrorMaker does.",
  config: CONFIG,
  converter: BYTES_CONVERTER,
  validate: (config) => mirrorFaults(config),
  plan: (config) => (config["emit.checkpoints.enabled"] ? [{}] : []),
  task: (config) =>
    lateSource(async () => {
      const { MirrorCheckpointTask } = await import("./mirror-checkpoint-task.ts");
      return new MirrorCheckpointTask(config);
    }),
});
