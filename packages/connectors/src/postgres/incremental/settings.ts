/** Debezium's settings for signals and incremental snapshots. */
import type { ConfigOf, SettingDefs } from "@vitrine/connect/plugin";
import type { TableName } from "../database/pgoutput.ts";

const COMMON = { group: "Incremental snapshots", importance: "low" } as const;
const optional = (doc: string) => ({ type: "string", doc, default: null, ...COMMON }) as const;

export const SIGNAL_SETTINGS = {
  "signal.data.collection": optional("The table, as schema.table, whose inserts control incremental snapshots."),
  "signal.enabled.channels": {
    type: "list",
    doc: "Where signals are read: source (the signal table) and kafka (the signal topic).",
    default: ["source"],
    ...COMMON,
  },
  "signal.kafka.topic": optional("The signal topic; by default topic.prefix followed by -signal."),
  "signal.kafka.bootstrap.servers": { type: "list", doc: "The brokers of the signal topic.", default: [], ...COMMON },
  "signal.consumer.PROPERTY": {
    ...optional("The security.protocol, sasl.* and ssl.* settings for these brokers."),
    type: "password",
    namePattern: /^signal\.consumer\.(?:security|sasl|ssl)\..+$/,
  },
  "incremental.snapshot.chunk.size": {
    type: "int",
    doc: "The number of rows that an incremental snapshot reads at once; at most 100,000 are used.",
    default: 1024,
    min: 1,
    ...COMMON,
  },
  "incremental.snapshot.watermarking.strategy": { ...optional("No watermarks are written."), hidden: true },
  "read.only": { ...optional("Incremental snapshots never write to a table."), hidden: true },
} as const satisfies SettingDefs;

export type SignalConfig = ConfigOf<typeof SIGNAL_SETTINGS>;

export const hasChannel = (config: SignalConfig, channel: "source" | "kafka"): boolean =>
  config["signal.enabled.channels"].some((name) => name.toLowerCase() === channel);

export const hasSignalTable = (config: SignalConfig): boolean =>
  Boolean(config["signal.data.collection"]) && hasChannel(config, "source");

/** The setting may have quotes, and may start with the database. */
export function isSignalTable(config: SignalConfig, { schema, name }: TableName): boolean {
  if (!hasSignalTable(config)) return false;
  const wanted = `.${config["signal.data.collection"]}`.replaceAll('"', "").toLowerCase();
  return wanted.endsWith(`.${schema}.${name}`.toLowerCase());
}
