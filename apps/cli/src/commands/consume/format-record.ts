/** Formats a consumed record for output. A pipe receives the exact bytes; a terminal receives escaped text. Pure. */
import { isUtf8 } from "node:buffer";
import { escapeBytes, escapeText } from "@vitrine/app-server/terminal-text";
import { isJson } from "../is-json.ts";
import { type ConsumedRecord, headersOf, keyOf } from "./consumed-record.ts";

export interface FormatOptions {
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly raw?: boolean;
  readonly keySeparator?: string;
}

const EMPTY = Buffer.alloc(0);
const LF = Buffer.from("\n");

export function formatRecord(
  topic: string,
  record: ConsumedRecord,
  options: FormatOptions,
  isTerminal: boolean,
): Buffer {
  if (options.json) {
    const line = envelope(topic, record);
    return Buffer.from(`${isTerminal ? escapeText(line) : line}\n`);
  }
  if (options.verbose) return Buffer.from(`${verboseLine(record)}\n`);
  const part = (bytes: Buffer | null) => (isTerminal ? Buffer.from(shown(bytes)) : (bytes ?? EMPTY));
  const key = options.keySeparator === undefined ? [] : [part(keyOf(record)), Buffer.from(options.keySeparator)];
  return Buffer.concat([...key, part(record.value), options.raw ? EMPTY : LF]);
}

const shown = (bytes: Buffer | null) => (bytes === null ? "<null>" : escapeBytes(bytes));

function verboseLine(record: ConsumedRecord): string {
  const time = new Date(record.timestamp);
  return [
    `partition=${record.partition}`,
    `offset=${record.offset}`,
    `time=${Number.isNaN(time.getTime()) ? record.timestamp : time.toISOString()}`,
    `key=${shown(keyOf(record))}`,
    ...headersOf(record).map(([name, value]) => `header.${escapeText(name)}=${shown(value)}`),
    `value=${shown(record.value)}`,
  ].join(" ");
}

/** The envelope that `produce --format envelopes` reads. */
function envelope(topic: string, record: ConsumedRecord): string {
  const { partition, offset, timestamp, key, key_b64, headers } = record;
  const { schema, schema_fault, key_schema, key_schema_fault } = record;
  const head = JSON.stringify({ topic, partition, offset, timestamp, key, key_b64, headers });
  const schemas = JSON.stringify({ schema, schema_fault, key_schema, key_schema_fault });
  const keyJson = record.keyJson === null ? "" : `,"key_json":${record.keyJson}`;
  return `${head.slice(0, -1)}${keyJson},${valueField(record)}${schemas === "{}" ? "}" : `,${schemas.slice(1)}`}`;
}

function valueField({ value, schema, encoding }: ConsumedRecord): string {
  if (value === null) return '"value":null,"tombstone":true';
  if (!isUtf8(value)) return `"value_b64":"${value.toString("base64")}"`;
  const text = value.toString();
  // With --decode, JSON is always in `value`, and `text` has its exact form, as in an HTTP read.
  const inline = encoding === "json" ? text.replace(/[\r\n]/g, " ").trim() : text;
  if (inline !== text && inline !== "null")
    return `"value":${inline}${schema === undefined ? `,"text":${JSON.stringify(text)}` : ""}`;
  // Embedded JSON would lose line breaks and surrounding spaces, and null would look like a tombstone.
  const canEmbed = text !== "null" && text === text.trim() && !/[\r\n]/.test(text) && isJson(text);
  return canEmbed ? `"value":${text}` : `"value_text":${JSON.stringify(text)}`;
}
