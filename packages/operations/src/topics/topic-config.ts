/** Describes and changes configs, and predicts what a change of retention or compaction deletes. */
import { type ConfigEntry, type ConfigLoss, problemOf, throwProblem, type WouldDelete } from "@vitrine/api";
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
import { logBounds } from "./log-bounds.ts";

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
/** A lower value of one of these lets the cleaner remove records that it has kept so far. */
const CLEANER_CONFIGS: ReadonlySet<string> = new Set([
  "delete.retention.ms",
  "max.compaction.lag.ms",
  "min.cleanable.dirty.ratio",
  "min.compaction.lag.ms",
  "segment.bytes",
  "segment.ms",
]);
const OFFSETS_MS = 2_000;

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

/**
 * The most that the changes delete of the topic's present records; null if they affect neither retention nor
 * compaction. Only reading every key would tell what compaction removes, so each record that retention leaves counts.
 */
export async function wouldDelete(admin: Admin, topic: TopicInfo, changes: ConfigChanges): Promise<ConfigLoss | null> {
  const retention = await retentionLoss(admin, topic, changes);
  if (!(await compactsMore(admin, topic, changes))) return retention && { loss: retention, compactable: [] };
  const { records = 0, bytes = 0, partitions = [], unavailable = [] } = retention ?? {};
  const all = topic.partitions.map(({ partition }) => partition);
  const newStarts = new Map(partitions.map((row) => [row.partition, row.would_start]));
  const uncounted = new Set(unavailable);
  const compactable = [];
  for (const [partition, { logStart, end }] of await logBounds(admin, topic, all, OFFSETS_MS)) {
    const start = newStarts.get(partition) ?? logStart;
    if (start === null || end === null) uncounted.add(partition);
    else if (end > start) compactable.push({ partition, start, end });
  }
  const count = compactable.reduce((sum, { start, end }) => sum + end - start, 0);
  const loss = {
    records: records + count,
    bytes: count > 0 ? null : bytes,
    partitions,
    compactable: count,
    unavailable: all.filter((partition) => uncounted.has(partition)),
  };
  return { loss, compactable };
}

/** Whether the changes enable compaction, or let it remove more or sooner. */
async function compactsMore(admin: Admin, topic: TopicInfo, changes: ConfigChanges): Promise<boolean> {
  if (!changes.some(([name]) => name === "cleanup.policy" || CLEANER_CONFIGS.has(name))) return false;
  const configs = await admin.describeConfigs({ type: "topic", name: topic.name }, { includeSynonyms: true });
  const current = new Map(configs.map((config) => [config.name, config]));
  const policy = current.get("cleanup.policy");
  const inherited = policy?.synonyms.find(({ source }) => source !== "DYNAMIC_TOPIC_CONFIG")?.value;
  const change = changes.find(([name]) => name === "cleanup.policy");
  const compacts = (value: string | null | undefined) => /compact/i.test(value ?? "");
  if (!compacts(change === undefined ? policy?.value : (change[1] ?? inherited))) return false;
  // An inherited value may have another unit, as log.roll.hours has, so removing an override counts as lowering it.
  const lowers = (name: string, value: string | null) =>
    value === null
      ? current.get(name)?.source === "DYNAMIC_TOPIC_CONFIG"
      : Number(value) < Number(current.get(name)?.value);
  return !compacts(policy?.value) || changes.some(([name, value]) => CLEANER_CONFIGS.has(name) && lowers(name, value));
}

/** What retention would delete immediately after the changes; null if they do not affect retention. */
async function retentionLoss(admin: Admin, topic: TopicInfo, changes: ConfigChanges): Promise<WouldDelete | null> {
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
