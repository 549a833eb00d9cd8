/**
 * Formats record fields as JSON text. Values are spliced in, never parsed: valid JSON is sent as stored, except that
 * line breaks between tokens become spaces to keep each record on one line. Other values become a string or base64, and
 * the record states the encoding.
 */
import { isUtf8 } from "node:buffer";
import { isJson } from "../../body/json-scanner.ts";
import type { LogRecord, RecordHeader } from "@vitrine/kafka-client";
import { utf8Of } from "@vitrine/protocol";

/** `auto` and `schema` are like `json`, after `inFormat` has decoded the values that have a schema. */
export type ValueFormat = "auto" | "json" | "text" | "base64" | "schema";
export const VALUE_FORMATS = ["auto", "json", "text", "base64", "schema"] as const;

export type ValueEncoding = "json" | "text" | "base64";

export interface ValueText {
  /** JSON text, on one line. */
  readonly json: string;
  readonly encoding: ValueEncoding;
}

/** Formats a value as JSON text. `auto` and `json` try unchanged JSON, then a string, then base64. */
export function valueText(value: Uint8Array, format: ValueFormat): ValueText {
  if (format !== "base64") {
    if (format !== "text" && isJson(value)) return { json: oneLine(utf8Of(value)), encoding: "json" };
    const text = format === "text" || isUtf8(value) ? quoted(utf8Of(value)) : null;
    if (text !== null) return { json: text, encoding: "text" };
  }
  return { json: `"${value.toBase64()}"`, encoding: "base64" };
}

/**
 * Returns null if the result would exceed V8's string limit. A control character expands to six, so 90 MB of them do.
 */
function quoted(text: string): string | null {
  try {
    return JSON.stringify(text);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Whether JSON is unchanged as a member of a one-line object: it has no line breaks or surrounding whitespace. */
export function isExactInline(json: Uint8Array): boolean {
  return json[0]! > 0x20 && json[json.length - 1]! > 0x20 && !hasByte(json, 0x0a) && !hasByte(json, 0x0d);
}

/** Buffer's method compares many bytes at a time, and that of a Uint8Array only one. */
function hasByte(bytes: Uint8Array, byte: number): boolean {
  return Buffer.prototype.includes.call(bytes, byte);
}

/** Valid JSON has line breaks only between tokens, where a space is equivalent. */
export function oneLine(json: string): string {
  return /[\r\n]/.test(json) ? json.replace(/[\r\n]/g, " ") : json;
}

/** Bytes as a JSON string when they are UTF-8, else null. */
export function textOrNull(bytes: Uint8Array): string | null {
  return isUtf8(bytes) ? JSON.stringify(utf8Of(bytes)) : null;
}

/** Formats headers as name-value pairs. A binary value gets a third element, `base64`. */
export function headersJson(headers: readonly RecordHeader[]): string {
  const pairs = headers.map(({ key, value }) => {
    const name = JSON.stringify(key);
    if (value === null) return `[${name},null]`;
    const text = textOrNull(value);
    return text === null ? `[${name},"${value.toBase64()}","base64"]` : `[${name},${text}]`;
  });
  return `[${pairs.join(",")}]`;
}

const EMPTY = new Uint8Array(0);
const LF = 0x0a;

/** Raw values, one per line, so that a body produced as lines round-trips exactly. A tombstone is an empty line. */
export function valueLines(records: readonly LogRecord[]): Buffer {
  const lines = Buffer.allocUnsafe(records.reduce((bytes, { value }) => bytes + (value?.length ?? 0) + 1, 0));
  let at = 0;
  for (const { value } of records) {
    if (value !== null) lines.set(value, at);
    at += value?.length ?? 0;
    lines[at++] = LF;
  }
  return lines;
}

/** Raw values without separators. */
export function valuesRaw(records: readonly LogRecord[]): Buffer {
  return Buffer.concat(records.map((record) => record.value ?? EMPTY));
}
