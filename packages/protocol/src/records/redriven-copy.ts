/**
 * A redrive marks each copy with the queue that it is for, and the topic's other queues skip it. The mark is the last
 * header and ends with the topic's id, so it has no effect on a record that is forwarded to another topic.
 */
import type { Uuid } from "@vitrine/core";
import { ATTRIBUTE, type BatchSlice } from "../batch.ts";
import { ProtocolError } from "../protocol-error.ts";
import type { RecordHeader } from "./build.ts";
import { iterateRecords, type StoredRecord } from "./read.ts";

const KEY = "__dlq.redriven.for";

export interface QueueOfTopic {
  readonly queue: string;
  readonly topicId: Uuid;
}

export function redriveHeader({ queue, topicId }: QueueOfTopic): RecordHeader {
  return { key: KEY, value: Buffer.from(`${queue} ${topicId}`) };
}

/** The record without its mark; null if it is a copy for another queue. */
export function recordForQueue(record: StoredRecord, { queue, topicId }: QueueOfTopic): StoredRecord | null {
  const last = record.headers.at(-1);
  if (last?.key !== KEY || last.value === null) return record;
  const mark = Buffer.from(last.value).toString();
  if (mark.endsWith(` ${topicId}`) && mark !== `${queue} ${topicId}`) return null;
  return { ...record, headers: record.headers.slice(0, -1) };
}

/** Whether an uncompressed batch has only copies for other queues. Ordinary batches are recognized by their end. */
export function isForOtherQueues(
  { bytes: batch, meta }: Pick<BatchSlice, "bytes" | "meta">,
  reader: QueueOfTopic,
): boolean {
  if ((meta.attributes & ATTRIBUTE.compressionMask) !== 0) return false;
  const { topicId } = reader;
  const start = batch.length - topicId.length;
  for (let at = 0; at < topicId.length; at++) if (batch[start + at] !== topicId.charCodeAt(at)) return false;
  try {
    for (const record of iterateRecords(batch)) if (recordForQueue(record, reader) !== null) return false;
    return true;
  } catch (error) {
    if (error instanceof ProtocolError) return false;
    throw error;
  }
}
