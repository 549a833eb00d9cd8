/** Query parameters of the routes that write records, and the partition a record goes to. */
import { kafkaProblem } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/engine";
import { partitionOfKey } from "@vitrine/protocol";
import Type from "typebox";
import type { Static } from "typebox";
import { SEPARATORS } from "../body/csv/csv-head.ts";
import { fail, noPartition } from "@vitrine/kafka-client";
import { DURATION, durationMs } from "../query.ts";
import type { Acks, Producer } from "@vitrine/kafka-client";
import { refuse } from "../problem-error.ts";

export const WriteQuery = Type.Object(
  {
    acks: Type.Optional(
      Type.String({
        enum: ["0", "1", "all", "-1"],
        "x-kafka-error": "INVALID_REQUIRED_ACKS",
        description:
          "who must have the records on disk before the answer: nobody, the leader, all in-sync replicas (default)",
      }),
    ),
    timeout: Type.Optional(Type.String({ ...DURATION, description: "how long to try; default 30s, at most 120s" })),
    partition: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 2_147_483_647, description: "instead of the key's partition" }),
    ),
    key: Type.Optional(
      Type.String({
        description: "key of every record of the body, as UTF-8; of text/csv the column that has each row's key",
      }),
    ),
    separator: Type.Optional(
      Type.String({
        enum: Object.keys(SEPARATORS),
        description: "text/csv: what stands between cells; without it the first rows tell",
      }),
    ),
    header_line: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: 1_000,
        description:
          "text/csv: the line that has the column names; what stands above it is left out. Default: the first that holds anything",
      }),
    ),
    schema: Type.Optional(
      Type.String({
        maxLength: 300,
        description:
          "validates values with this schema and writes them as a serializer does: latest of the subject TOPIC-value, an id, or SUBJECT:VERSION. Values are JSON, or CSV rows whose cells take the schema's types",
      }),
    ),
    message: Type.Optional(
      Type.String({
        maxLength: 1_000,
        description:
          "with a Protobuf schema: the message's full name, `schema.name` of a read; default the first of the file",
      }),
    ),
    key_schema: Type.Optional(
      Type.String({
        maxLength: 300,
        description:
          "as schema, for keys; latest is that of TOPIC-key. An envelope's key is then JSON, `key_json` of a read",
      }),
    ),
    key_message: Type.Optional(Type.String({ maxLength: 1_000, description: "as message, for keys" })),
    types: Type.Optional(
      Type.String({
        enum: ["text", "infer"],
        description:
          "text/csv: text (default) keeps every value a string; infer makes JSON of numbers and booleans that lose nothing by it. With a schema, this applies only to columns that allow both",
      }),
    ),
  },
  { additionalProperties: false },
);

export const ValuesQuery = Type.Object(
  {
    ...WriteQuery.properties,
    split: Type.Optional(
      Type.String({
        enum: ["lines", "newlines", "rows", "none"],
        description:
          "lines, newlines: each line of the body is a record. lines: LF separates, a CR before it stays; newlines: LF, CR LF and CR end a line and are no part of it. rows: each row of text/csv, as on /records. none: the body is one record, whatever its type",
      }),
    ),
  },
  { additionalProperties: false },
);
export type ValuesQuery = Static<typeof ValuesQuery>;

const TIMEOUT_MS_DEFAULT = 30_000;
const TIMEOUT_MS_MAX = 120_000;

export interface WriteOptions {
  readonly acks: Acks;
  readonly timeoutMs: number;
  readonly partition: number | null;
  readonly key: Uint8Array | null;
}

export function writeOptions(query: Static<typeof WriteQuery>): WriteOptions {
  const { acks = "all", timeout, partition = null, key } = query;
  return {
    acks: acks === "0" ? "0" : acks === "1" ? "1" : "all",
    timeoutMs:
      timeout === undefined
        ? TIMEOUT_MS_DEFAULT
        : Math.min(TIMEOUT_MS_MAX, Math.max(1, durationMs(timeout) ?? TIMEOUT_MS_DEFAULT)),
    partition,
    key: key === undefined ? null : Buffer.from(key),
  };
}

/** Partition of one record: asked for, by key as the Java client does, or the topic's sticky one of this moment. */
export function partitionFor(
  producer: Producer,
  topic: TopicInfo,
  record: { key: Uint8Array | null },
  asked: number | null,
): number {
  if (asked !== null) {
    if (topic.partitions[asked] === undefined) fail(noPartition(topic, asked));
    return asked;
  }
  if (record.key !== null) return partitionOfKey(record.key, topic.partitions.length);
  if (topic.partitions.length === 0)
    refuse(kafkaProblem("LEADER_NOT_AVAILABLE", `${topic.name} has no partitions yet`));
  return producer.stickyPartition(topic);
}
