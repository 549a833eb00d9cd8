/** Describes and changes configs, and predicts what a retention change deletes. */
import { type ConfigEntry, problemOf, throwProblem, type WouldDelete } from "@vitrine/api";
import { closest } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type Admin,
  type Config,
  type ConfigChanges,
  type ConfigResource,
  type ConfigSource,
  KafkaError,
} from "@vitrine/kafka-client";

const SOURCES: Readonly<Record<ConfigSource, string>> = {
  UNKNOWN: "default",
  DYNAMIC_TOPIC_CONFIG: "topic",
  DYNAMIC_BROKER_CONFIG: "broker",
  DYNAMIC_DEFAULT_BROKER_CONFIG: "cluster",
  STATIC_BROKER_CONFIG: "static",
  DEFAULT_CONFIG: "default",
  DYNAMIC_BROKER_LOGGER_CONFIG: "logger",
  DYNAMIC_CLIENT_METRICS_CONFIG: "client-metrics",
  DYNAMIC_GROUP_CONFIG: "group",
};
const RETENTION_CONFIGS: ReadonlySet<string> = new Set(["retention.ms", "retention.bytes", "cleanup.policy"]);

/** Every config of a topic or broker, with its effective value. */
export async function configEntries(admin: Admin, resource: ConfigResource): Promise<ConfigEntry[]> {
  const options = { includeDocumentation: true, includeSynonyms: resource.type === "broker" };
  return (await admin.describeConfigs(resource, options)).map((config) => ({
    name: config.name,
    value: config.isSensitive ? null : config.value,
    source: SOURCES[config.source],
    default: config.source === "DEFAULT_CONFIG",
    ...overriddenDefault(config),
    read_only: config.isReadOnly,
    sensitive: config.isSensitive,
    type: config.type,
    doc: config.documentation,
  }));
}

/** A synonym of another name may have another unit: the default of `log.retention.ms` is in `log.retention.hours`. */
function overriddenDefault({ name, source, isSensitive, synonyms }: Config): Pick<ConfigEntry, "default_value"> {
  const value = synonyms.find((synonym) => synonym.source === "DEFAULT_CONFIG" && synonym.name === name)?.value ?? null;
  return source === "DEFAULT_CONFIG" || isSensitive || value === null ? {} : { default_value: value };
}

/** Changes or validates a topic's configs. The problem for a misspelt name suggests the right one. */
export async function alterTopicConfig(admin: Admin, topic: string, changes: ConfigChanges, validateOnly: boolean) {
  try {
    await admin.alterTopicConfigs(topic, changes, { validateOnly });
  } catch (error) {
    if (!(error instanceof KafkaError) || error.failure.error !== "INVALID_CONFIG") throw error;
    const names = (await admin.describeConfigs({ type: "topic", name: topic })).map(({ name }) => name);
    const unknown = changes.find(([name]) => !names.includes(name))?.[0];
    const near = unknown === undefined ? undefined : closest(unknown, names);
    throwProblem({ ...problemOf(error.failure), ...(near !== undefined && { hint: `did you mean ${near}?` }) });
  }
}

/** What retention would delete immediately after the changes; null if they do not affect retention. */
export async function wouldDelete(admin: Admin, topic: TopicInfo, changes: ConfigChanges): Promise<WouldDelete | null> {
  if (!changes.some(([name]) => RETENTION_CONFIGS.has(name))) return null;
  const previews = await admin.previewRetention(topic, changes);
  const reported = new Set(previews.map(({ partition }) => partition));
  const partitions = previews
    .filter(({ logStart, newLogStart }) => newLogStart > logStart)
    .toSorted((a, b) => a.partition - b.partition)
    .map(({ partition, logStart, newLogStart, deletedBytes }) => ({
      partition,
      log_start: logStart,
      would_start: newLogStart,
      bytes: deletedBytes,
    }));
  const isCounted = partitions.every(({ bytes }) => bytes !== null);
  return {
    records: partitions.reduce((sum, row) => sum + row.would_start - row.log_start, 0),
    bytes: isCounted ? partitions.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0) : null,
    partitions,
    unavailable: topic.partitions.map(({ partition }) => partition).filter((partition) => !reported.has(partition)),
  };
}
