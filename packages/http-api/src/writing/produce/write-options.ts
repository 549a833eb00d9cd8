/** Query parameters of the produce routes, and partition selection. */
import { rejectAs } from "@vitrine/api";
import { CSV_HEADER_LINE_MAX, CSV_SEPARATORS } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { DELAY_HEADER, QUEUE_LIMITS } from "@vitrine/protocol/types";
import Type from "typebox";
import type { Static } from "typebox";
import { fail, noPartition } from "@vitrine/kafka-client";
import type { KeyOptions } from "../../body/record-keys.ts";
import type { Condition } from "../conditions/write-condition.ts";
import { durationMs } from "../../http/parse-date.ts";
import { DURATION, querySchema, rejectParameter } from "../../http/query.ts";
import type { Acks, NewRecord, Producer } from "@vitrine/kafka-client";

export const WriteQuery = querySchema({
  acks: Type.String({
    enum: ["0", "1", "all", "-1"],
    "x-kafka-error": "INVALID_REQUIRED_ACKS",
    description:
      "replicas that must have the records on disk before the response: none (0), the leader (1), or all " +
      "in-sync replicas (all, the default)",
  }),
  timeout: Type.String({ ...DURATION, description: "how long to keep retrying; default 30s, at most 120s" }),
  partition: Type.Integer({
    minimum: 0,
    maximum: 2_147_483_647,
    description: "overrides the partition derived from the key",
  }),
  key: Type.String({
    description: "key for every record in the body, as UTF-8; for text/csv, the name of the key column",
  }),
  key_field: Type.String({ description: "take each key from this top-level field or column of its value" }),
  follow_keys: Type.Boolean({
    description: "look up the partition of each key; by default for tombstones, and in a compacted topic",
  }),
  raw: Type.Boolean({ description: "store keys and values as they are sent, without the topic's schemas" }),
  auto_create: Type.Boolean({ description: "false: a missing topic is a 404" }),
  delay_ms: Type.Integer({
    minimum: 0,
    maximum: QUEUE_LIMITS.delayMaxMs,
    description: "queues deliver each record this long after its timestamp; other consumers receive it at once",
  }),
  separator: Type.String({
    enum: Object.keys(CSV_SEPARATORS),
    description: "text/csv: the cell separator; detected from the first rows by default",
  }),
  header_line: Type.Integer({
    minimum: 1,
    maximum: CSV_HEADER_LINE_MAX,
    description: "text/csv: number of the header line; earlier lines are skipped",
  }),
  schema: Type.String({
    maxLength: 300,
    description:
      "encode values with this schema: latest (of the subject TOPIC-value, the default), an id, or " +
      "SUBJECT:VERSION. Values are JSON, or CSV rows whose cells are converted to the schema's types",
  }),
  message: Type.String({
    maxLength: 1_000,
    description:
      "with a Protobuf schema: the message's full name (`schema.name` in a read response); default: the first " +
      "message in the file",
  }),
  key_schema: Type.String({
    maxLength: 300,
    description:
      "like schema, for keys; latest refers to the subject TOPIC-key. The envelope's key is then JSON " +
      "(`key_json` in a read response)",
  }),
  key_message: Type.String({ maxLength: 1_000, description: "like message, for keys" }),
  types: Type.String({
    maxLength: 10_000,
    description:
      "text/csv: `text` keeps every cell a string. A list such as `zip:text,price:decimal-comma` gives columns the " +
      "type text, number, decimal-comma or boolean. By default, a column's cells or the schema determine its type",
  }),
});

export const ValuesQuery = querySchema({
  ...WriteQuery.properties,
  split: Type.String({
    enum: ["lines", "rows", "array", "none"],
    description:
      "lines: one record per line, without its line ending. rows: one record per text/csv row, as on /records. array: one record " +
      "per element of a JSON array. none: the whole body is one record, regardless of its type",
  }),
});
export type ValuesQuery = Static<typeof ValuesQuery>;

const TIMEOUT_MS_DEFAULT = 30_000;
const TIMEOUT_MS_MAX = 120_000;

export interface WriteOptions extends KeyOptions {
  readonly acks: Acks;
  readonly timeoutMs: number;
  readonly partition: number | null;
  readonly delayMs: number;
  readonly writerName: string;
  /** Whether the caller has disconnected without a response. */
  readonly shouldWithdraw: (() => boolean) | undefined;
  /** Undefined: for tombstones, and in a compacted topic (TB1). */
  readonly followsKeys: boolean | undefined;
  readonly condition?: Condition;
}

export function writeOptions(
  query: Static<typeof WriteQuery>,
  writerName = "",
  connection?: { readonly destroyed: boolean },
): WriteOptions {
  const { acks = "all", timeout, partition = null, key, key_field: keyField = null } = query;
  if (key !== undefined && keyField !== null) rejectParameter("?key_field", "cannot be combined with key");
  return {
    acks: acks === "0" ? "0" : acks === "1" ? "1" : "all",
    timeoutMs:
      timeout === undefined
        ? TIMEOUT_MS_DEFAULT
        : Math.min(TIMEOUT_MS_MAX, Math.max(1, durationMs(timeout) ?? TIMEOUT_MS_DEFAULT)),
    partition,
    key: key === undefined ? null : Buffer.from(key),
    keyField,
    delayMs: query.delay_ms ?? 0,
    writerName,
    // With acks=0, the caller does not wait for the outcome, and will not retry.
    shouldWithdraw: connection === undefined || acks === "0" ? undefined : () => connection.destroyed,
    followsKeys: query.follow_keys,
  };
}

/** The header has a duration and not a time, so that the retry of an idempotent write has the same records. */
export function withDelay(record: NewRecord, { delayMs }: Pick<WriteOptions, "delayMs">): NewRecord {
  if (delayMs === 0) return record;
  return { ...record, headers: [...record.headers, { key: DELAY_HEADER, value: Buffer.from(String(delayMs)) }] };
}

/** The requested partition, else the key's as in the Java client, else the sticky one. */
export function partitionFor(
  producer: Producer,
  topic: TopicInfo,
  record: { key: Uint8Array | null },
  requested: number | null,
): number {
  if (requested !== null) {
    if (topic.partitions[requested] === undefined) fail(noPartition(topic, requested));
    return requested;
  }
  if (topic.partitions.length === 0) rejectAs("LEADER_NOT_AVAILABLE", `${topic.name} has no partitions yet`);
  return producer.partitionFor(topic, record.key);
}
