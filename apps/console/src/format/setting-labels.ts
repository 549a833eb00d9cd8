import { formatBytes, plural } from "./numbers.ts";
import { durationError, parseDuration, parseSize } from "./quantities.ts";
import { formatRetention } from "./time.ts";

/** A commonly changed topic setting. */
export interface CommonSetting {
  readonly name: string;
  readonly label: string;
  /** Example input for a text field. */
  readonly example?: string;
  /** The allowed values and their labels. */
  readonly choices?: readonly (readonly [value: string, text: string])[];
  /** Describes the effect of a value. */
  readonly describe: (value: string, topic: TopicContext) => string;
}

/** The topic properties that setting descriptions depend on. */
export interface TopicContext {
  readonly rf: number | null;
  readonly cleanup: string;
}

const isDeleting = ({ cleanup }: TopicContext) => cleanup.includes("delete");

export const commonSettings: readonly CommonSetting[] = [
  {
    name: "retention.ms",
    label: "Retention time",
    example: "7d, 12 h, forever",
    describe: (value, topic) =>
      !isDeleting(topic)
        ? "Applies only if the cleanup policy includes delete."
        : Number(value) < 0
          ? "Records are retained without a time limit."
          : `Records are deleted ${formatRetention(Number(value))} after their timestamp.`,
  },
  {
    name: "retention.bytes",
    label: "Retention size",
    example: "10GB, 500MB, -1 for no limit",
    describe: (value, topic) =>
      !isDeleting(topic)
        ? "Applies only if the cleanup policy includes delete."
        : Number(value) < 0
          ? "Records are retained without a size limit."
          : `Each partition retains its newest ${formatBytes(Number(value))}; older records are deleted.`,
  },
  {
    name: "cleanup.policy",
    label: "Cleanup policy",
    choices: [
      ["delete", "by retention time and size"],
      ["compact", "retain the latest record per key"],
      ["compact,delete", "both"],
    ],
    describe: (value) =>
      value === "delete"
        ? "Old records are deleted regardless of their key."
        : value === "compact"
          ? "The latest record of each key is retained forever; older records with the same key are removed."
          : "The latest record of each key is retained until it exceeds the retention limits.",
  },
  {
    name: "min.insync.replicas",
    label: "Min in-sync replicas",
    example: "2",
    describe: (value, { rf }) => {
      const required = Math.min(Number(value), rf ?? Infinity);
      const of = rf === null ? plural(required, "replica") : `${required} of ${plural(rf, "replica")}`;
      const cap = required < Number(value) ? `The broker caps this at the replication factor of ${rf}. ` : "";
      return `${cap}Writes with acks=all are rejected unless at least ${of} ${required === 1 ? "is" : "are"} in sync.`;
    },
  },
  {
    name: "max.message.bytes",
    label: "Max message size",
    example: "1MB",
    describe: (value) => `Record batches larger than ${formatBytes(Number(value))}, as sent, are rejected.`,
  },
  {
    name: "compression.type",
    label: "Compression",
    choices: [
      ["producer", "keep the producer's codec"],
      ["uncompressed", "none"],
      ["gzip", "gzip"],
      ["snappy", "snappy"],
      ["lz4", "lz4"],
      ["zstd", "zstd"],
    ],
    describe: (value) =>
      value === "producer"
        ? "Records are stored with the producer's compression."
        : value === "uncompressed"
          ? "Records are stored uncompressed, regardless of the producer's codec."
          : `Records are stored with ${value}, regardless of the producer's codec.`,
  },
];

const byName = new Map(commonSettings.map((setting) => [setting.name, setting]));

export function commonSetting(name: string): CommonSetting | undefined {
  return byName.get(name);
}

/** Converts typed input to Kafka's form: `7d` for `retention.ms` is 604800000. Plain numbers are unchanged. */
export function settingValue(name: string, typed: string): string {
  const text = typed.trim();
  if (/^-?\d+$/.test(text)) return text;
  const amount = name.endsWith(".ms") ? parseDuration(text) : name.endsWith(".bytes") ? parseSize(text) : null;
  return amount === null ? typed : String(amount);
}

/** The validation error of a duration or size setting, or null. Other settings are not checked. */
export function settingError(name: string, typed: string): string | null {
  if (/^-?\d+$/.test(settingValue(name, typed))) return null;
  if (name.endsWith(".ms")) return durationError(typed);
  return name.endsWith(".bytes") ? "Enter a size such as 1GB, 512kB or 1048588." : null;
}
