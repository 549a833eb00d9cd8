/**
 * Decodes the keys and values that have their topic's schema (RM4). With `value_format=schema`, it also decodes those
 * with any other schema id or a serde, and group records.
 */
import { DEFAULT_SERDES, type TopicSerdes } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC, schemaIdHeader } from "@vitrine/core";
import type { LogRecord } from "@vitrine/kafka-client";
import type { ValueDecoder } from "@vitrine/operations";
import type { RequestContext } from "../options.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { type DecodedPart, decodedPart, hasSerde, splitPart } from "../reading/serdes/decode-part.ts";
import { groupRecordPart } from "../reading/serdes/group-record-json.ts";
import type { ReadValue, RecordPart, SchemaOfValue } from "./schema-values.ts";
import { registryOf } from "./write-with-schema.ts";

/** A record with its value decoded to JSON, or with the decoding error. It has both the stored and the decoded key. */
export interface DecodedRecord extends LogRecord {
  readonly schema?: SchemaOfValue;
  readonly schemaError?: string;
  readonly decodedKey?: DecodedPart;
  readonly version?: string;
}

interface DecoderOptions {
  readonly parts?: readonly RecordPart[];
  readonly serdes?: TopicSerdes;
  /** RS4: a key that is stored as this text is read without its serde. */
  readonly literalKey?: string | null;
  /** Only the parts for which the topic has a schema, because other binary data can look like a schema id. */
  readonly isOwnOnly?: boolean;
}

type SchemaContext = Pick<RequestContext, "schemas" | "schemasOf">;

const BOTH_PARTS = ["key", "value"] as const;

/** Null for the formats that return the stored bytes. */
export function decoderFor(context: SchemaContext, topic: string, format: ValueFormat, serdes: TopicSerdes) {
  if (format === "schema") return new RecordDecoder(context, topic, { serdes });
  return format === "auto" ? new RecordDecoder(context, topic, { isOwnOnly: true }) : null;
}

/** Decodes the records of one topic. The registry is loaded at the first record that may have a schema id. */
export class RecordDecoder implements ValueDecoder {
  readonly #schemas: RequestContext["schemas"];
  readonly #topic: string;
  readonly #parts: readonly RecordPart[];
  readonly #serdes: TopicSerdes;
  readonly #literalKey: Buffer | null;
  readonly #schemasOf: RequestContext["schemasOf"] | null;
  /** Null until something is decoded, because every subscription has a decoder. */
  #known: Record<RecordPart, WeakMap<LogRecord, DecodedPart>> | null = null;

  constructor(
    { schemas, schemasOf }: SchemaContext,
    topic: string,
    { parts = BOTH_PARTS, serdes = DEFAULT_SERDES, literalKey = null, isOwnOnly = false }: DecoderOptions = {},
  ) {
    this.#schemas = schemas;
    this.#schemasOf = isOwnOnly ? schemasOf : null;
    this.#topic = topic;
    this.#parts = parts;
    this.#serdes = serdes;
    this.#literalKey = literalKey === null ? null : Buffer.from(literalKey);
  }

