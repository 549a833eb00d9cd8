/** Formats records as `/records` envelopes, so that they can be produced again byte for byte. */
import { isUtf8 } from "node:buffer";
import { utf8Of } from "@vitrine/protocol";
import { isJson } from "../../body/json-scanner.ts";
import { headersJson, isExactInline, oneLine } from "./format.ts";
import { type DecodedRecord, jsonOf } from "../../schemas/decoded-records.ts";
import { type JsonBytes, type Piece, pieceOf } from "./json-bytes.ts";

const TIMESTAMP = pieceOf('{"timestamp":');
const PARTITION = pieceOf(',"partition":');
const KEY = pieceOf(',"key":');
const KEY_BASE64 = pieceOf(',"key_b64":');
const VALUE = pieceOf(',"value":');
const VALUE_TEXT = pieceOf(',"value_text":');
const VALUE_BASE64 = pieceOf(',"value_b64":');
const TOMBSTONE = pieceOf(',"value":null,"tombstone":true');
const END = pieceOf("}\n");

/** Writes an NDJSON line that includes the timestamp. If `partition` is null, producing it partitions by key. */
export function putEnvelopeLine(to: JsonBytes, record: DecodedRecord, partition: number | null): void {
  const { timestampMs, key, decodedKey, headers, value } = record;
  to.raw(TIMESTAMP);
  to.integer(timestampMs);
  if (partition !== null) {
    to.raw(PARTITION);
    to.integer(partition);
  }
  const keyJson = jsonOf(decodedKey);
  if (keyJson !== null) to.text(`,"key":${oneLine(keyJson)}`);
  else if (key !== null) putString(to, key, KEY, KEY_BASE64);
  if (headers.length > 0) to.text(`,"headers":${headersJson(headers)}`);
  if (value === null) to.raw(TOMBSTONE);
  else if (isInlineJson(value)) {
    to.raw(VALUE);
    to.copy(value);
  } else putString(to, value, VALUE_TEXT, VALUE_BASE64);
  to.raw(END);
}

/** `"value":null` would be a tombstone. */
function isInlineJson(value: Uint8Array): boolean {
  return isJson(value) && isExactInline(value) && (value.length !== 4 || utf8Of(value) !== "null");
}

function putString(to: JsonBytes, bytes: Uint8Array, textName: Piece, base64Name: Piece): void {
  const before = to.length;
  to.raw(textName);
  if (isUtf8(bytes) && to.value(bytes, "text") === "text") return;
  to.truncate(before);
  to.raw(base64Name);
  to.value(bytes, "base64");
}
