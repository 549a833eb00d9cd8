/**
 * Resolves the effective value of a setting and its source. The precedence for a topic is: topic, broker, cluster-wide
 * default, the broker's properties file, Kafka's default.
 */
import { type ConfigDef, type NodeId, parseConfigValue } from "@vitrine/core";
import { brokerConfigDef, fallbacksOf } from "./broker-configs.ts";
import { type MetadataImage, configOf } from "../image/image.ts";
import { TOPIC_CONFIGS, topicConfigDef } from "./topic-configs.ts";

/** Kafka's `ConfigSource`. */
export type ConfigSource =
  | "DYNAMIC_TOPIC"
  | "DYNAMIC_BROKER"
  | "DYNAMIC_DEFAULT_BROKER"
  | "STATIC_BROKER"
  | "DEFAULT"
  | "DYNAMIC_BROKER_LOGGER"
  | "DYNAMIC_CLIENT_METRICS"
  | "DYNAMIC_GROUP";

/** The node whose settings apply. Settings can differ between brokers. */
export interface NodeConfigs {
  /** null ignores per-broker overrides: for the controller, and for a node without the broker role. */
  readonly brokerId: NodeId | null;
  /** The start-up settings, by Kafka's names. */
  readonly staticConfigs: ReadonlyMap<string, string>;
}

/** One possible source of a setting's value. */
export interface ConfigLayer {
  /** The setting's name in that source. */
  readonly name: string;
  /** The value as it appears in that source. */
  readonly value: string;
  readonly source: ConfigSource;
  /** In the unit of the requested setting, for example hours converted to milliseconds. */
  readonly effective: string;
}

/** The layers of a broker setting that have a value, including Kafka's default. The first one applies. */
export function brokerConfigLayers(image: MetadataImage, name: string, node: NodeConfigs): ConfigLayer[] {
  const layers: ConfigLayer[] = [];
  const add = (source: ConfigSource, at: string, value: string | null | undefined, factor = 1) => {
    if (value !== undefined && value !== null)
      layers.push({ name: at, value, source, effective: scaled(value, factor) });
  };
  const set = (resourceName: string) =>
    canonical(brokerConfigDef(name), configOf(image, "broker", resourceName).get(name));
  if (node.brokerId !== null) add("DYNAMIC_BROKER", name, set(String(node.brokerId)));
  add("DYNAMIC_DEFAULT_BROKER", name, set(""));
  const fallbacks = fallbacksOf(name);
  add("STATIC_BROKER", name, node.staticConfigs.get(name));
  for (const other of fallbacks) add("STATIC_BROKER", other.name, node.staticConfigs.get(other.name), other.factor);
  add("DEFAULT", name, brokerConfigDef(name)?.default);
  for (const other of fallbacks) add("DEFAULT", other.name, brokerConfigDef(other.name)?.default, other.factor);
  return layers;
}

/** The layers of a topic setting. A null `topicName` means a new topic. */
export function topicConfigLayers(
  image: MetadataImage,
  topicName: string | null,
  def: ConfigDef,
  node: NodeConfigs,
): ConfigLayer[] {
  const own = topicName === null ? undefined : configOf(image, "topic", topicName).get(def.name);
  return ownLayers(image, def, own, "DYNAMIC_TOPIC", node);
}

/** The layers of a group's setting. Groups have settings before they have members. */
export function groupConfigLayers(
  image: MetadataImage,
  groupId: string,
  def: ConfigDef,
  node: NodeConfigs,
): ConfigLayer[] {
  return ownLayers(image, def, configOf(image, "group", groupId).get(def.name), "DYNAMIC_GROUP", node);
}

/** The layers of a subscription's setting. As in Kafka, the default is not a layer. */
export function clientMetricsConfigLayers(
  image: MetadataImage,
  subscription: string,
  { name }: ConfigDef,
): ConfigLayer[] {
  const value = configOf(image, "client-metrics", subscription).get(name);
  return value === undefined ? [] : [{ name, value, source: "DYNAMIC_CLIENT_METRICS", effective: value }];
}

function ownLayers(
  image: MetadataImage,
  def: ConfigDef,
  own: string | undefined,
  source: ConfigSource,
  node: NodeConfigs,
): ConfigLayer[] {
  const layers: ConfigLayer[] = [];
  const value = canonical(def, own);
  if (value !== undefined) layers.push({ name: def.name, value, source, effective: value });
  if (def.brokerDefault !== undefined) layers.push(...brokerConfigLayers(image, def.brokerDefault, node));
  if (layers.at(-1)?.source !== "DEFAULT" && def.default !== null)
    layers.push({ name: def.brokerDefault ?? def.name, value: def.default, source: "DEFAULT", effective: def.default });
  return layers;
}

