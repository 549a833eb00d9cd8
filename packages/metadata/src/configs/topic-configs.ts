/**
 * Every topic setting, with Kafka's names, types, defaults and ranges. DescribeConfigs, the REST API, the console's
 * form and the manual read this table.
 */
import { CLEARED_OFFSETS, type ConfigDef } from "@vitrine/core";
import { checkGzipLevel, INT_MAX, LONG_MAX } from "./broker/notation.ts";

function checkThrottledReplicas(value: string): string | null {
  const items = value.split(",").map((item) => item.trim());
  const isList = value.trim() === "" || items.every((item) => /^\d+:\d+$/.test(item));
  return isList || (items.length === 1 && items[0] === "*")
    ? null
    : "must be * or a list of partition:broker, such as 0:1,0:2";
}

export const TOPIC_CONFIGS: readonly ConfigDef[] = [
  {
    name: "cleanup.policy",
    type: "list",
    default: "delete",
    oneOf: ["compact", "delete"],
    brokerDefault: "log.cleanup.policy",
    doc:
      "Cleanup policy: delete removes old records by age and size, and compact retains the latest value of " +
      "each key. The two can be combined.",
  },
  {
    name: "compression.gzip.level",
    type: "int",
    default: "-1",
    min: -1,
    max: 9,
    check: checkGzipLevel,
    brokerDefault: "compression.gzip.level",
    doc: "Compression level if compression.type is gzip; -1 means the library's default.",
  },
  {
    name: "compression.lz4.level",
    type: "int",
    default: "9",
    min: 1,
    max: 17,
    brokerDefault: "compression.lz4.level",
    doc: "Compression level if compression.type is lz4. Vitrine always uses the fast level.",
    ignored: true,
  },
  {
    name: "compression.type",
    type: "string",
    default: "producer",
    oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
    brokerDefault: "compression.type",
    doc: "Compression type of stored batches; producer retains the producer's compression.",
  },
  {
    name: "compression.zstd.level",
    type: "int",
    default: "3",
    min: -131_072,
    max: 22,
    brokerDefault: "compression.zstd.level",
    doc: "Compression level if compression.type is zstd.",
  },
  {
    name: "confluent.key.schema.validation",
    type: "boolean",
    default: "false",
    doc:
      "Whether keys must reference a schema registered under the subject TOPIC-key. Apache Kafka has no such " +
      "setting.",
  },
  {
    name: "confluent.value.schema.validation",
    type: "boolean",
    default: "false",
    doc:
      "Whether values must reference a schema registered under the subject TOPIC-value. Apache Kafka has no " +
      "such setting.",
  },
  {
    name: "delete.retention.ms",
    type: "long",
    default: "86400000",
    min: 0,
    brokerDefault: "log.cleaner.delete.retention.ms",
    doc: "Retention time of tombstones in a compacted topic, in milliseconds.",
  },
  {
    name: "file.delete.delay.ms",
    type: "long",
    default: "60000",
    min: 0,
    brokerDefault: "log.segment.delete.delay.ms",
    doc: "Delay before an obsolete file is deleted, in milliseconds.",
    ignored: true,
  },
  {
    name: "flush.messages",
    type: "long",
    default: LONG_MAX,
    min: 1,
    brokerDefault: "log.flush.interval.messages",
    doc: "Number of records after which a flush is forced. See vitrine.durability instead.",
    ignored: true,
  },
  {
    name: "flush.ms",
    type: "long",
    default: LONG_MAX,
    min: 0,
    brokerDefault: "log.flush.interval.ms",
    doc: "Time after which a flush is forced. See vitrine.durability instead.",
    ignored: true,
  },
  {
    name: "follower.replication.throttled.replicas",
    type: "list",
    default: "",
    doc: "Replicas (partition:broker, or *) that are throttled on the follower side.",
    check: checkThrottledReplicas,
  },
  {
    name: "index.interval.bytes",
    type: "int",
    default: "4096",
    min: 0,
    max: INT_MAX,
    brokerDefault: "log.index.interval.bytes",
    doc: "Interval between entries of Kafka's offset index. Vitrine indexes every batch.",
    ignored: true,
  },
  {
    name: "leader.replication.throttled.replicas",
    type: "list",
    default: "",
    doc: "Replicas (partition:broker, or *) that are throttled on the leader side.",
    check: checkThrottledReplicas,
  },
  {
    name: "local.retention.bytes",
    type: "long",
    default: "-2",
    min: -2,
    brokerDefault: "log.local.retention.bytes",
    doc: "Bytes retained locally with tiered storage; -2 means the value of retention.bytes.",
    ignored: true,
  },
  {
    name: "local.retention.ms",
    type: "long",
    default: "-2",
    min: -2,
    brokerDefault: "log.local.retention.ms",
    doc: "Local retention time with tiered storage, in milliseconds; -2 means the value of retention.ms.",
    ignored: true,
  },
  {
    name: "max.compaction.lag.ms",
    type: "long",
    default: LONG_MAX,
    min: 1,
    brokerDefault: "log.cleaner.max.compaction.lag.ms",
    doc: "Maximum time that a record remains ineligible for compaction, in milliseconds.",
  },
  {
    name: "max.message.bytes",
    type: "int",
    default: "1048588",
    min: 0,
    max: INT_MAX,
    brokerDefault: "message.max.bytes",
    doc: "Maximum record batch size after compression, in bytes.",
  },
  {
    name: "message.timestamp.after.max.ms",
    type: "long",
    default: "3600000",
    min: 0,
    brokerDefault: "log.message.timestamp.after.max.ms",
    doc: "How far a record's timestamp may be in the future, in milliseconds, if message.timestamp.type is CreateTime.",
  },
  {
    name: "message.timestamp.before.max.ms",
    type: "long",
    default: LONG_MAX,
    min: 0,
    brokerDefault: "log.message.timestamp.before.max.ms",
    doc: "How far a record's timestamp may be in the past, in milliseconds, if message.timestamp.type is CreateTime.",
  },
  {
    name: "message.timestamp.type",
    type: "string",
    default: "CreateTime",
    oneOf: ["CreateTime", "LogAppendTime"],
    brokerDefault: "log.message.timestamp.type",
    doc: "Source of record timestamps: the producer (CreateTime) or the leader (LogAppendTime).",
  },
  {
    name: "min.cleanable.dirty.ratio",
    type: "double",
    default: "0.5",
    min: 0,
    max: 1,
    brokerDefault: "log.cleaner.min.cleanable.ratio",
    doc: "Fraction of the log that must be uncompacted before compaction runs.",
  },
  {
    name: "min.compaction.lag.ms",
    type: "long",
    default: "0",
    min: 0,
    brokerDefault: "log.cleaner.min.compaction.lag.ms",
    doc: "Minimum time that a record remains uncompacted, in milliseconds.",
  },
  {
    name: "min.insync.replicas",
    type: "int",
    default: "1",
    min: 1,
    max: INT_MAX,
    brokerDefault: "min.insync.replicas",
    doc:
      "Minimum number of in-sync replicas, including the leader, that must have a record before it is " +
      "committed. With fewer, acks=all writes are rejected. Capped at the replication factor.",
  },
  {
    name: "preallocate",
    type: "boolean",
    default: "false",
    brokerDefault: "log.preallocate",
    doc: "Whether Kafka preallocates segment files.",
    ignored: true,
  },
  {
    name: "remote.log.copy.disable",
    type: "boolean",
    default: "false",
    doc: "Whether to stop copying to remote storage. Data already there remains readable.",
    ignored: true,
  },
  {
    name: "remote.log.delete.on.disable",
    type: "boolean",
    default: "false",
    doc: "Whether disabling remote storage deletes the remote data.",
    ignored: true,
  },
  {
    name: "remote.storage.enable",
    type: "boolean",
    default: "false",
    doc: "Whether tiered storage is enabled. Vitrine does not support it and rejects true.",
  },
  {
    name: "retention.bytes",
    type: "long",
    default: "-1",
    brokerDefault: "log.retention.bytes",
    doc: "Maximum size of a partition before its oldest records are deleted, in bytes; -1 means no limit.",
  },
  {
    name: "retention.ms",
    type: "long",
    default: "604800000",
    min: -1,
    brokerDefault: "log.retention.ms",
    doc: "How long records are retained, in milliseconds; -1 means no limit.",
  },
  {
    name: "segment.bytes",
    type: "int",
    default: "1073741824",
    min: 1_048_576,
    max: INT_MAX,
    brokerDefault: "log.segment.bytes",
    doc: "Size at which a new segment is rolled, in bytes. The active segment is never compacted.",
  },
  {
    name: "segment.index.bytes",
    type: "int",
    default: "10485760",
    min: 4,
    max: INT_MAX,
    brokerDefault: "log.index.size.max.bytes",
    doc: "Size of Kafka's segment index.",
    ignored: true,
  },
  {
    name: "segment.jitter.ms",
    type: "long",
    default: "0",
    min: 0,
    brokerDefault: "log.roll.jitter.ms",
    doc: "Maximum random jitter subtracted from segment.ms so that segments do not roll together, in milliseconds.",
    ignored: true,
  },
  {
    name: "segment.ms",
    type: "long",
    default: "604800000",
    min: 1,
    brokerDefault: "log.roll.ms",
    doc:
      "Time after a segment's first record from which the next record rolls a new segment, in milliseconds. " +
      "The active segment is never compacted.",
  },
  {
    name: "unclean.leader.election.enable",
    type: "boolean",
    default: "false",
    brokerDefault: "unclean.leader.election.enable",
    doc:
      "Whether an out-of-sync replica may become leader as a last resort. This restores availability but may " +
      "lose acknowledged records.",
  },
  {
    name: "vitrine.key.index.enable",
    type: "boolean",
    default: "true",
    brokerDefault: "vitrine.key.index.enable",
    doc: "Whether record keys are indexed for fast lookup by key. Apache Kafka has no such setting.",
  },
  {
    name: "vitrine.retention.arrival.enable",
    type: "boolean",
    default: "false",
    doc:
      "Whether records with old timestamps are retained for retention.ms after their arrival. Apache Kafka has no " +
      "such setting.",
  },
];

