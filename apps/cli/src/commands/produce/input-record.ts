/** Converts one line of input to an envelope of the HTTP API. JSON is copied as text, so numbers keep their digits. */
import { isUtf8 } from "node:buffer";
import { ENVELOPE_MEMBERS } from "@vitrine/api";
import { memberSlices } from "@vitrine/live-client";
import { CommandError } from "@vitrine/app-server/command-error";
import { isJson } from "../is-json.ts";
import type { SupersededRecords } from "./superseded-records.ts";

export interface InputOptions {
  readonly format?: "lines" | "bytes" | "ndjson" | "envelopes" | "whole" | "csv";
  readonly key?: string;
  readonly keySeparator?: string;
  readonly header?: readonly (readonly [string, string])[];
  readonly tombstone?: boolean;
  readonly charset?: string;
  readonly keepPartition?: boolean;
  readonly partition?: number;
  readonly schema?: string;
  readonly keySchema?: string;
  /** For a copy to a compacted topic. */
  readonly superseded?: SupersededRecords;
}

/** Fields that `consume --json` prints and that are not written. */
const READ_FIELDS = ["topic", "offset", "schema", "schema_fault", "key_json", "key_schema", "key_schema_fault"];
const FIELDS = new Set<string>([...ENVELOPE_MEMBERS, ...READ_FIELDS]);

/** Null for a record that a copy leaves out. Throws a CommandError if the line is invalid. */
export function toEnvelope(line: Buffer, options: InputOptions): string | null {
  const fields = options.format === "envelopes" ? envelopeFields(line, options) : plainFields(line, options);
  if (fields === null) return null;
  if (options.key !== undefined && (fields.get("key") ?? "null") === "null" && !fields.has("key_b64")) {
    fields.delete("key");
    fields.set(...keyField(Buffer.from(options.key), options));
  }
  if (options.header !== undefined) fields.set("headers", withHeaders(fields.get("headers"), options.header));
  let members = "";
  for (const [name, json] of fields) members += `${members === "" ? "" : ","}"${name}":${json}`;
  return `{${members}}`;
}

function plainFields(line: Buffer, options: InputOptions): Map<string, string> {
  const fields = new Map<string, string>();
  let value = line;
  if (options.keySeparator !== undefined) {
    const at = value.indexOf(options.keySeparator);
    if (at === -1) throw new CommandError(`the key separator ${JSON.stringify(options.keySeparator)} is missing`);
    fields.set(...keyField(value.subarray(0, at), options));
    value = value.subarray(at + Buffer.byteLength(options.keySeparator));
  }
  if (options.tombstone && value.length === 0) return fields.set("tombstone", "true");
  // The topic's schema applies to text, and not to bytes.
  if (isUtf8(value)) return fields.set("value_text", JSON.stringify(value.toString()));
  return fields.set("value_b64", `"${value.toString("base64")}"`);
}

function keyField(key: Buffer, { keySchema }: InputOptions): [string, string] {
  if (keySchema === undefined && isUtf8(key)) return ["key", JSON.stringify(key.toString())];
  if (keySchema === undefined) return ["key_b64", `"${key.toString("base64")}"`];
  if (!isUtf8(key)) throw new CommandError("the key is not valid UTF-8, which --key-schema requires");
  const text = key.toString();
  return ["key", isJson(text) ? text.replace(/[\r\n]/g, " ") : JSON.stringify(text)];
}

