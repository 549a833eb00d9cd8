import { checkTopicName, metricTopicName } from "@vitrine/core";
import { durationError, parseDuration, parseSize } from "../../format/quantities.ts";
import { commonSetting, settingError, settingValue } from "../../format/setting-labels.ts";

/** The raw form input. */
export interface NewTopic {
  readonly name: string;
  readonly partitions: string;
  readonly replication: string;
  readonly retention: string;
  readonly cleanup: string;
  readonly minIsr: string;
  readonly maxMessage: string;
  readonly compression: string;
}

export const blankTopic: NewTopic = {
  name: "",
  partitions: "",
  replication: "",
  retention: "",
  cleanup: "",
  minIsr: "",
  maxMessage: "",
  compression: "",
};

export type NewTopicErrors = Partial<Record<keyof NewTopic, string>>;

/** All validation errors of the form. The server validates the topic again. */
export function checkNewTopic(form: NewTopic, known: { brokers: number; topics: ReadonlySet<string> }): NewTopicErrors {
  const errors: NewTopicErrors = {};
  const name = nameError(form.name, known.topics);
  if (name !== null) errors.name = name;
  if (form.partitions !== "" && !isIntegerBetween(form.partitions, 1, 10_000))
    errors.partitions = "Enter an integer from 1 to 10,000.";
  if (form.replication !== "" && !isIntegerBetween(form.replication, 1, 32_767))
    errors.replication = "Enter an integer of at least 1.";
  else if (form.replication !== "" && known.brokers > 0 && Number(form.replication) > known.brokers)
    errors.replication = `The replication factor cannot exceed the number of brokers (${known.brokers}).`;
  if (form.minIsr !== "" && !isIntegerBetween(form.minIsr, 1, 32_767))
    errors.minIsr = "Enter an integer of at least 1.";
  else if (form.minIsr !== "" && form.replication !== "" && Number(form.minIsr) > Number(form.replication))
    errors.minIsr = `Enter at most ${form.replication}: the broker caps this at the replication factor.`;
  if (form.retention !== "" && parseDuration(form.retention) === null)
    errors.retention = `${durationError(form.retention)} For no limit, enter forever.`;
  if (form.maxMessage !== "" && parseSize(form.maxMessage) === null)
    errors.maxMessage = "Enter a size such as 1MB, 512kB or 1048588.";
  return errors;
}

/** Describes the effect of the entered value, or of the default if the field is empty. */
export function describeNewSetting(
  name: string,
  typed: string,
  { defaults, form }: { defaults: ReadonlyMap<string, string>; form: NewTopic },
): string | undefined {
  const value = typed === "" ? defaults.get(name) : settingValue(name, typed);
  if (value === undefined || (typed !== "" && settingError(name, typed) !== null)) return undefined;
  const rf = Number(form.replication || defaults.get("replication")) || null;
  const cleanup = form.cleanup || (defaults.get("cleanup.policy") ?? "delete");
  return commonSetting(name)?.describe(value, { rf, cleanup });
}

function nameError(name: string, topics: ReadonlySet<string>): string | null {
  if (name === "") return "Enter a topic name.";
  const error = checkTopicName(name);
  if (error !== null) return `${error.replace("Topic name is invalid: ", "")}.`;
  if (topics.has(name)) return "A topic with this name already exists.";
  const twin = [...topics].find((other) => metricTopicName(other) === metricTopicName(name));
  return twin === undefined ? null : `Collides with ${twin}: metric names do not distinguish dots from underscores.`;
}

function isIntegerBetween(text: string, min: number, max: number): boolean {
  return /^\d{1,9}$/.test(text.trim()) && Number(text) >= min && Number(text) <= max;
}

/** The body of `PUT /topics/{name}`: only what was filled in. */
export function newTopicBody(form: NewTopic): {
  partitions?: number;
  replication?: number;
  config?: Record<string, string>;
} {
  const config: Record<string, string> = {};
  const retention = form.retention === "" ? null : parseDuration(form.retention);
  const maxMessage = form.maxMessage === "" ? null : parseSize(form.maxMessage);
  if (retention !== null) config["retention.ms"] = String(retention);
  if (form.cleanup !== "") config["cleanup.policy"] = form.cleanup;
  if (form.minIsr !== "") config["min.insync.replicas"] = form.minIsr.trim();
  if (maxMessage !== null) config["max.message.bytes"] = String(maxMessage);
  if (form.compression !== "") config["compression.type"] = form.compression;
  return {
    ...(form.partitions === "" ? {} : { partitions: Number(form.partitions) }),
    ...(form.replication === "" ? {} : { replication: Number(form.replication) }),
    ...(Object.keys(config).length === 0 ? {} : { config }),
  };
}
