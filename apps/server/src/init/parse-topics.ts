/** Validates declared topics and their seed records. Pure. */
import { checkConfigValue, checkTopicName, isInternalTopic } from "@vitrine/core";
import { topicConfigDef } from "@vitrine/metadata";
import { parseIsoTime } from "../iso-time.ts";
import type { DeclaredTopic, Encoding, Payload, SeedRecord } from "./declared-state.ts";
import { PARTITIONS_MAX, REPLICATION_MAX } from "./topic-flag.ts";
import type { YamlValue } from "./yaml-value.ts";

const TOPIC_FIELDS = [
  "partitions",
  "replication",
  "config",
  "schema",
  "message",
  "key_schema",
  "key_message",
  "records",
];
const RECORD_FIELDS = ["key", "key_b64", "value", "value_b64", "headers", "partition", "timestamp"];

type Fields = ReadonlyMap<string, YamlValue>;

/** `subjects`: the subjects that the same file declares. */
export function parseTopic(topic: YamlValue, subjects: ReadonlySet<string>): DeclaredTopic {
  const fields = topic.fields(["name"], TOPIC_FIELDS);
  const name = fields.get("name")?.text() ?? "";
  const invalid = isInternalTopic(name) ? "is the name of an internal topic" : checkTopicName(name);
  if (invalid !== null) fields.get("name")?.fail(invalid);
  const partitions = fields.get("partitions")?.integer(1, PARTITIONS_MAX) ?? null;
  const config = Array.from(fields.get("config")?.entries() ?? [], ([key, value]) => {
    const [definition, text] = [topicConfigDef(key), value.text()];
    const error = definition === undefined ? "is not a topic config" : checkConfigValue(definition, text);
    if (error !== null) value.fail(error);
    return [key, text] as const;
  });
  const shape = {
    partitions,
    keyEncoding: parseEncoding(fields, "key_", subjects.has(`${name}-key`)),
    valueEncoding: parseEncoding(fields, "", subjects.has(`${name}-value`)),
  };
  const isCompacted = config.some(([key, text]) => key === "cleanup.policy" && text.includes("compact"));
  return {
    at: topic.at,
    name,
    replication: fields.get("replication")?.integer(1, REPLICATION_MAX) ?? null,
    config,
    ...shape,
    records: (fields.get("records")?.items() ?? []).map((item) => {
      const record = parseRecord(item, shape);
      if (isCompacted && record.key === null) item.fail("needs a key, because the topic is compacted");
      return record;
    }),
  };
}

function parseEncoding(fields: Fields, prefix: string, isDeclared: boolean): Encoding | null {
  const [field, message] = [fields.get(`${prefix}schema`), fields.get(`${prefix}message`)];
  const schema = field?.text() ?? null;
  if (schema !== null && !/^(?:none|latest|\d+|.+:(?:\d+|latest))$/.test(schema))
    field?.fail("must be latest, a schema ID, SUBJECT:VERSION or none; declare the schema itself under schemas");
  if (schema === null ? isDeclared : schema !== "none") return { schema, message: message?.text() ?? null };
  message?.fail(`requires ${prefix}schema`);
  return null;
}

function parseRecord(
  record: YamlValue,
  topic: Pick<DeclaredTopic, "partitions" | "keyEncoding" | "valueEncoding">,
): SeedRecord {
  const fields = record.fields([], RECORD_FIELDS);
  if ((record.isMapping || record.isNull) && !fields.has("value") && !fields.has("value_b64"))
    record.fail("needs value or value_b64; value: null is a tombstone");
  return {
    at: record.at,
    key: parsePayload(fields, "key", topic.keyEncoding !== null),
    value: parsePayload(fields, "value", topic.valueEncoding !== null),
    headers: Array.from(fields.get("headers")?.entries() ?? [], ([name, value]) => [
      name,
      value.isNull ? null : value.text(),
    ]),
    partition: fields.get("partition")?.integer(0, (topic.partitions ?? PARTITIONS_MAX) - 1) ?? null,
    timestampMs: parseTimestamp(fields.get("timestamp")),
  };
}

function parsePayload(fields: Fields, name: string, hasSchema: boolean): Payload {
  const [plain, binary] = [fields.get(name), fields.get(`${name}_b64`)];
  if (binary !== undefined) {
    if (plain !== undefined) binary.fail(`cannot be combined with ${name}`);
    const text = binary.text().replace(/[\s=]/g, "");
    const base64 = Buffer.from(text, "base64").toString("base64");
    if (base64.replaceAll("=", "") !== text) binary.fail("is not valid base64");
    return { base64 };
  }
  if (plain === undefined || plain.isNull) return null;
  if (hasSchema) return { json: plain.json() };
  return { base64: Buffer.from(plain.isString ? plain.text() : plain.json()).toString("base64") };
}

function parseTimestamp(field: YamlValue | undefined): number | null {
  if (field === undefined) return null;
  const text = field.text();
  const ms = /^\d+$/.test(text)
    ? Number(text)
    : /^\d{4}-\d\d-\d\dT.*(?:Z|[-+]\d\d:\d\d)$/.test(text)
      ? (parseIsoTime(text) ?? -1)
      : -1;
  if (!Number.isSafeInteger(ms) || ms < 0)
    field.fail(`must be milliseconds since 1970 or a time with a zone, such as 2026-11-20T09:00:00Z, not ${text}`);
  return ms;
}
