/** Converts between a queue's settings and the text of their form fields. The server checks most ranges. */
import type { ChangeQueueBody, QueueSettings } from "@vitrine/api";
import { checkTopicName } from "@vitrine/core";
import { durationError, parseDuration } from "../../format/quantities.ts";

export const NUMBER_SETTINGS = [
  { name: "lock_ms", label: "Lock duration", help: "How long a worker holds a job, such as 30 s." },
  { name: "max_deliveries", label: "Delivery limit", help: "Deliveries after which a job fails." },
  { name: "backoff_ms", label: "Retry backoff", help: "First retry delay, which doubles; 0 retries at once." },
  { name: "backoff_max_ms", label: "Maximum backoff", help: "The longest delay between retries." },
  { name: "max_in_flight", label: "In-flight limit", help: "Locked jobs per partition." },
] as const;

type NumberSetting = (typeof NUMBER_SETTINGS)[number]["name"];

/** Text by setting, for the fields that the user has edited. */
export type SettingsDraft = Partial<Record<NumberSetting | "dead_letter_topic", string>>;

const UNITS = [
  [3_600_000, "h"],
  [60_000, "min"],
  [1_000, "s"],
] as const;

/** A duration gets the largest unit in which it is exact. */
export function settingText(name: NumberSetting, value: number): string {
  if (!name.endsWith("_ms") || value === 0) return String(value);
  const [unitMs, unit] = UNITS.find(([ms]) => value % ms === 0) ?? [1, "ms"];
  return `${value / unitMs} ${unit}`;
}

/**
 * The settings that differ from `current`, so that the others keep following the cluster's defaults. For a new queue,
 * `current` is null and an empty field means the default.
 */
export function readDraft(draft: SettingsDraft, current: QueueSettings | null) {
  const changes: ChangeQueueBody = {};
  const errors: SettingsDraft = {};
  for (const { name } of NUMBER_SETTINGS) {
    const text = draft[name]?.trim();
    if (text === undefined || (text === "" && current === null)) continue;
    const isDuration = name.endsWith("_ms");
    const value = isDuration ? parseDuration(text) : /^\d{1,15}$/.test(text) ? Number(text) : null;
    if (value === null || value < 0) errors[name] = isDuration ? durationError(text) : "Enter a positive integer.";
    // The server would state this limit in milliseconds.
    else if (name === "lock_ms" && value < 1_000) errors[name] = "Enter at least 1 s.";
    else if (value !== current?.[name]) changes[name] = value;
  }
  const topic = draft.dead_letter_topic?.trim();
  const topicError = topic ? checkTopicName(topic) : null;
  if (topicError !== null) errors.dead_letter_topic = topicError;
  else if (topic !== undefined && topic !== (current?.dead_letter_topic ?? ""))
    changes.dead_letter_topic = topic || null;
  return { changes, errors };
}
