/** Dead-letter records, with the headers that Java's Kafka Streams uses (KIP-1034). */
import type { RecordError } from "../api/errors.ts";
import type { StreamRecord } from "../api/record.ts";
import type { Cursor } from "./state.ts";
import type { OutputRecord, TaskHost } from "./task-host.ts";

/** An error message may quote a large value, and the dead letter must still fit a batch. */
const HEADER_CHARS_MAX = 4_000;
const encoder = new TextEncoder();

export function deadLetterTopic({ applicationId, config }: Pick<TaskHost, "applicationId" | "config">): string {
  return config.deadLetterQueueTopic ?? `${applicationId}-dlq`;
}

/** Has the input record's bytes. If they are gone, as after a cache or a punctuation, it has `record` as JSON. */
export function deadLetterOf(
  error: RecordError,
  cursor: Cursor,
  record: StreamRecord<unknown, unknown> | null,
): OutputRecord {
  const cause = error.cause instanceof Error ? error.cause : new Error(String(error.cause));
  const { rawKey = jsonOf(record?.key), rawValue = jsonOf(record?.value) } = cursor.source ?? {};
  const { topic, partition, offset, operator, stage } = error;
  const fields = { exception: cause.name, message: cause.message, stacktrace: cause.stack ?? null };
  // Such a letter must not be replayed to the topic that it names.
  const mark = topic !== null && cursor.source?.rawValue === undefined ? { omitted: "processed" } : {};
  const context = { ...fields, topic, partition, offset, operator, stage, ...mark };
  const headers = Object.entries(context).map(([name, value]) => ({
    key: `__streams.errors.${name}`,
    value: value === null ? null : encoder.encode(String(value).slice(0, HEADER_CHARS_MAX)),
  }));
  const timestampMs = Math.max(0, cursor.timestampMs);
  return { key: rawKey, value: rawValue, timestampMs, headers: [...cursor.headers, ...headers] };
}

/**
 * Has the record as the operator received it, in JSON. Its timestamp is the present, so retention does not delete it.
 */
export function lateRecordOf(
  { key, value, timestampMs, headers }: StreamRecord<unknown, unknown>,
  operator: string,
  nowMs: number,
): OutputRecord {
  const added = Object.entries({ operator, timestamp: timestampMs }).map(([name, text]) => ({
    key: `__streams.late.${name}`,
    value: encoder.encode(String(text)),
  }));
  const keyBytes = typeof key === "string" ? encoder.encode(key) : jsonOf(key);
  return { key: keyBytes, value: jsonOf(value), timestampMs: nowMs, headers: [...headers, ...added] };
}

function jsonOf(value: unknown): Uint8Array | null {
  if (value === null || value === undefined) return null;
  if (value instanceof Uint8Array) return value;
  const replacer = (_key: string, part: unknown) =>
    typeof part === "bigint" ? String(part) : part instanceof Map || part instanceof Set ? [...part] : part;
  return encoder.encode(JSON.stringify(value, replacer));
}
