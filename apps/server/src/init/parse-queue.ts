/** Validates a declared queue. The cluster checks the limits that depend on its settings. Pure. */
import { checkTopicName, objectOf } from "@vitrine/core";
import type { DeclaredQueue } from "./declared-state.ts";
import type { YamlValue } from "./yaml-value.ts";

const integerFrom = (min: number) => (field: YamlValue) => field.integer(min, 2 ** 31 - 1);

const SETTINGS = new Map<string, (field: YamlValue) => string | number | boolean | null>([
  ["lock_ms", integerFrom(1_000)],
  ["max_deliveries", integerFrom(1)],
  ["max_in_flight", integerFrom(1)],
  ["backoff_ms", integerFrom(0)],
  ["backoff_max_ms", integerFrom(0)],
  ["dead_letter_topic", (field) => (field.isNull ? null : topicName(field))],
  ["paused", (field) => field.oneOf(["TRUE", "FALSE"]) === "TRUE"],
]);

export function parseQueue(item: YamlValue): DeclaredQueue {
  const fields = item.fields(["name"], ["topic", ...SETTINGS.keys()]);
  const topic = fields.get("topic") ?? fields.get("name");
  const given = [...fields].filter(([name]) => SETTINGS.has(name));
  return {
    at: item.at,
    name: fields.get("name")?.text() ?? "",
    topic: topic === undefined ? "" : topicName(topic),
    settings: objectOf(given.map(([name, field]) => [name, SETTINGS.get(name)!(field)] as const)),
  };
}

function topicName(field: YamlValue): string {
  const name = field.text();
  const invalid = checkTopicName(name);
  if (invalid !== null) field.fail(invalid);
  return name;
}
