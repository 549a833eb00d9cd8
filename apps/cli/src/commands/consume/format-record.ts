/** Formats a consumed record for output. A pipe receives the exact bytes; a terminal receives escaped text. Pure. */
import { escapeBytes, escapeText } from "@vitrine/app-server/terminal-text";
import { isJson } from "../is-json.ts";
import { type ConsumedRecord, type Content, headersOf, keyOf } from "./consumed-record.ts";

export interface FormatOptions {
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly raw?: boolean;
  readonly decode?: boolean;
  readonly keySeparator?: string;
}

export function formatRecord(
  topic: string,
  record: ConsumedRecord,
  options: FormatOptions,
  isTerminal: boolean,
): Content {
  if (options.json) {
    const line = envelope(topic, record, options);
    return `${isTerminal ? escapeText(line) : line}\n`;
  }
  if (options.verbose) return `${verboseLine(record)}\n`;
  const part = (content: Content | null) => (isTerminal ? shown(content) : (content ?? ""));
  const key = options.keySeparator === undefined ? "" : part(keyOf(record));
  return joined([key, options.keySeparator ?? "", part(record.value), options.raw ? "" : "\n"]);
}

export function joined(parts: readonly Content[]): Content {
  if (parts.every((part) => typeof part === "string")) return parts.reduce((text, part) => text + part, "");
  return Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
}

function shown(content: Content | null): string {
  if (content === null) return "<null>";
  return typeof content === "string" ? escapeText(content) : escapeBytes(content);
}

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
function envelope(topic: string, record: ConsumedRecord, { decode = false }: FormatOptions): string {
  const { partition, offset, timestamp, key, key_b64, headers } = record;
  const { schema, schema_fault, key_schema, key_schema_fault } = record;
  const head = JSON.stringify({ topic, partition, offset, timestamp, key, key_b64, headers });
  const schemas = JSON.stringify({ schema, schema_fault, key_schema, key_schema_fault });
  const keyJson = record.key_json === undefined ? "" : `,"key_json":${record.key_json}`;
  return `${head.slice(0, -1)}${keyJson},${valueField(record, decode)}${schemas === "{}" ? "}" : `,${schemas.slice(1)}`}`;
}

function valueField({ value: text, schema, encoding }: ConsumedRecord, decode: boolean): string {
  if (text === null) return '"value":null,"tombstone":true';
  if (typeof text !== "string") return `"value_b64":"${text.toString("base64")}"`;
  // With --decode, JSON is always in `value`, and `text` has its exact form, as in an HTTP read.
  const inline = decode && encoding === "json" ? text.replace(/[\r\n]/g, " ").trim() : text;
  if (inline !== text && inline !== "null")
    return `"value":${inline}${schema === undefined ? `,"text":${JSON.stringify(text)}` : ""}`;
  // Embedded JSON would lose line breaks and surrounding spaces, and null would look like a tombstone.
  const isOneLine = text === text.trim() && !text.includes("\n") && !text.includes("\r");
  const canEmbed = text !== "null" && isOneLine && (encoding === "json" || isJson(text));
  return canEmbed ? `"value":${text}` : `"value_text":${JSON.stringify(text)}`;
}
