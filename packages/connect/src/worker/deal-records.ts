/** Groups a source's records by target partition, preserving their order. */
import type { TopicInfo } from "@vitrine/engine";
import { type Failure, KafkaError, type NewRecord, recordBytesMax } from "@vitrine/kafka-client";
import { type Compression, partitionOfKey } from "@vitrine/protocol";
import type { RawRecord } from "../thread/record-transfer.ts";

/** What a writer needs of its task. */
export interface WriterOptions {
  /** Of batches. */
  readonly compression: Compression;
  /** Creates the topic if it is missing. Waits briefly for `partition` if the topic does not have it yet. */
  readonly topicOf: (name: string, partition?: number) => Promise<TopicInfo>;
  /** It is tried again; the sentence says why. */
  readonly onRetry: (sentence: string) => void;
  /** No leader takes this record. Throws where that is the end of the task. */
  readonly refused: (record: RawRecord, sentence: string) => Promise<void>;
}

export interface Indexed {
  /** null: it is none of the source's. */
  readonly record: RawRecord | null;
  /** Among those that were given; -1: it is none of them. */
  readonly at: number;
  readonly made: NewRecord;
}

export interface Dealt {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly records: Indexed[];
}

const BATCH_RECORDS_MAX = 20_000;

/** `turn` chooses the partition of those without a key: one for all of them. */
export async function dealRecords(
  records: readonly RawRecord[],
  turn: number,
  { topicOf, refused }: WriterOptions,
): Promise<readonly Dealt[]> {
  const nowMs = Date.now();
  const topics = new Map<string, { topic: TopicInfo; readonly parts: Map<number, Dealt> }>();
  const refreshed = new Set<string>();
  for (const [at, record] of records.entries()) {
    let known = topics.get(record.topic);
    if (known === undefined)
      topics.set(record.topic, (known = { topic: await topicOf(record.topic), parts: new Map() }));
    if ((record.partition ?? 0) >= known.topic.partitions.length && !refreshed.has(record.topic)) {
      refreshed.add(record.topic);
      known.topic = await topicOf(record.topic, record.partition!);
    }
    const { topic, parts } = known;
    const count = topic.partitions.length;
    const partition = record.partition ?? (record.key === null ? turn % count : partitionOfKey(record.key, count));
    if (partition >= count) {
      await refused(record, `${topic.name} has ${count} partitions, but the record specifies partition ${partition}`);
      continue;
    }
    const made = record.timestampMs < 0 ? { ...record, timestampMs: nowMs } : record;
    const part = parts.get(partition);
    if (part === undefined) parts.set(partition, { topic, partition, records: [{ record, at, made }] });
    else part.records.push({ record, at, made });
  }
  return Array.from(topics.values()).flatMap(({ parts }) => [...parts.values()]);
}

const RECORD_ERRORS: ReadonlySet<string> = new Set([
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
  "CORRUPT_MESSAGE",
]);

/** Throws unless a record caused the rejection. Missing permissions, for example, would skip every record (CN33). */
export function checkRecordIsAtFault(failure: Failure): void {
  if (!RECORD_ERRORS.has(failure.error)) throw new KafkaError(failure);
}

/** As many as one batch has room for. */
export function* batchesOf(records: readonly Indexed[], bytesMax: number): Iterable<readonly Indexed[]> {
  let from = 0;
  let bytes = 0;
  for (const [at, { made }] of records.entries()) {
    const more = recordBytesMax(made);
    if (at > from && (bytes + more > bytesMax || at - from === BATCH_RECORDS_MAX)) {
      yield records.slice(from, at);
      from = at;
      bytes = 0;
    }
    bytes += more;
  }
  if (from < records.length) yield records.slice(from);
}
