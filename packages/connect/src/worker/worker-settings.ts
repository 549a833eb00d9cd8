/** Worker settings, under Kafka's names. The manual lists the defaults that differ from Kafka's. */
import { PROVIDERS } from "../config/config-providers.ts";
import { parseSettings } from "../config/parse-settings.ts";
import type { ConfigOf, SettingDefs } from "../plugin/setting.ts";

export const WORKER = {
  "group.id": { type: "string", doc: "Workers of the same group share the work.", default: "vitrine-connect" },
  "config.storage.topic": {
    type: "string",
    doc: "The topic for connector and task configurations.",
    default: "connect-configs",
  },
  "offset.storage.topic": { type: "string", doc: "The topic for source offsets.", default: "connect-offsets" },
  "offset.storage.partitions": {
    type: "int",
    doc: "The partition count of the offsets topic, which is also the number of slots for assigning work.",
    default: 25,
    min: 1,
  },
  "status.storage.topic": {
    type: "string",
    doc: "The topic for connector and task statuses.",
    default: "connect-status",
  },
  "status.storage.partitions": { type: "int", doc: "The partition count of the status topic.", default: 5, min: 1 },
  "storage.replication.factor": {
    type: "int",
    doc: "The replication factor of the three internal topics; -1: the cluster default.",
    default: -1,
    min: -1,
  },
  "offset.flush.interval.ms": {
    type: "long",
    doc: "How often offsets are stored and committed.",
    default: 1_000,
    min: 1,
  },
  "task.shutdown.graceful.timeout.ms": {
    type: "long",
    doc: "How long a task may take to shut down gracefully.",
    default: 5_000,
    min: 1,
  },
  "session.timeout.ms": {
    type: "int",
    doc: "A worker that sends no heartbeat for this long loses its assignment.",
    default: 10_000,
    min: 1_000,
  },
  "topic.tracking.enable": { type: "boolean", doc: "Tracks the topics that each connector uses.", default: true },
  "topic.tracking.allow.reset": {
    type: "boolean",
    doc: "Allows resetting a connector's tracked topics.",
    default: true,
  },
  "exactly.once.source.support": {
    type: "string",
    doc: "Whether sources write records and offsets in one transaction. Unset: all but those with vitrine.defaults=0.6.",
    default: null,
    oneOf: ["disabled", "preparing", "enabled"],
  },
  "config.providers": {
    type: "list",
    doc: "The config providers from which configurations may read secrets.",
    default: [],
    oneOf: PROVIDERS,
  },
  "schema.registry.url": {
    type: "string",
    doc: "The Schema Registry for converters that do not specify one.",
    default: null,
  },
  "plugin.path": { type: "list", doc: "Directories that contain plugins.", default: [] },
} as const satisfies SettingDefs;

export type WorkerConfig = ConfigOf<typeof WORKER>;

/** Transactions need further permissions, which the worker of a stored connector may lack (CN37). */
export function usesTransactions({ "exactly.once.source.support": support }: WorkerConfig, defaults: string): boolean {
  return support === null ? defaults !== "0.6" : support === "enabled";
}

/** The default converters: string keys and schemaless JSON values. */
const CONVERTERS: ReadonlyMap<string, string> = new Map([
  ["key.converter", "org.apache.kafka.connect.storage.StringConverter"],
  ["value.converter", "org.apache.kafka.connect.json.JsonConverter"],
  ["value.converter.schemas.enable", "false"],
  // Otherwise a NULL in a column that has a default would reach the topic as that default.
  ["value.converter.replace.null.with.default", "false"],
  ["header.converter", "org.apache.kafka.connect.storage.SimpleHeaderConverter"],
]);

/** Throws one error that lists all invalid settings. */
export function readWorkerSettings(settings: ReadonlyMap<string, string>): {
  readonly config: WorkerConfig;
  readonly converters: ReadonlyMap<string, string>;
} {
  const { config, errors } = parseSettings(WORKER, settings);
  const messages = [...errors.values()].flat();
  if (messages.length > 0) throw new Error(messages.join("; "));
  const own = [...settings].filter(([name]) => /^(?:key|value|header)\.converter(?:\.|$)/.test(name));
  // A default converter's settings apply unless the converter itself is overridden.
  const kept = [...CONVERTERS].filter(([name]) => !settings.has(name.split(".", 2).join(".")));
  const { "schema.registry.url": registry } = config;
  const access = [...settings].filter(([name]) => name.startsWith("schema.registry."));
  const shared = registry === null ? [] : [...access, ["schema.registry.url", registry] as const];
  const ofConsumers = ["auto.offset.reset", "isolation.level"].flatMap((name) => {
    const value = settings.get(`consumer.${name}`);
    return value === undefined ? [] : [[`consumer.override.${name}`, value] as const];
  });
  return { config, converters: new Map([...kept, ...own, ...shared, ...ofConsumers]) };
}
