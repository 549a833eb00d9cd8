/** The settings of MirrorSourceConnector. */
import { type ConfigOf, type SettingDefs, unsupportedSetting } from "@vitrine/connect/plugin";
import { patternsError } from "../name-patterns.ts";
import { CLIENT_SERVERS, clusterSettings, CONSUMER_SETTINGS, MIRROR_SETTINGS } from "./clusters.ts";
import { defaultFilter, OLDER_EXCLUDE, TOPIC_FILTER } from "./selection-settings.ts";

export const MIRROR_SOURCE_CONFIG = {
  ...MIRROR_SETTINGS,
  ...clusterSettings("source"),
  ...clusterSettings("target"),
  ...CLIENT_SERVERS,
  ...CONSUMER_SETTINGS,
  ...TOPIC_FILTER,
  "replication.factor": {
    type: "int",
    doc: "The replication factor of replicated topics, at most the number of brokers; -1: the cluster default.",
    default: 2,
    min: -1,
    check: (value) => (Number(value) === 0 ? "must not be 0" : null),
    max: 100,
  },
  "refresh.topics.interval.seconds": {
    type: "long",
    doc: "The interval between checks for new topics and partitions.",
    default: 600,
    min: 1,
    max: 86_400,
  },
  "fail.on.data.loss": {
    type: "boolean",
    doc: "The task fails if records were deleted before they were copied; false: it logs that and continues.",
    default: true,
    earlierDefault: false,
  },
  "offset.lag.max": {
    type: "long",
    doc: "The number of records after which a new offset sync is written, for consumer group failover.",
    default: 100,
    min: 0,
    importance: "low",
  },
  "refresh.topics.enabled": {
    type: "boolean",
    doc: "Checks periodically for new topics and partitions.",
    default: true,
    importance: "low",
  },
  "emit.offset-syncs.enabled": {
    type: "boolean",
    doc: "Writes the offset syncs that checkpoints need.",
    default: true,
    importance: "low",
  },
  "sync.topic.configs.enabled": {
    type: "boolean",
    doc: "Creates each replicated topic with the settings of its source topic.",
    default: true,
    importance: "low",
  },
  "config.properties.exclude": {
    type: "list",
    doc: "Regular expressions of topic settings that are not copied.",
    default: [
      "(leader|follower)\\.replication\\.throttled\\.replicas",
      "message\\.timestamp\\..*",
      "min\\.insync\\.replicas",
      "unclean\\.leader\\.election\\.enable",
    ],
    check: patternsError,
    importance: "low",
  },
  "config.properties.blacklist": OLDER_EXCLUDE,
  "config.property.filter.class": defaultFilter("ConfigProperty"),
  "sync.topic.acls.enabled": unsupportedSetting("ACLs are not copied; create them in the target", "false"),
} as const satisfies SettingDefs;

export type MirrorSourceConfig = ConfigOf<typeof MIRROR_SOURCE_CONFIG>;
