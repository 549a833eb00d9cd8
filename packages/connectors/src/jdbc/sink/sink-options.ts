/** The behaviour of a sink task, whether Confluent's or Debezium's settings describe it. */
import type { ConfigOf, ConnectValue, SettingDefs, SettingFault } from "@vitrine/connect/plugin";
import { DEFAULTS_SETTING, unsupportedSetting } from "@vitrine/connect/plugin";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import type { Connection } from "../open-database.ts";

export type InsertMode = "insert" | "upsert" | "update";
export type KeyMode = "none" | "kafka" | "record_key" | "record_value" | "record_header";

export interface SinkOptions {
  readonly connection: Connection;
  /** With the placeholders `${topic}` and `${source.NAME}`. */
  readonly tableFormat: string;
  /** What `${topic}` stands for. */
  readonly topicInName: (topic: string) => string;
  /** Names are lower-cased in PostgreSQL, as unquoted identifiers are. */
  readonly foldsNames: boolean;
  /** null, in both: each record decides (IO42a). */
  readonly insertMode: InsertMode | null;
  readonly keyMode: KeyMode | null;
  readonly keyFields: readonly string[];
  readonly isWanted: (topic: string, field: string) => boolean;
  readonly isUnavailable: (value: ConnectValue) => boolean;
  readonly deletes: "apply" | "reject" | "skip";
  /** null: applied, unless the table has rows that the source had deleted or replaced before. */
  readonly truncates: boolean | null;
  /** null: created, unless it is uncertain whether the table needs a primary key. */
  readonly createsTables: boolean | null;
  readonly addsColumns: boolean;
  /** A connector from release 0.6 keeps the quotes of JSON keys, and stops for no truncate and no missing privilege. */
  readonly hasEarlierDefaults: boolean;
  /** How the connector's settings spell each fix, for messages. */
  readonly names: {
    readonly keyMode: string;
    readonly keyFields: string;
    readonly createTables: string;
    readonly addColumns: string;
    readonly selectFields: string;
    readonly skipDeletes: string;
  };
}

/** The record is at fault, whatever the database's state. */
export class RecordError extends Error {}

/** Skipping the record would leave a wrong copy, so the task stops whatever `errors.tolerance` says. */
export class StopError extends RecordError {}

/** The settings that both originals name alike. */
export const SHARED_SETTINGS = {
  ...DEFAULTS_SETTING,
  "insert.mode": {
    type: "string",
    doc:
      "insert adds a row per record, upsert replaces the row with the same key, update changes existing rows only. " +
      "Unset: upsert for change events and windowed SQL tables, otherwise insert.",
    default: null,
    earlierDefault: "insert",
    oneOf: ["insert", "upsert", "update"],
    importance: "high",
  },
  "delete.enabled": {
    type: "boolean",
    doc: "A tombstone or delete event deletes the row with the record's key. Unset: it does.",
    default: null,
    earlierDefault: false,
  },
  "truncate.enabled": {
    type: "boolean",
    doc: "A truncate event deletes all rows of its table. Unset: it does, unless the table keeps a history.",
    default: null,
    earlierDefault: false,
  },
  "unavailable.value.placeholder": {
    type: "string",
    doc: "What the CDC source sends instead of an unchanged large value.",
    default: UNAVAILABLE,
    importance: "low",
    check: (value) => (value === "" ? "must not be empty" : null),
  },
} as const satisfies SettingDefs;

export const UTC_ONLY = unsupportedSetting("timestamps are written in UTC", "UTC", "Etc/UTC", "GMT", "Z");

export function tableFormatProblem(format: string): string | null {
  const unknown = /\$\{(?!topic\}|source\.\w+\})[^}]*\}/.exec(format)?.[0];
  return unknown === undefined ? null : `${unknown} is not a placeholder; use \${topic} or \${source.table}`;
}

export function keyModeErrors(
  config: ConfigOf<typeof SHARED_SETTINGS>,
  keyMode: SinkOptions["keyMode"],
  keyFields: readonly string[],
  names: SinkOptions["names"],
): SettingFault[] {
  const errors: SettingFault[] = [];
  const { "insert.mode": insertMode, "delete.enabled": deletes } = config;
  if (insertMode !== null && insertMode !== "insert" && keyMode === "none")
    errors.push({
      setting: names.keyMode,
      message: `insert.mode=${insertMode} needs a key; set ${names.keyMode} to record_key, record_value or kafka`,
    });
  if (deletes === true && (keyMode === null ? insertMode === "insert" : keyMode !== "record_key"))
    errors.push({ setting: "delete.enabled", message: `delete.enabled=true needs ${names.keyMode}=record_key` });
  if (keyMode === "kafka" && keyFields.length !== 0 && keyFields.length !== 3)
    errors.push({
      setting: names.keyFields,
      message: `${names.keyMode}=kafka needs no or three columns, for the topic, partition and offset`,
    });
  return errors;
}
