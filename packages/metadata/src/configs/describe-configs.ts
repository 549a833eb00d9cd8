/**
 * DescribeConfigs: every setting of a topic or broker with its value, source, synonyms and documentation. The REST API
 * and the console's form use it too.
 */
import { checkTopicName, type ConfigDef, errorCode, type ErrorName, NO_EFFECT_NOTE } from "@vitrine/core";
import { BROKER_CONFIGS, brokerConfigDef, isClusterWide } from "./broker-configs.ts";
import { CLIENT_METRICS_CONFIGS } from "./client-metrics-configs.ts";
import type { ConfigLayer, ConfigSource, NodeConfigs } from "./effective-configs.ts";
import {
  brokerConfigLayers,
  clientMetricsConfigLayers,
  groupConfigLayers,
  topicConfigLayers,
} from "./effective-configs.ts";
import { EXTRA_GROUP_CONFIGS, GROUP_CONFIGS } from "./group-configs.ts";
import { type MetadataImage, configOf } from "../image/image.ts";
import {
  BROKER_LOGGER_RESOURCE,
  BROKER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  TOPIC_RESOURCE,
  resourceTypeOf,
} from "../image/records.ts";
import { EXTRA_TOPIC_CONFIGS, TOPIC_CONFIGS } from "./topic-configs.ts";
import type {
  DescribeConfigsRequest,
  DescribeConfigsRequestDescribeConfigsResource,
  DescribeConfigsResponse,
  DescribeConfigsResponseDescribeConfigsResourceResult,
  DescribeConfigsResponseDescribeConfigsResult,
} from "@vitrine/protocol/types";

/** Kafka's `ConfigSource` codes. */
export const CONFIG_SOURCE_CODES: Readonly<Record<ConfigSource, number>> = {
  DYNAMIC_TOPIC: 1,
  DYNAMIC_BROKER: 2,
  DYNAMIC_DEFAULT_BROKER: 3,
  STATIC_BROKER: 4,
  DEFAULT: 5,
  DYNAMIC_BROKER_LOGGER: 6,
  DYNAMIC_CLIENT_METRICS: 7,
  DYNAMIC_GROUP: 8,
};

const CONFIG_TYPE_CODES: Readonly<Record<ConfigEntry["type"], number>> = {
  unknown: 0,
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};

/** The description of one setting. */
export interface ConfigEntry {
  readonly name: string;
  /** null: not set and without default, or a secret. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly readOnly: boolean;
  readonly sensitive: boolean;
  /** `unknown`: a name that Kafka has no definition for. */
  readonly type: ConfigDef["type"] | "unknown";
  readonly documentation: string;
  /** The possible sources, in order of precedence. The first is in effect. */
  readonly synonyms: readonly { readonly name: string; readonly value: string | null; readonly source: ConfigSource }[];
}

/** Every setting of a topic; null describes a new topic. */
export function topicConfigEntries(image: MetadataImage, topicName: string | null, node: NodeConfigs): ConfigEntry[] {
  const extra = EXTRA_TOPIC_CONFIGS.filter(({ name }) => configOf(image, "topic", topicName ?? "").has(name));
  return [...TOPIC_CONFIGS, ...extra].map((def) => {
    const layers = topicConfigLayers(image, topicName, def, node);
    const brokerLayers = layers.filter(
      ({ source, name }) => source !== "DYNAMIC_TOPIC" && isBrokerDefault(source, name),
    );
    const own = layers.filter(({ source }) => source === "DYNAMIC_TOPIC");
    return entry(def, layers[0], [...own, ...fromName(brokerLayers, def.brokerDefault)], false);
  });
}

/** Every setting of the broker `node`, including unknown ones that were set on it. */
export function brokerConfigEntries(image: MetadataImage, node: NodeConfigs): ConfigEntry[] {
  const known = BROKER_CONFIGS.map((def) => {
    const layers = fromName(brokerConfigLayers(image, def.name, node), def.name);
    return entry(def, layers[0], layers, def.dynamic !== true);
  });
  const names = new Set([String(node.brokerId), ""].flatMap((id) => [...configOf(image, "broker", id).keys()]));
  const others = [...names].filter((name) => !brokerConfigDef(name) || isClusterWide(name));
  return [...known, ...others.map((name) => setEntry(name, brokerConfigLayers(image, name, node)))];
}