function envelopeFields(line: Buffer, options: InputOptions): Map<string, string> | null {
  if (!isUtf8(line)) throw new CommandError("the envelope is not valid UTF-8; put binary data in value_b64 or key_b64");
  const text = line.toString();
  if (!text.startsWith("{") || !isJson(text))
    throw new CommandError('expected one JSON object per line, such as {"key":"a","value":{"n":1}}');
  const fields = memberSlices(text, 0);
  restoreExactText(fields);
  const unknown = [...fields.keys()].find((name) => !FIELDS.has(name));
  if (unknown !== undefined)
    throw new CommandError(`unknown field ${JSON.stringify(unknown)}; the fields are ${ENVELOPE_MEMBERS.join(", ")}`);
  if (fields.has("schema") && options.schema === undefined)
    throw new CommandError("the value was decoded; pass --schema to encode it again, or consume without --decode");
  const keyJson = fields.get("key_json");
  if (keyJson !== undefined && options.keySchema !== undefined) {
    fields.delete("key_b64");
    fields.set("key", keyJson);
  }
  // A consumed record's partition belongs to the source topic, which may have more partitions than the target.
  const isConsumed = fields.has("offset");
  const key = fields.has("key_b64") ? `b${fields.get("key_b64")}` : (fields.get("key") ?? "null");
  const position = { partition: Number(fields.get("partition")), timestampMs: Number(fields.get("timestamp")) };
  if (isConsumed && key !== "null" && options.superseded?.isSuperseded(key, position) === true) return null;
  if ((isConsumed && !options.keepPartition) || options.partition !== undefined) fields.delete("partition");
  // Kafka uses -1 for a record without a timestamp.
  if (fields.get("timestamp") === "-1") fields.delete("timestamp");
  if (isConsumed) keepBytes(fields, options);
  for (const name of READ_FIELDS) fields.delete(name);
  return fields;
}

/** A copy of a consumed record is not encoded with the schemas of its new topic, unless the options name them. */
function keepBytes(fields: Map<string, string>, { schema, keySchema }: InputOptions): void {
  const asBytes = (name: string, part: string) => {
    const json = fields.get(name);
    if (json === undefined || json === "null" || fields.has(`${part}_b64`)) return;
    const text = name !== "value" && json.startsWith('"') ? (JSON.parse(json) as string) : json;
    fields.delete(name);
    fields.set(`${part}_b64`, `"${Buffer.from(text).toString("base64")}"`);
  };
  if (keySchema === undefined) asBytes("key", "key");
  if (schema === undefined) for (const name of ["value", "value_text"]) asBytes(name, "value");
}

/** Uses the `text` that `consume --decode` adds to JSON with line breaks, unless a script has since changed `value`. */
function restoreExactText(fields: Map<string, string>): void {
  const text: unknown = JSON.parse(fields.get("text") ?? "null");
  if (typeof text !== "string" || !fields.has("value") || !isJson(text)) return;
  if (fields.get("value") === text.replace(/[\r\n]/g, " ").trim()) {
    fields.delete("value");
    fields.set("value_text", fields.get("text")!);
  }
  fields.delete("text");
}

function withHeaders(json: string | undefined, added: readonly (readonly [string, string])[]): string {
  const own: unknown = JSON.parse(json ?? "null") ?? [];
  if (typeof own !== "object") throw new CommandError("headers must be an object or an array of pairs");
  return JSON.stringify([...(Array.isArray(own) ? (own as unknown[]) : Object.entries(own!)), ...added]);
}

/** Throws if the first line shows that the options were meant for other input. */
export function checkFirstLine(line: Buffer, { format, key }: InputOptions): void {
  // With one key for all records, compaction would keep only the last.
  const text = key === undefined || format === "envelopes" || format === "whole" ? "" : line.toString().trim();
  if (text.startsWith("{") && isJson(text) && memberSlices(text, 0).has(key!))
    throw new CommandError(
      `--key would give every record the key ${JSON.stringify(key)}, but the first has a field of that name; to take ` +
        "each key from that field, replace --key with --key-field; for one constant key, use --format envelopes",
    );
  if (format !== undefined) return;
  const start = line.toString("utf8", 0, 400);
  if (/^\{"topic":"[^"]+","partition":\d+,"offset":\d+,"timestamp":/.test(start))
    throw new CommandError(
      "this is output of `consume --json`; pass --format envelopes to copy the records, or --format lines " +
        "to store the JSON",
    );
}
