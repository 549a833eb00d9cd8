/** The settings of MirrorCheckpointConnector. */
import type { ConfigOf, SettingDefs } from "@vitrine/connect/plugin";
import { patternsError } from "../name-patterns.ts";
import { CLIENT_SERVERS, clusterSettings, MIRROR_SETTINGS } from "./clusters.ts";
import { defaultFilter, OLDER_EXCLUDE, TOPIC_FILTER } from "./selection-settings.ts";

export const MIRROR_CHECKPOINT_CONFIG = {
  ...MIRROR_SETTINGS,
  ...clusterSettings("source"),
  ...clusterSettings("target"),
  ...CLIENT_SERVERS,
  ...TOPIC_FILTER,
  groups: {
    type: "list",
    doc: "Regular expressions of the consumer groups to replicate.",
    default: [".*"],
    check: patternsError,
    importance: "high",
  },
  "groups.exclude": {
    type: "list",
    doc: "Regular expressions of groups to leave out.",
    default: ["console-consumer-.*", "connect-.*", "__.*"],
    check: patternsError,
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

export type MirrorCheckpointConfig = ConfigOf<typeof MIRROR_CHECKPOINT_CONFIG>;