/** Normalizes a value, because older versions stored it as the user typed it. */
function canonical(def: ConfigDef | undefined, value: string | undefined): string | undefined {
  const parsed = def && value !== undefined ? parseConfigValue(def, value) : null;
  return parsed?.ok ? parsed.value : value;
}

/** -1 means no limit in every unit. */
function scaled(value: string, factor: number): string {
  return factor === 1 || Number(value) < 0 ? value : String(Number(value) * factor);
}

/**
 * The parsed topic settings that leaders, logs and record validation need. Infinity or -1 means no limit, as noted on
 * each field.
 */
export interface TopicConfig {
  /** Every setting as text, by Kafka's name. */
  readonly values: ReadonlyMap<string, string>;
  readonly minInsyncReplicas: number;
  readonly uncleanLeaderElection: boolean;
  readonly cleanupPolicy: { readonly delete: boolean; readonly compact: boolean };
  /** -1: no limit. */
  readonly retentionMs: number;
  readonly retainsByArrival: boolean;
  /** -1: no limit. */
  readonly retentionBytes: number;
  readonly segmentMs: number;
  readonly segmentBytes: number;
  readonly maxMessageBytes: number;
  readonly messageTimestampType: "CreateTime" | "LogAppendTime";
  /** Infinity: no limit. */
  readonly messageTimestampBeforeMaxMs: number;
  /** Infinity: no limit. */
  readonly messageTimestampAfterMaxMs: number;
  readonly compressionType: string;
  readonly deleteRetentionMs: number;
  /** Which parts of a record must reference a registered schema. */
  readonly needsSchemas: { readonly keys: boolean; readonly values: boolean };
}

/** A topic's effective settings on a node. A topic that has no settings or does not exist yet gets the defaults. */
export function effectiveTopicConfig(image: MetadataImage, topicName: string | null, node: NodeConfigs): TopicConfig {
  const values = new Map<string, string>();
  for (const def of TOPIC_CONFIGS) {
    const value = topicConfigLayers(image, topicName, def, node)[0]?.effective;
    if (value !== undefined) values.set(def.name, value);
  }
  return topicConfigOf(values);
}

/** The effective value of one topic setting, as a string. This is cheaper than resolving all settings. */
export function effectiveTopicValue(
  image: MetadataImage,
  topicName: string | null,
  name: string,
  node: NodeConfigs,
): string | undefined {
  const def = topicConfigDef(name);
  return def && topicConfigLayers(image, topicName, def, node)[0]?.effective;
}

/** The effective `min.insync.replicas` of a topic. All code must resolve it here. */
export function minIsrOf(image: MetadataImage, topicName: string, node: NodeConfigs): number {
  return Number(effectiveTopicValue(image, topicName, "min.insync.replicas", node));
}

/** The effective value of one broker setting, as a string. */
export function effectiveBrokerValue(image: MetadataImage, name: string, node: NodeConfigs): string | undefined {
  return brokerConfigLayers(image, name, node)[0]?.effective;
}

function topicConfigOf(values: ReadonlyMap<string, string>): TopicConfig {
  const number = (name: string) => Number(values.get(name));
  const unlimited = (name: string) => (number(name) >= LONG_MAX ? Infinity : number(name));
  const policy = (values.get("cleanup.policy") ?? "").split(",").map((item) => item.trim());
  return {
    values,
    minInsyncReplicas: number("min.insync.replicas"),
    uncleanLeaderElection: values.get("unclean.leader.election.enable") === "true",
    cleanupPolicy: { delete: policy.includes("delete"), compact: policy.includes("compact") },
    retentionMs: number("retention.ms"),
    retainsByArrival: values.get("vitrine.retention.arrival.enable") === "true",
    retentionBytes: number("retention.bytes"),
    segmentMs: number("segment.ms"),
    segmentBytes: number("segment.bytes"),
    maxMessageBytes: number("max.message.bytes"),
    messageTimestampType: values.get("message.timestamp.type") === "LogAppendTime" ? "LogAppendTime" : "CreateTime",
    messageTimestampBeforeMaxMs: unlimited("message.timestamp.before.max.ms"),
    messageTimestampAfterMaxMs: unlimited("message.timestamp.after.max.ms"),
    compressionType: values.get("compression.type") ?? "producer",
    deleteRetentionMs: number("delete.retention.ms"),
    needsSchemas: {
      keys: values.get("confluent.key.schema.validation") === "true",
      values: values.get("confluent.value.schema.validation") === "true",
    },
  };
}

const LONG_MAX = 2 ** 63;
