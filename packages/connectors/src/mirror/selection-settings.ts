/** The settings that select topics, for the source and the checkpoint connector. */
import { type ConfigOf, type SettingDefs, unsupportedSetting } from "@vitrine/connect/plugin";
import { patternsError } from "../name-patterns.ts";

/** MirrorMaker's older name of an exclude list. If it is given, it replaces the newer one. */
export const OLDER_EXCLUDE = {
  type: "list",
  doc: "The older name of the exclude list.",
  default: null,
  check: patternsError,
  hidden: true,
} as const;

export const defaultFilter = (kind: string) =>
  unsupportedSetting("use the include and exclude patterns", `org.apache.kafka.connect.mirror.Default${kind}Filter`);

export const TOPIC_FILTER = {
  topics: {
    type: "list",
    doc: "Regular expressions of the topics to copy.",
    default: [".*"],
    check: patternsError,
    importance: "high",
  },
  "topics.exclude": {
    type: "list",
    doc: "Regular expressions of topics to leave out.",
    default: [".*[\\-\\.]internal", ".*\\.replica", "__.*"],
    check: patternsError,
  },
  "topics.blacklist": OLDER_EXCLUDE,
  "heartbeats.replication.enabled": {
    type: "boolean",
    doc: "Replicates the heartbeats topic, regardless of the topics setting.",
    default: true,
    importance: "low",
  },
  "topic.filter.class": defaultFilter("Topic"),
} as const satisfies SettingDefs;

export type TopicFilter = ConfigOf<typeof TOPIC_FILTER>;
