/**
 * Formats record fields as JSON text. Values are spliced in, never parsed: valid JSON is sent as stored, except that
 * line breaks between tokens become spaces to keep each record on one line. Other values become a string or base64, and
 * the record states the encoding.
 */
import { isUtf8 } from "node:buffer";
import { isJson } from "../body/json-scanner.ts";
import type { LogRecord, RecordHeader } from "@vitrine/kafka-client";

/** `schema`: as `auto`, after `inFormat` has read what names a schema. */
export type ValueFormat = "auto" | "json" | "text" | "base64" | "schema";
export const VALUE_FORMATS = ["auto", "json", "text", "base64", "schema"] as const;

export type ValueEncoding = "json" | "text" | "base64";

export interface ValueText {
  /** JSON text, on one line. */
  readonly json: string;
  readonly encoding: ValueEncoding;
}

/** A value as JSON text. `auto` and `json`: JSON as it is, else text, else base64; `text` and `base64` are what they say. */
export function valueText(value: Uint8Array, format: ValueFormat): ValueText {
  if (format !== "base64") {
    if (format !== "text" && isJson(value)) return { json: oneLine(utf8(value)), encoding: "json" };
    const text = format === "text" || isUtf8(value) ? quoted(utf8(value)) : null;
    if (text !== null) return { json: text, encoding: "text" };
  }
  return { json: `"${base64(value)}"`, encoding: "base64" };
}

/** A JSON string; null where it is longer than a string can be: a control character takes six letters, so 90 MB of them are too many. */
function quoted(text: string): string | null {
  try {
    return JSON.stringify(text);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** JSON holds line breaks only between tokens, where a space says the same. */
export function oneLine(json: string): string {
  return /[\r\n]/.test(json) ? json.replace(/[\r\n]/g, " ") : json;
}

function utf8(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("base64");
}

/** Bytes as a JSON string when they are UTF-8, else null. */
export function textOrNull(bytes: Uint8Array): string | null {
  return isUtf8(bytes) ? JSON.stringify(utf8(bytes)) : null;
}

/** Pairs of name and value; what is no text has a third member, `base64`. */
export function headersJson(headers: readonly RecordHeader[]): string {
  const pairs = headers.map(({ key, value }) => {
    const name = JSON.stringify(key);
    if (value === null) return `[${name},null]`;
    const text = textOrNull(value);
    return text === null ? `[${name},"${base64(value)}","base64"]` : `[${name},${text}]`;
  });
  return `[${pairs.join(",")}]`;
}

const NOTHING = new Uint8Array(0);
const LF = Buffer.from("\n");

/** Bare values, one per line as they are: what went in as lines comes out byte for byte. A tombstone is an empty line. */
export function valueLines(records: readonly LogRecord[]): Buffer {
  return Buffer.concat(records.flatMap((record) => [record.value ?? NOTHING, LF]));
}

/** Bare values with nothing between them. */
export function valuesRaw(records: readonly LogRecord[]): Buffer {
  return Buffer.concat(records.map((record) => record.value ?? NOTHING));
}
