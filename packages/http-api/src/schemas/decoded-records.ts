/** `?value_format=schema`: values that name a schema are read with it. */
import type { LogRecord, ValueDecoder } from "@vitrine/kafka-client";
import type { HttpContext } from "../options.ts";
import type { ValueFormat } from "../read/format.ts";
import type { ReadValue, SchemaOfValue } from "./schema-values.ts";
import { registryOf } from "./write-with-schema.ts";

/** A record whose value is JSON now; or why it stayed as it is. */
export interface DecodedRecord extends LogRecord {
  readonly schema?: SchemaOfValue;
  readonly schemaFault?: string;
}

/** Reads the values of one topic by their schemas. The registry is asked for, and loaded, with the first value that names one. */
export class RecordDecoder implements ValueDecoder {
  readonly #schemas: HttpContext["schemas"];
  readonly #topic: string;
  readonly #read = new WeakMap<LogRecord, ReadValue | null>();

  constructor({ schemas }: Pick<HttpContext, "schemas">, topic: string) {
    this.#schemas = schemas;
    this.#topic = topic;
  }

  /** Does the decoding, in one batch; `decode` only looks up the result. */
  async learn(records: readonly LogRecord[]): Promise<void> {
    const framed = records.filter((record) => record.value?.[0] === 0 && !this.#read.has(record));
    if (framed.length === 0) return;
    const values = framed.map(({ value }) => value!);
    const results = await (await registryOf(this.#schemas)).decode(this.#topic, values);
    for (const [at, record] of framed.entries()) this.#read.set(record, results[at] ?? null);
  }

  decode(record: LogRecord): DecodedRecord {
    const read = this.#read.get(record) ?? null;
    if (read === null) return record;
    return "fault" in read
      ? { ...record, schemaFault: read.fault }
      : { ...record, value: Buffer.from(read.json), schema: read.schema };
  }
}

export async function inFormat(
  context: HttpContext,
  topic: string,
  format: ValueFormat,
  records: readonly LogRecord[],
): Promise<readonly DecodedRecord[]> {
  if (format !== "schema" || records.length === 0) return records;
  const decoder = new RecordDecoder(context, topic);
  await decoder.learn(records);
  return records.map((record) => decoder.decode(record));
}

/** The same for records of several partitions, or topics: the registry is asked once for each topic. */
export async function inFormatEach<Found extends { readonly record: LogRecord; readonly topic?: string }>(
  context: HttpContext,
  topic: string,
  format: ValueFormat,
  found: readonly Found[],
): Promise<readonly Found[]> {
  if (format !== "schema") return found;
  const topicOf = (one: Found) => one.topic ?? topic;
  const decoders = new Map<string, RecordDecoder>();
  for (const [name, ofTopic] of Map.groupBy(found, topicOf)) {
    const decoder = new RecordDecoder(context, name);
    decoders.set(name, decoder);
    await decoder.learn(ofTopic.map(({ record }) => record));
  }
  return found.map((one) => ({ ...one, record: decoders.get(topicOf(one))!.decode(one.record) }));
}
