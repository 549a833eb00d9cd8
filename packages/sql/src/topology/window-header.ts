/** Names the key columns and the window of each result in a header (XT30). */
import { WINDOW_HEADER } from "@vitrine/core";
import { addOperator } from "@vitrine/streams/embedding";
import type { TopicLayout } from "../catalog/definitions.ts";
import { createCodec } from "../formats/create-codec.ts";
import { type SqlType, TIMESTAMP } from "../language/types.ts";
import { WINDOW_BOUNDS } from "../planner/scope.ts";
import { type Changes, isWindowed } from "./flows.ts";

/** As in the type headers of the database connectors. */
const LABELS: Readonly<Record<SqlType["kind"], string>> = {
  NULL: "string",
  BOOLEAN: "boolean",
  INTEGER: "int32",
  BIGINT: "int64",
  DOUBLE: "float64",
  DECIMAL: "number",
  STRING: "string",
  BYTES: "bytes",
  DATE: "Date",
  TIME: "Time",
  TIMESTAMP: "Timestamp",
  ARRAY: "array",
  MAP: "map",
  STRUCT: "struct",
};
const BOUNDS = WINDOW_BOUNDS.map((name) => ({ name, type: TIMESTAMP }));
const CLOSING_BRACE = 0x7d;

export function withWindowHeader(changes: Changes, { topic, columns }: TopicLayout): Changes {
  const types = [...columns, ...BOUNDS].map(({ name, type }) => `${encodeURIComponent(name)}=${LABELS[type.kind]}`);
  const start = new TextEncoder().encode(`{"topic":${JSON.stringify(topic)},"types":"${types.join("&")}","key":`);
  const codec = createCodec({
    format: { name: "JSON", isWrapped: true },
    columns: [...columns.filter(({ role }) => role === "key"), ...BOUNDS],
    topic,
    isKey: true,
    registry: null,
  });
  return addOperator(changes, "result-window", "HEADERS", (record, operator) => {
    const { key, value, timestampMs } = record;
    if (key === null || !isWindowed(key)) return operator.emit(record);
    const fields = codec.encode([...key.key, key.window.startMs, key.window.endMs])!;
    const json = new Uint8Array(start.length + fields.length + 1).fill(CLOSING_BRACE, -1);
    json.set(start);
    json.set(fields, start.length);
    const headers = record.headers.filter((header) => header.key !== WINDOW_HEADER);
    headers.push({ key: WINDOW_HEADER, value: json });
    operator.emit({ key, value, timestampMs, headers });
  });
}
