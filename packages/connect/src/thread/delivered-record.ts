/** A sink record together with its original bytes, which are needed as long as the task may still report the record. */
import type { ConnectHeader, ConnectRecord, SinkRecord, TopicOffset } from "../plugin/record.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import type { RawRecord } from "./record-transfer.ts";

export class DeliveredRecord implements SinkRecord {
  readonly topic: string;
  readonly partition: number;
  readonly key: SchemaAndValue;
  readonly value: SchemaAndValue;
  readonly headers: readonly ConnectHeader[];
  readonly timestampMs: number | null;
  readonly original: TopicOffset;
  readonly #raw: RawRecord;

  constructor(record: ConnectRecord, original: TopicOffset, raw: RawRecord) {
    this.topic = record.topic;
    this.partition = record.partition ?? original.partition;
    this.key = record.key;
    this.value = record.value;
    this.headers = record.headers;
    this.timestampMs = record.timestampMs;
    this.original = original;
    this.#raw = raw;
  }

  /** Null for a record that the task created. */
  static rawOf(record: SinkRecord): RawRecord | null {
    return record instanceof DeliveredRecord ? record.#raw : null;
  }
}
