import type { ResetOffsetsBody } from "@vitrine/api";
import { TIME_EXAMPLES, describeTime, parseTime, type TimeContext } from "../../format/parse-time.ts";
import { parsePartitions } from "../../format/partition-numbers.ts";
import { durationError, parseDuration } from "../../format/quantities.ts";
import { formatDuration } from "../../format/time.ts";
import { connectionOptions } from "../../rest/kafka-tools.ts";
import { parseInteger } from "../../url/search.ts";

export const resetTargets = ["earliest", "latest", "offset", "time", "back", "shift"] as const;
export type ResetTarget = (typeof resetTargets)[number];

/** The raw form input. */
export interface ResetForm {
  readonly target: ResetTarget;
  /** An offset, a time, a duration or a record count, depending on `target`. */
  readonly value: string;
  /** The time and zone of the input, so that `2 h ago` stays fixed. */
  readonly at: TimeContext;
  /** Empty for all topics with committed offsets. */
  readonly topic: string;
  /** Such as `0, 2`; empty for all partitions of the topic. */
  readonly partitions: string;
}

export const blankReset: ResetForm = {
  target: "earliest",
  value: "",
  at: { zone: "UTC", nowMs: 0 },
  topic: "",
  partitions: "",
};

export type ResetErrors = Partial<Record<"value" | "partitions", string>>;

/** Validation errors by field; empty if the form is valid. */
export function checkReset(form: ResetForm): ResetErrors {
  const errors: ResetErrors = {};
  const error = valueError(form);
  if (error !== null) errors.value = error;
  if (form.topic !== "" && form.partitions.trim() !== "" && parsePartitions(form.partitions) === null)
    errors.partitions = "Enter partition numbers separated by commas, such as 0, 2, 10-19.";
  return errors;
}

function valueError({ target, value, at }: ResetForm): string | null {
  switch (target) {
    case "earliest":
    case "latest":
      return null;
    case "offset":
      return parseInteger(value.trim(), { min: 0, max: Number.MAX_SAFE_INTEGER }) === null
        ? "Enter the next offset to consume, as an integer."
        : null;
    case "time":
      return timeOf(value, at) === null ? `Enter a time such as ${TIME_EXAMPLES}, or epoch milliseconds.` : null;
    case "back":
      return durationOf(value) === null ? durationError(value) : null;
    case "shift":
      return shiftOf(value) === null ? "Enter the number of offsets to shift by, such as 100 or -100." : null;
  }
}

/** Shows how a time or duration was parsed; null for other targets and invalid input. */
export function describeResetValue({ target, value, at }: ResetForm): string | null {
  const timeMs = target === "time" ? parseTime(value, at) : null;
  if (timeMs !== null) return describeTime(timeMs, at);
  const backMs = target === "back" ? parseDuration(value) : null;
  return backMs === null || backMs <= 0 ? null : `${formatDuration(backMs)} ago`;
}

function timeOf(text: string, at: TimeContext): string | null {
  const timeMs = parseTime(text, at);
  return timeMs === null || Math.abs(timeMs) > 8.64e15 ? null : new Date(timeMs).toISOString();
}

/** An ISO 8601 duration, which both the HTTP API and the Kafka CLI accept. */
function durationOf(text: string): string | null {
  const ms = parseDuration(text);
  return ms === null || ms <= 0 ? null : `PT${ms / 1_000}S`;
}

function shiftOf(text: string): number | null {
  const wanted = text.trim();
  if (!/^[+-]?\d{1,15}$/.test(wanted) || Number(wanted) === 0) return null;
  return Number(wanted);
}

/** The body of `POST /groups/{group}/offsets/reset`. The form must have passed `checkReset`. */
export function resetBody(form: ResetForm): ResetOffsetsBody {
  const partitions = parsePartitions(form.partitions);
  const scope =
    form.topic === ""
      ? {}
      : form.partitions.trim() === "" || partitions === null
        ? { topics: [form.topic] }
        : { partitions: { [form.topic]: [...partitions] } };
  switch (form.target) {
    case "earliest":
    case "latest":
      return { to: form.target, ...scope };
    case "offset":
      return { to: Number(form.value.trim()), ...scope };
    case "time":
      return { to: timeOf(form.value, form.at) ?? "", ...scope };
    case "back":
      return { to: durationOf(form.value) ?? "", ...scope };
    case "shift":
      return { shift: shiftOf(form.value) ?? 0, ...scope };
  }
}

/** The equivalent Kafka CLI command. */
export function resetCommand(
  form: ResetForm,
  { group, servers, topics }: { group: string; servers: string; topics: readonly string[] },
): string {
  return [
    `kafka-consumer-groups.sh ${connectionOptions(servers)} --group ${quoted(group)} --reset-offsets`,
    scopeOption(form, topics),
    targetOption(form),
    "--execute",
  ].join(" ");
}

function scopeOption(form: ResetForm, topics: readonly string[]): string {
  // `--all-topics` would leave out the partitions without a commit.
  if (form.topic === "") return topics.map((topic) => `--topic ${topic}`).join(" ");
  const partitions = form.partitions.trim() === "" ? null : parsePartitions(form.partitions);
  return `--topic ${partitions === null ? form.topic : `${form.topic}:${partitions.join(",")}`}`;
}

function targetOption(form: ResetForm): string {
  switch (form.target) {
    case "earliest":
    case "latest":
      return `--to-${form.target}`;
    case "offset":
      return `--to-offset ${form.value.trim() || "OFFSET"}`;
    case "time":
      return `--to-datetime ${timeOf(form.value, form.at) ?? "TIME"}`;
    case "back":
      return `--by-duration ${durationOf(form.value) ?? "DURATION"}`;
    case "shift":
      return `--shift-by ${shiftOf(form.value) ?? "RECORDS"}`;
  }
}

function quoted(text: string): string {
  return /^[A-Za-z0-9_.:@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