  mayDecode(record: LogRecord): boolean {
    if (this.#topic === CONSUMER_OFFSETS_TOPIC) return true;
    return this.#parts.some((part) => hasSerde(this.#serdes, part) || this.#mayNameSchema(record, part));
  }

  /** The test for every batch of every reader, which costs two bytes a record unless one looks encoded. */
  mayDecodeAny(records: readonly LogRecord[]): boolean {
    if (this.#schemasOf === null) return records.some((record) => this.mayDecode(record));
    if (!records.some((record) => this.#mayNameSchema(record, "value") || this.#mayNameSchema(record, "key")))
      return false;
    const own = this.#schemasOf(this.#topic);
    return own instanceof Promise || own.key || own.value;
  }

  async textsOf(records: readonly LogRecord[]): ReturnType<ValueDecoder["textsOf"]> {
    const keys = this.#parts.includes("key") ? await this.#read(records, "key") : [];
    const values = this.#parts.includes("value") ? await this.#read(records, "value") : [];
    return records.map((_, at) => ({
      key: jsonOf(keys[at]),
      value: jsonOf(values[at]),
      isUnfinished: isUnfinished(keys[at]) || isUnfinished(values[at]),
    }));
  }

  /** Decodes in one batch for each part; `partsOf` and `decode` look up the result. */
  async learn(records: readonly LogRecord[]): Promise<void> {
    const own = await this.#schemasOf?.(this.#topic);
    for (const part of this.#parts) {
      if (own?.[part] === false) continue;
      const known = (this.#known ??= { key: new WeakMap(), value: new WeakMap() })[part];
      const unknown = records.filter((record) => !known.has(record));
      for (const [at, read] of (await this.#read(unknown, part)).entries())
        if (read !== null) known.set(unknown[at]!, read);
    }
  }

  partsOf(record: LogRecord): Readonly<Record<RecordPart, DecodedPart | null>> {
    return { key: this.#known?.key.get(record) ?? null, value: this.#known?.value.get(record) ?? null };
  }

  decode(stored: LogRecord): DecodedRecord {
    const decodedKey = this.#known?.key.get(stored) ?? null;
    const record = decodedKey === null ? stored : { ...stored, decodedKey };
    const read = this.#known?.value.get(stored) ?? null;
    if (read === null) return record;
    return "fault" in read
      ? { ...record, schemaError: read.fault }
      : { ...record, value: Buffer.from(read.json), ...(read.schema && { schema: read.schema }) };
  }

  async #read(records: readonly LogRecord[], part: RecordPart): Promise<readonly (DecodedPart | null)[]> {
    if (this.#topic === CONSUMER_OFFSETS_TOPIC) return records.map((record) => groupRecordPart(record, part));
    if (!hasSerde(this.#serdes, part)) return this.#readWithSchema(records, part);
    const splits = records.map(({ key, value }) => {
      const bytes = part === "key" ? key : value;
      if (bytes === null || (part === "key" && this.#literalKey?.equals(bytes) === true)) return null;
      return splitPart(bytes, this.#serdes, part);
    });
    // Most numbers begin with a zero byte, as a schema id does, so the registry must not see them.
    const remaining = records.map((record, at) => {
      const bytes = splits[at]?.number === null ? splits[at].bytes : null;
      return part === "key" ? { ...record, key: bytes } : { ...record, value: bytes };
    });
    const withSchema = this.#schemas === null ? [] : await this.#readWithSchema(remaining, part);
    return splits.map((split, at) => split && decodedPart(split, withSchema[at] ?? null));
  }

  /** One result for each record, or none at all if no record names a schema. */
  async #readWithSchema(records: readonly LogRecord[], part: RecordPart): Promise<readonly (ReadValue | null)[]> {
    const framed = records.filter((record) => this.#mayNameSchema(record, part));
    if (framed.length === 0) return [];
    const values = framed.map(({ key, value }) => (part === "key" ? key : value)!);
    const headers = framed.map((record) => schemaIdHeader(record.headers, part));
    const results = await (await registryOf(this.#schemas)).decode(this.#topic, values, { part, headers });
    let at = 0;
    return records.map((record) => (record === framed[at] ? (results[at++] ?? null) : null));
  }

  #mayNameSchema({ key, value, headers }: LogRecord, part: RecordPart): boolean {
    const bytes = part === "key" ? key : value;
    if (bytes === null) return false;
    // Without a registry, an error is reported only for a value that has a schema id.
    if (this.#schemas === null) return part === "value" && bytes[0] === 0;
    return bytes[0] === 0 || bytes[0] === 1 || schemaIdHeader(headers, part) !== null;
  }
}

/** Returns null if the value was not decoded. */
export function jsonOf(read: DecodedPart | null | undefined): string | null {
  return read && "json" in read ? read.json : null;
}

function isUnfinished(read: DecodedPart | null | undefined): boolean {
  return read !== undefined && read !== null && "isUnfinished" in read;
}

export async function inFormat(
  context: RequestContext,
  topic: string,
  format: ValueFormat,
  records: readonly LogRecord[],
  serdes: TopicSerdes = DEFAULT_SERDES,
): Promise<readonly DecodedRecord[]> {
  const decoder = decoderFor(context, topic, format, serdes);
  if (!decoder?.mayDecodeAny(records)) return records;
  await decoder.learn(records);
  return records.map((record) => decoder.decode(record));
}

/** Like `inFormat`, for records of several partitions or topics. It decodes one batch per topic. */
export async function inFormatEach<Found extends { readonly record: LogRecord; readonly topic?: string }>(
  context: RequestContext,
  topic: string,
  format: ValueFormat,
  found: readonly Found[],
  serdes: TopicSerdes = DEFAULT_SERDES,
): Promise<readonly Found[]> {
  if (decoderFor(context, topic, format, serdes) === null) return found;
  const topicOf = (one: Found) => one.topic ?? topic;
  const decoders = new Map<string, RecordDecoder>();
  for (const [name, ofTopic] of Map.groupBy(found, topicOf)) {
    const decoder = decoderFor(context, name, format, serdes);
    const records = ofTopic.map(({ record }) => record);
    if (!decoder?.mayDecodeAny(records)) continue;
    decoders.set(name, decoder);
    await decoder.learn(records);
  }
  if (decoders.size === 0) return found;
  return found.map((one) => ({ ...one, record: decoders.get(topicOf(one))?.decode(one.record) ?? one.record }));
}
