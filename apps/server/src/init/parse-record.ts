/** Validates one seed record. Pure. */
import { parseIsoTime } from "../iso-time.ts";
import type { DeclaredTopic, Payload, SeedRecord } from "./declared-state.ts";
import { PARTITIONS_MAX } from "./topic-flag.ts";
import type { YamlValue } from "./yaml-value.ts";

export const RECORD_FIELDS = ["key", "key_b64", "value", "value_b64", "headers", "partition", "timestamp"];

export type RecordShape = Pick<DeclaredTopic, "partitions" | "keyEncoding" | "valueEncoding">;

export function parseRecord(record: YamlValue, topic: RecordShape): SeedRecord {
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

function parsePayload(fields: ReadonlyMap<string, YamlValue>, name: string, hasSchema: boolean): Payload {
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
