/** Bare values as one JSON text per line; a tombstone is null. */
import type { LogRecord } from "@vitrine/kafka-client";
import type { ValueFormat } from "./format.ts";
import { JsonBytes, pieceOf } from "./json-bytes.ts";

/** The overhead per value: two quotes or `null`, and a newline. */
const OVERHEAD_BYTES = 5;
const NULL = pieceOf("null");
const LF = pieceOf("\n");

export function valueNdjson(records: readonly Pick<LogRecord, "value">[], format: ValueFormat): Uint8Array {
  let expectedBytes = 0;
  for (const { value } of records) expectedBytes += (value?.length ?? 0) + OVERHEAD_BYTES;
  const lines = new JsonBytes(expectedBytes);
  for (const { value } of records) {
    if (value === null) lines.raw(NULL);
    else lines.value(value, format);
    lines.raw(LF);
  }
  return lines.bytes();
}
