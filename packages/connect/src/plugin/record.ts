/** Records between a connector and the log. */
import type { ConnectValue, Schema, SchemaAndValue } from "./schema.ts";

export interface ConnectHeader {
  readonly key: string;
  readonly schema?: Schema | null;
  readonly value: ConnectValue;
}

/** What transforms get and give. */
export interface ConnectRecord {
  readonly topic: string;
  /** null: the key decides, or nobody. */
  readonly partition: number | null;
  readonly key: SchemaAndValue;
  readonly value: SchemaAndValue;
  readonly headers: readonly ConnectHeader[];
  /** Milliseconds since 1970; null: now. */
  readonly timestampMs: number | null;
  /** Where it lies in the log, whatever transforms have made of topic and partition; only on its way to a sink. */
  readonly original?: TopicOffset;
}

/** Any object that JSON has: where in the outside world a source reads (`{"file":"a.log"}`), and how far it has come (`{"byte":120}`). */
export type Position = { readonly [name: string]: ConnectValue };

/** What a source gives. */
export interface SourceRecord {
  readonly topic: string;
  readonly partition?: number | null;
  readonly key?: SchemaAndValue;
  readonly value: SchemaAndValue;
  readonly headers?: readonly ConnectHeader[];
  readonly timestampMs?: number | null;
  /** Kept once the record is written: a restarted task reads it with `context.offsets`. */
  readonly sourcePartition: Position;
  readonly sourceOffset: Position;
}

/** What a sink gets. */
export interface SinkRecord extends ConnectRecord {
  readonly partition: number;
  readonly original: TopicOffset;
}

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface ClosedPartition extends TopicPartition {
  /** Its topic was deleted, so no task gets these records again: write what is held back. */
  readonly deleted?: boolean;
}

export interface TopicOffset extends TopicPartition {
  readonly offset: number;
  /**
   * In a record's `original`: the id of the topic. A topic that is deleted and recreated starts again at offset 0 with a new
   * id. Absent where the cluster has no topic ids (Kafka before 2.8).
   */
  readonly topicId?: string;
}
