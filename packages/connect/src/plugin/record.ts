/** The records that connectors exchange with Kafka. */
import type { ConnectValue, Schema, SchemaAndValue } from "./schema.ts";

export interface ConnectHeader {
  readonly key: string;
  readonly schema?: Schema | null;
  readonly value: ConnectValue;
}

/** The input and output of a transform. */
export interface ConnectRecord {
  readonly topic: string;
  /** If null, the partition is chosen by the key, or freely if there is no key. */
  readonly partition: number | null;
  readonly key: SchemaAndValue;
  readonly value: SchemaAndValue;
  readonly headers: readonly ConnectHeader[];
  /** Milliseconds since the Unix epoch; null means the current time. */
  readonly timestampMs: number | null;
  /**
   * The topic, partition and offset that the record was read from, before any transforms. Only sink records have it.
   */
  readonly original?: TopicOffset;
}

/** A JSON object that identifies a source partition (`{"file":"a.log"}`) or an offset within it (`{"byte":120}`). */
export type Position = { readonly [name: string]: ConnectValue };

/** A record that a source task returns from `poll`. */
export interface SourceRecord {
  readonly topic: string;
  readonly partition?: number | null;
  /** Writes a copy to each partition of the topic, for an event that concerns all keys, such as a truncate. */
  readonly toEveryPartition?: boolean;
  readonly key?: SchemaAndValue;
  readonly value: SchemaAndValue;
  readonly headers?: readonly ConnectHeader[];
  readonly timestampMs?: number | null;
  /**
   * Stored with `sourceOffset` once the record is written. A restarted task reads the offset with `context.offsets`.
   */
  readonly sourcePartition: Position;
  readonly sourceOffset: Position;
}

/** A record that a sink task receives in `put`. */
export interface SinkRecord extends ConnectRecord {
  readonly partition: number;
  readonly original: TopicOffset;
}

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface ClosedPartition extends TopicPartition {
  /** The topic was deleted, so no task will receive these records again. Flush any that are buffered. */
  readonly deleted?: boolean;
}

export interface TopicOffset extends TopicPartition {
  readonly offset: number;
  /**
   * In a record's `original`: the id of the topic. A topic that is deleted and recreated starts again at offset 0 with
   * a new id. Absent where the cluster has no topic ids (Kafka before 2.8).
   */
  readonly topicId?: string;
}
