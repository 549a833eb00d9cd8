import { formatBytes, plural } from "./numbers.ts";
import { durationFault, parseDuration, parseSize } from "./quantities.ts";
import { formatRetention } from "./time.ts";

/** A setting that people change first: what it is called, and what its value means. */
export interface LeadingSetting {
  readonly name: string;
  readonly label: string;
  /** What may be typed, where it is not a choice. */
  readonly example?: string;
  /** Values with what each is, where there are only a few. */
  readonly choices?: readonly (readonly [value: string, text: string])[];
  /** The value in effect as a sentence. */
  readonly words: (value: string, topic: TopicFacts) => string;
}

/** What sentences about settings need to know of the topic. */
export interface TopicFacts {
  readonly rf: number | null;
  readonly cleanup: string;
}

const isDeleting = ({ cleanup }: TopicFacts) => cleanup.includes("delete");

export const leadingSettings: readonly LeadingSetting[] = [
  {
    name: "retention.ms",
    label: "Keep records for",
    example: "7d, 12 h, for ever",
    words: (value, topic) =>
      !isDeleting(topic)
        ? "Counts only where the topic is cleaned up by age."
        : Number(value) < 0
          ? "Records are never deleted for their age."
          : `Records are deleted ${formatRetention(Number(value))} after they were written.`,
  },
  {
    name: "retention.bytes",
    label: "Keep at most",
    example: "10GB, 500MB, -1 for no limit",
    words: (value, topic) =>
      !isDeleting(topic)
        ? "Counts only where the topic is cleaned up by age and size."
        : Number(value) < 0
          ? "Records are never deleted for their size."
          : `Each partition keeps its newest ${formatBytes(Number(value))}; older records are deleted.`,
  },
  {
    name: "cleanup.policy",
    label: "Clean up by",
    choices: [
      ["delete", "age and size"],
      ["compact", "key: the last record of each stays"],
      ["compact,delete", "both"],
    ],
    words: (value) =>
      value === "delete"
        ? "Old records are deleted, whatever their key."
        : value === "compact"
          ? "The last record of each key stays for ever; older ones of the same key go."
          : "The last record of each key stays, until it is too old itself.",
  },
  {
    name: "min.insync.replicas",
    label: "Replicas that must have a record",
    example: "2",
    words: (value, { rf }) => {
      const of = rf === null ? plural(Number(value), "replica") : `${value} of ${plural(rf, "replica")}`;
      if (rf !== null && Number(value) > rf)
        return `More than the ${plural(rf, "replica")} there are: acks=all is always refused.`;
      return `acks=all is answered when ${of} ${value === "1" ? "has" : "have"} the record, and refused while fewer are in sync.`;
    },
  },
  {
    name: "max.message.bytes",
    label: "Largest batch",
    example: "1MB",
    words: (value) =>
      `A batch of records has up to ${formatBytes(Number(value))}, as it is sent; larger ones are refused.`,
  },
  {
    name: "compression.type",
    label: "Compression",
    choices: [
      ["producer", "as the producer sent it"],
      ["uncompressed", "none"],
      ["gzip", "gzip"],
      ["snappy", "snappy"],
      ["lz4", "lz4"],
      ["zstd", "zstd"],
    ],
    words: (value) =>
      value === "producer"
        ? "Records are kept as producers compressed them."
        : value === "uncompressed"
          ? "Records are kept uncompressed, whatever producers send."
          : `Records are kept as ${value}, whatever producers send.`,
  },
];

const byName = new Map(leadingSettings.map((setting) => [setting.name, setting]));

export function leadingSetting(name: string): LeadingSetting | undefined {
  return byName.get(name);
}

/** What was typed for a setting, as Kafka has it: `7d` for `retention.ms` is 604800000. Numbers alone are taken as they are. */
export function settingValue(name: string, typed: string): string {
  const text = typed.trim();
  if (/^-?\d+$/.test(text)) return text;
  const amount = name.endsWith(".ms") ? parseDuration(text) : name.endsWith(".bytes") ? parseSize(text) : null;
  return amount === null ? typed : String(amount);
}

/** What is wrong with what was typed for a duration or a size; null: nothing that can be said here. */
export function settingFault(name: string, typed: string): string | null {
  if (/^-?\d+$/.test(settingValue(name, typed))) return null;
  if (name.endsWith(".ms")) return durationFault(typed);
  return name.endsWith(".bytes") ? "A size such as 1GB, 512kB or 1048588." : null;
}
