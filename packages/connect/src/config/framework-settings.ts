/** Settings that every connector has, by Kafka's names; `config/validate`, the form and the manual show them. */
import type { SettingDefs } from "../plugin/setting.ts";
import { javaPatternError } from "../java/pattern.ts";

export const COMMON = {
  name: { type: "string", doc: "Name of the connector.", importance: "high", group: "Common" },
  "connector.class": { type: "class", doc: "Which connector it is.", importance: "high", group: "Common" },
  "tasks.max": {
    type: "int",
    doc: "How many tasks may share the work.",
    default: 1,
    min: 1,
    max: 1_000,
    importance: "high",
    group: "Common",
  },
  "key.converter": {
    type: "class",
    doc: "How keys are bytes; the worker's where it is left out.",
    default: null,
    group: "Common",
  },
  "value.converter": {
    type: "class",
    doc: "How values are bytes; the worker's where it is left out.",
    default: null,
    group: "Common",
  },
  "header.converter": {
    type: "class",
    doc: "How headers are bytes; the worker's where it is left out.",
    default: null,
    importance: "low",
    group: "Common",
  },
  transforms: {
    type: "list",
    doc: "Names for transforms, in their order; `transforms.NAME.type` says which one each is.",
    default: [],
    group: "Transforms",
  },
  predicates: {
    type: "list",
    doc: "Names for conditions of transforms; `predicates.NAME.type` says which one each is.",
    default: [],
    importance: "low",
    group: "Transforms",
  },
  "errors.tolerance": {
    type: "string",
    doc: "None: the task fails at a record that cannot go on; all: it is skipped.",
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
    doc: "Longest pause between two tries.",
    default: 60_000,
    min: 1,
    group: "Error Handling",
  },
  "errors.log.enable": {
    type: "boolean",
    doc: "Write each skipped record's place and reason to the worker's log.",
    default: false,
    group: "Error Handling",
  },
} as const satisfies SettingDefs;

export const SOURCE = {
  "exactly.once.support": {
    type: "string",
    doc: "Required: it is refused where the worker does not write with transactions.",
    default: "requested",
    oneOf: ["requested", "required"],
    importance: "low",
    group: "Exactly Once Support",
  },
  "producer.override.compression.type": {
    type: "string",
    doc: "How batches are packed on their way and in the log. Only packed, records that are larger than max.message.bytes may be small enough.",
    default: "none",
    oneOf: ["none", "gzip", "snappy", "lz4", "zstd"],
    importance: "low",
    group: "Common",
  },
  "topic.creation.default.partitions": {
    type: "int",
    doc: "Partitions of topics that it creates; -1: as the cluster has it.",
    default: -1,
    min: -1,
    importance: "low",
    group: "Topic Creation",
  },
  "topic.creation.default.replication.factor": {
    type: "int",
    doc: "Replicas of topics that it creates; -1: as the cluster has it.",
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
    doc: "Or all topics whose whole name fits this pattern.",
    default: "",
    check: javaPatternError,
    importance: "high",
    group: "Common",
  },
  "errors.deadletterqueue.topic.name": {
    type: "string",
    doc: "Topic for records that are skipped; empty: they are gone.",
    default: "",
    group: "Error Handling",
  },
  "errors.deadletterqueue.topic.replication.factor": {
    type: "int",
    doc: "Replicas of that topic; -1: as the cluster has it.",
    default: -1,
    min: -1,
    importance: "low",
    group: "Error Handling",
  },
  "errors.deadletterqueue.context.headers.enable": {
    type: "boolean",
    doc: "Say in headers why and where from.",
    default: false,
    group: "Error Handling",
  },
  "consumer.override.auto.offset.reset": {
    type: "string",
    doc: "Where a topic is begun.",
    default: "earliest",
    oneOf: ["earliest", "latest"],
    importance: "low",
    group: "Common",
  },
} as const satisfies SettingDefs;
