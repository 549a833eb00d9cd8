/**
 * The settings that every connector has, under Kafka's names. They appear in `config/validate`, the console's form and
 * the manual.
 */
import { DEFAULTS_SETTING, type SettingDefs } from "../plugin/setting.ts";
import { javaPatternError } from "../java/pattern.ts";

export const COMMON = {
  name: { type: "string", doc: "Name of the connector.", importance: "high", group: "Common" },
  "connector.class": {
    type: "class",
    doc: "The name or alias of the connector class.",
    importance: "high",
    group: "Common",
  },
  "tasks.max": {
    type: "int",
    doc: "The maximum number of tasks.",
    default: 1,
    min: 1,
    max: 1_000,
    importance: "high",
    group: "Common",
  },
  "key.converter": {
    type: "class",
    doc: "The converter for record keys; by default the worker's.",
    default: null,
    group: "Common",
  },
  "value.converter": {
    type: "class",
    doc: "The converter for record values; by default the worker's.",
    default: null,
    group: "Common",
  },
  "header.converter": {
    type: "class",
    doc: "The converter for record headers; by default the worker's.",
    default: null,
    importance: "low",
    group: "Common",
  },
  transforms: {
    type: "list",
    doc: "Aliases of the transforms (SMTs) to apply, in order; `transforms.NAME.type` sets the class of each.",
    default: [],
    group: "Transforms",
  },
  predicates: {
    type: "list",
    doc: "Aliases of the predicates that transforms use; `predicates.NAME.type` sets the class of each.",
    default: [],
    importance: "low",
    group: "Transforms",
  },
  "errors.tolerance": {
    type: "string",
    doc: "With none, a record that cannot be processed fails the task; with all, it is skipped.",
    default: "none",
    oneOf: ["none", "all"],
    group: "Error Handling",
  },
  "errors.retry.timeout": {
    type: "long",
    doc: "Milliseconds for which a transient error of a converter or transform is retried before the task fails; 0 or -1: no limit. The record is never skipped.",
    default: 0,
    min: -1,
    group: "Error Handling",
  },
  "errors.retry.delay.max.ms": {
    type: "long",
    doc: "The maximum backoff between retries, in milliseconds.",
    default: 60_000,
    min: 1,
    group: "Error Handling",
  },
  "errors.log.enable": {
    type: "boolean",
    doc: "Logs the location and the error of each skipped record in the worker's log.",
    default: false,
    group: "Error Handling",
  },
  ...DEFAULTS_SETTING,
} as const satisfies SettingDefs;

export const SOURCE = {
  "exactly.once.support": {
    type: "string",
    doc: "With required, the connector is rejected if it would write without transactions.",
    default: "requested",
    oneOf: ["requested", "required"],
    importance: "low",
    group: "Exactly Once Support",
  },
  "producer.override.compression.type": {
    type: "string",
    doc:
      "The compression of record batches, in transit and in the log. " +
      "max.message.bytes applies to the compressed size.",
    default: "none",
    oneOf: ["none", "gzip", "snappy", "lz4", "zstd"],
    importance: "low",
    group: "Common",
  },
  "topic.creation.groups": {
    type: "list",
    doc: "Names of rules for new topics. topic.creation.NAME.include and .exclude select topics; .partitions, .replication.factor and topic settings apply to them.",
    default: [],
    importance: "low",
    group: "Topic Creation",
  },
  "topic.creation.default.partitions": {
    type: "int",
    doc: "The partition count of topics that the connector creates; -1: the cluster default.",
    default: -1,
    min: -1,
    importance: "low",
    group: "Topic Creation",
  },
  "topic.creation.default.replication.factor": {
    type: "int",
    doc: "The replication factor of topics that the connector creates; -1: the cluster default.",
    default: -1,
    min: -1,
    importance: "low",
    group: "Topic Creation",
  },
} as const satisfies SettingDefs;

export const SINK = {
  topics: { type: "list", doc: "Topics to read.", default: [], importance: "high", group: "Common" },
  "topics.regex": {
    type: "string",
    doc: "A regular expression for the topics to read, instead of topics. It must match the whole name.",
    default: "",
    check: javaPatternError,
    importance: "high",
    group: "Common",
  },
  "errors.deadletterqueue.topic.name": {
    type: "string",
    doc: "The dead letter queue topic for skipped records; empty: they are discarded.",
    default: "",
    group: "Error Handling",
  },
  "errors.deadletterqueue.topic.replication.factor": {
    type: "int",
    doc: "The replication factor of the dead letter queue topic; -1: the cluster default.",
    default: -1,
    min: -1,
    importance: "low",
    group: "Error Handling",
  },
  "errors.deadletterqueue.context.headers.enable": {
    type: "boolean",
    doc: "Adds headers with the error and the record's origin to dead letter queue records.",
    default: false,
    group: "Error Handling",
  },
  "consumer.override.auto.offset.reset": {
    type: "string",
    doc: "Where to start reading a partition that has no committed offset.",
    default: "earliest",
    oneOf: ["earliest", "latest"],
    importance: "low",
    group: "Common",
  },
  "consumer.override.isolation.level": {
    type: "string",
    doc: "With read_uncommitted the sink also gets records of open and aborted transactions.",
    default: "read_committed",
    oneOf: ["read_committed", "read_uncommitted"],
    importance: "low",
    group: "Common",
  },
  "consumer.override.group.id": {
    type: "string",
    doc: "The consumer group that stores the sink's offsets; empty: connect-NAME.",
    default: "",
    importance: "low",
    group: "Common",
  },
  "consumer.override.max.poll.records": {
    type: "int",
    doc: "The maximum number of records passed to a task at once.",
    default: 5_000,
    min: 1,
    importance: "low",
    group: "Common",
  },
} as const satisfies SettingDefs;