/** Listed only for the topics that have them. */
export const EXTRA_TOPIC_CONFIGS: readonly ConfigDef[] = [
  {
    name: CLEARED_OFFSETS,
    type: "string",
    default: "",
    doc: "Set by POST /clear: the topic id, and the offset at which each partition was emptied. Test clusters only.",
  },
];

const byName = new Map([...TOPIC_CONFIGS, ...EXTRA_TOPIC_CONFIGS].map((def) => [def.name, def]));

/** The definition of a topic setting, or undefined for an unknown name. */
export function topicConfigDef(name: string): ConfigDef | undefined {
  return byName.get(name);
}

/**
 * Checks the constraints between settings on the topic's resulting values. Returns the error message, or null. Kafka
 * compares `local.retention.*` with `retention.*` only if remote storage is enabled, which it never is in Vitrine.
 */
export function checkTopicConfigs(values: ReadonlyMap<string, string>): string | null {
  const number = (name: string) => Number(values.get(name) ?? topicConfigDef(name)?.default);
  if (values.get("remote.storage.enable") === "true")
    return "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.";
  return number("min.compaction.lag.ms") > number("max.compaction.lag.ms")
    ? `conflict topic config setting min.compaction.lag.ms (${number("min.compaction.lag.ms")}) > max.compaction.lag.ms (${number("max.compaction.lag.ms")})`
    : null;
}