/** Every setting of a group, whether or not the group exists. */
export function groupConfigEntries(image: MetadataImage, groupId: string, node: NodeConfigs): ConfigEntry[] {
  const own = configOf(image, "group", groupId);
  return [...GROUP_CONFIGS, ...EXTRA_GROUP_CONFIGS.filter(({ name }) => own.has(name))].map((def) => {
    const layers = groupConfigLayers(image, groupId, def, node);
    return entry(def, layers[0], layers, false);
  });
}

/** Every setting of a client metrics subscription, whether or not it exists. */
export function clientMetricsConfigEntries(image: MetadataImage, subscription: string): ConfigEntry[] {
  return CLIENT_METRICS_CONFIGS.map((def) => {
    const layers = clientMetricsConfigLayers(image, subscription, def);
    const one = entry(def, layers[0], layers, false);
    return layers.length > 0 ? one : { ...one, value: def.default };
  });
}

/** The cluster-wide dynamic settings, and as in Kafka no others. */
export function clusterDefaultEntries(image: MetadataImage): ConfigEntry[] {
  return [...configOf(image, "broker", "")].map(([name, value]) =>
    setEntry(name, [{ name, value, source: "DYNAMIC_DEFAULT_BROKER", effective: value }]),
  );
}

/** A broker setting that was set at run time. */
function setEntry(name: string, layers: readonly ConfigLayer[]): ConfigEntry {
  const def = brokerConfigDef(name);
  return def ? entry(def, layers[0], layers, def.dynamic !== true) : unknownEntry(name, layers);
}

/** Kafka does not list a default as a synonym if only the topic setting defines it. */
function isBrokerDefault(source: ConfigSource, name: string): boolean {
  return source !== "DEFAULT" || (brokerConfigDef(name)?.default ?? null) !== null;
}

/** Kafka lists a fallback such as `log.retention.hours` only after its primary setting. */
function fromName(layers: readonly ConfigLayer[], name: string | undefined): readonly ConfigLayer[] {
  const at = layers.findIndex((layer) => layer.name === name);
  return at < 0 ? [] : layers.slice(at);
}

/** `first` supplies the value, and the first synonym supplies the reported source. */
function entry(
  def: ConfigDef,
  first: ConfigLayer | undefined,
  synonyms: readonly ConfigLayer[],
  readOnly: boolean,
): ConfigEntry {
  const sensitive = def.type === "password";
  return {
    name: def.name,
    value: sensitive ? null : (first?.effective ?? null),
    source: synonyms[0]?.source ?? "DEFAULT",
    readOnly,
    sensitive,
    type: def.type,
    documentation: def.ignored ? `${def.doc} ${NO_EFFECT_NOTE}` : def.doc,
    synonyms: synonyms.map(({ name, value, source }) => ({ name, value: sensitive ? null : value, source })),
  };
}

/** An unknown setting may be a plugin's secret, so its value is never returned. */
function unknownEntry(name: string, layers: readonly ConfigLayer[]): ConfigEntry {
  const synonyms = layers.map((layer) => ({ name, value: null, source: layer.source }));
  const source = layers[0]?.source ?? "DEFAULT";
  return { name, value: null, source, readOnly: true, sensitive: true, type: "unknown", documentation: "", synonyms };
}

/** The DescribeConfigs response of the broker `node`. Another broker's settings must be requested from that broker. */
export function describeConfigs(
  image: MetadataImage,
  request: DescribeConfigsRequest,
  node: NodeConfigs,
): DescribeConfigsResponse {
  return {
    throttleTimeMs: 0,
    results: request.resources.map((resource) => describeResource(image, resource, request, node)),
  };
}

