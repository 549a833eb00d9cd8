/** The records that flow through a topology. */

export interface Header {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** As in Java, a key or value can be null whatever its type says. Use `serdes.nullable` where a topic has nulls. */
export interface StreamRecord<K, V> {
  readonly key: K;
  readonly value: V;
  /** Event time, in milliseconds since 1970. */
  readonly timestampMs: number;
  readonly headers: readonly Header[];
}

/** Where the input record that is being processed was read. */
export interface RecordMetadata {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Time windows exclude `endMs`. Sliding and session windows include it. */
export interface Window {
  readonly startMs: number;
  readonly endMs: number;
}

export interface Windowed<K> {
  readonly key: K;
  readonly window: Window;
}

/** Returns a record's event time. A negative result drops the record. */
export type TimestampExtractor<K, V> = (record: StreamRecord<K, V> & RecordMetadata, partitionTimeMs: number) => number;

/** Returns one partition, several, or null for the default: the hash of the key. */
export type StreamPartitioner<K, V> = (
  topic: string,
  key: K,
  value: V,
  partitionCount: number,
) => number | readonly number[] | null;

export type TopicNameExtractor<K, V> = (key: K, value: V, record: StreamRecord<K, V>) => string;

/** Not frozen, because V8 iterates over frozen arrays slowly. */
export const NO_HEADERS: readonly Header[] = [];
