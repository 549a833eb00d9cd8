/** Settings of a worker, by Kafka's names. Other defaults than Kafka's are said in the manual. */
import { PROVIDERS } from "../config/config-providers.ts";
import { parseSettings } from "../config/parse-settings.ts";
import type { ConfigOf, SettingDefs } from "../plugin/setting.ts";

export const WORKER = {
  "group.id": { type: "string", doc: "Workers of the same group share the work.", default: "vitrine-connect" },
  "config.storage.topic": { type: "string", doc: "Topic for connectors and their tasks.", default: "connect-configs" },
  "offset.storage.topic": { type: "string", doc: "Topic for what sources have read.", default: "connect-offsets" },
  "offset.storage.partitions": {
    type: "int",
    doc: "Its partitions, and the slots in which work is dealt out.",
    default: 25,
    min: 1,
  },
  "status.storage.topic": { type: "string", doc: "Topic for what workers say of tasks.", default: "connect-status" },
  "status.storage.partitions": { type: "int", doc: "Its partitions.", default: 5, min: 1 },
  "storage.replication.factor": {
    type: "int",
    doc: "Replicas of the three; -1: as the cluster has it.",
    default: -1,
    min: -1,
  },
  "offset.flush.interval.ms": {
    type: "long",
    doc: "How often offsets are kept and committed.",
    default: 1_000,
    min: 1,
  },
  "task.shutdown.graceful.timeout.ms": {
    type: "long",
    doc: "Time for a task to end in order.",
    default: 5_000,
    min: 1,
  },
  "session.timeout.ms": {
    type: "int",
    doc: "A worker that is silent for so long loses its work.",
    default: 10_000,
    min: 1_000,
  },
  "topic.tracking.enable": { type: "boolean", doc: "Remember which topics a connector works with.", default: true },
  "topic.tracking.allow.reset": { type: "boolean", doc: "Allow to forget them.", default: true },
  "exactly.once.source.support": {
    type: "string",
    doc: "enabled: sources write each poll with its offset in one transaction.",
    default: "disabled",
    oneOf: ["disabled", "preparing", "enabled"],
  },
  "config.providers": {
    type: "list",
    doc: "Where configurations may take secrets from.",
    default: [],
    oneOf: PROVIDERS,
  },
  "schema.registry.url": {
    type: "string",
    doc: "For converters that name no registry of their own.",
    default: null,
  },
  "plugin.path": { type: "list", doc: "Directories with plugins.", default: [] },
} as const satisfies SettingDefs;

export type WorkerConfig = ConfigOf<typeof WORKER>;

/** For connectors that name none: text for keys, JSON as people write it for values. */
const CONVERTERS: ReadonlyMap<string, string> = new Map([
  ["key.converter", "org.apache.kafka.connect.storage.StringConverter"],
  ["value.converter", "org.apache.kafka.connect.json.JsonConverter"],
  ["value.converter.schemas.enable", "false"],
  // Otherwise a NULL in a column that has a default would reach the topic as that default.
  ["value.converter.replace.null.with.default", "false"],
  ["header.converter", "org.apache.kafka.connect.storage.SimpleHeaderConverter"],
]);

/** Throws the sentences that say what is wrong. */
export function readWorkerSettings(settings: ReadonlyMap<string, string>): {
  readonly config: WorkerConfig;
  readonly converters: ReadonlyMap<string, string>;
} {
  const { config, faults } = parseSettings(WORKER, settings);
  const sentences = [...faults.values()].flat();
  if (sentences.length > 0) throw new Error(sentences.join("; "));
  const own = [...settings].filter(([name]) => /^(?:key|value|header)\.converter(?:\.|$)/.test(name));
  // A setting below `value.converter.` alone is meant for the default one.
  const kept = [...CONVERTERS].filter(([name]) => !settings.has(name.split(".", 2).join(".")));
  const { "schema.registry.url": registry } = config;
  const shared = registry === null ? [] : [["schema.registry.url", registry] as const];
  const ofConsumers = ["auto.offset.reset", "isolation.level"].flatMap((name) => {
    const value = settings.get(`consumer.${name}`);
    return value === undefined ? [] : [[`consumer.override.${name}`, value] as const];
  });
  return { config, converters: new Map([...kept, ...own, ...shared, ...ofConsumers]) };
}
