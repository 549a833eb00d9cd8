import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { type RecordBytes, type RecordHeader, type RecordVersion, sizeOfBytes } from "@vitrine/protocol";

/** A record that has no offset yet. */
export interface NewRecord<Bytes = Uint8Array> {
  readonly key: Bytes | null;
  /** null: a tombstone. */
  readonly value: Bytes | null;
  readonly headers: readonly RecordHeader[];
  /** Milliseconds since 1970. */
  readonly timestampMs: number;
  /** The caller specified the timestamp, so it is the same when the request is retried. */
  readonly hasOwnTimestamp?: true;
  /** On all records of a call, or on none (PR21). */
  readonly condition?: {
    /** The key's latest record in the partition; null if the key must have no value there. */
    readonly expected: RecordVersion | null;
    /** The number of partitions that the caller has checked. */
    readonly partitionCount: number;
    /** The condition as the user gave it, which is the same when the request is retried. */
    readonly text: string;
  };
}

/** A record whose key and value may be binary strings. */
export type AnyNewRecord = NewRecord<RecordBytes>;

/** The batch header, with a margin. */
const BATCH_OVERHEAD_BYTES = 128;
/** Kafka's default for `message.max.bytes`. */
const BATCH_BYTES_MAX = 1_048_588;

/** An upper bound of a record's size in a batch: its bytes and the varints around them. */
function recordBytesMax(record: AnyNewRecord): number {
  let bytes = 30 + sizeOfBytes(record.key) + sizeOfBytes(record.value);
  for (const header of record.headers) bytes += 10 + header.key.length * 3 + (header.value?.length ?? 0);
  return bytes;
}

export function sizeOf(records: readonly AnyNewRecord[]): number {
  let bytes = 0;
  for (const record of records) bytes += recordBytesMax(record);
  return bytes;
}

/** The size of the largest batch that the topic accepts; Kafka's default if the engine cannot read its configs. */
export function maxMessageBytesOf({ config, maxMessageBytes }: TopicInfo): number {
  return maxMessageBytes ?? Number(config.get("max.message.bytes") ?? BATCH_BYTES_MAX);
}

/** The largest `sizeOf` that fits one batch of the topic. */
export function batchCapacity(topic: TopicInfo): number {
  return Math.max(1, Math.min(maxMessageBytesOf(topic), BATCH_BYTES_MAX) - BATCH_OVERHEAD_BYTES);
}

/** Splits records into runs within the limits. A record above `bytesMax` forms a run of its own. */
export function* splitBySize<Item extends AnyNewRecord>(
  records: readonly Item[],
  bytesMax: number,
  countMax = Infinity,
): Generator<readonly Item[]> {
  let start = 0;
  let bytes = 0;
  for (let index = 0; index < records.length; index++) {
    const size = recordBytesMax(records[index]!);
    if (index > start && (bytes + size > bytesMax || index - start === countMax)) {
      yield records.slice(start, index);
      start = index;
      bytes = 0;
    }
    bytes += size;
  }
  if (start < records.length) yield records.slice(start);
}