function describeResource(
  image: MetadataImage,
  resource: DescribeConfigsRequestDescribeConfigsResource,
  request: DescribeConfigsRequest,
  node: NodeConfigs,
): DescribeConfigsResponseDescribeConfigsResult {
  const { resourceType, resourceName, configurationKeys } = resource;
  const found = entriesOf(image, resourceType, resourceName, node);
  if (!found.ok)
    return { errorCode: errorCode(found.error), errorMessage: found.message, resourceType, resourceName, configs: [] };
  const wanted = configurationKeys === null || configurationKeys.length === 0 ? null : new Set(configurationKeys);
  return {
    errorCode: 0,
    errorMessage: null,
    resourceType,
    resourceName,
    configs: found.entries.filter((one) => wanted === null || wanted.has(one.name)).map((one) => wire(one, request)),
  };
}

type Found =
  | { readonly ok: true; readonly entries: readonly ConfigEntry[] }
  | { readonly ok: false; readonly error: ErrorName; readonly message: string };

function entriesOf(image: MetadataImage, type: number, name: string, node: NodeConfigs): Found {
  if (type === TOPIC_RESOURCE) {
    const problem = checkTopicName(name);
    if (problem) return { ok: false, error: "INVALID_TOPIC_EXCEPTION", message: problem };
    if (!image.topicsByName.has(name))
      return { ok: false, error: "UNKNOWN_TOPIC_OR_PARTITION", message: `Topic ${name} does not exist.` };
    return { ok: true, entries: topicConfigEntries(image, name, node) };
  }
  if (type === BROKER_RESOURCE) {
    if (name === "") return { ok: true, entries: clusterDefaultEntries(image) };
    if (name === String(node.brokerId)) return { ok: true, entries: brokerConfigEntries(image, node) };
    const message =
      `The settings of broker ${name} were requested from broker ${node.brokerId}; send the request to ` +
      `broker ${name}.`;
    return { ok: false, error: "INVALID_REQUEST", message };
  }
  if (type === BROKER_LOGGER_RESOURCE) {
    if (name === String(node.brokerId)) return { ok: true, entries: [loggerEntry(node)] };
    const message =
      `The loggers of broker ${name} were requested from broker ${node.brokerId}; send the request to broker ` +
      `${name}.`;
    return { ok: false, error: "INVALID_REQUEST", message };
  }
  if (name !== "" && type === CLIENT_METRICS_RESOURCE)
    return { ok: true, entries: clientMetricsConfigEntries(image, name) };
  if (name !== "" && resourceTypeOf(type) === "group")
    return { ok: true, entries: groupConfigEntries(image, name, node) };
  const message =
    name === "" ? "A group or subscription name must not be empty." : `Resource type ${type} is not supported.`;
  return { ok: false, error: "INVALID_REQUEST", message };
}

/** A broker has a single logger, whose level is fixed at startup. */
function loggerEntry(node: NodeConfigs): ConfigEntry {
  const value = (node.staticConfigs.get("vitrine.log.level") ?? "info").toUpperCase();
  const source = "DYNAMIC_BROKER_LOGGER";
  const documentation = "Log level of the broker: DEBUG, INFO, WARN or ERROR. Set by vitrine.log.level at start-up.";
  return {
    name: "root",
    value,
    source,
    readOnly: true,
    sensitive: false,
    type: "unknown",
    documentation,
    synonyms: [],
  };
}

function wire(one: ConfigEntry, request: DescribeConfigsRequest): DescribeConfigsResponseDescribeConfigsResourceResult {
  return {
    name: one.name,
    value: one.value,
    readOnly: one.readOnly,
    configSource: CONFIG_SOURCE_CODES[one.source],
    isSensitive: one.sensitive,
    synonyms: request.includeSynonyms
      ? one.synonyms.map(({ name, value, source }) => ({ name, value, source: CONFIG_SOURCE_CODES[source] }))
      : [],
    configType: CONFIG_TYPE_CODES[one.type],
    documentation: request.includeDocumentation ? one.documentation : null,
  };
}
