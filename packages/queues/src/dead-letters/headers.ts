/** The headers that make a record a dead letter, as in Kafka 4.4 (KIP-1191). Any producer can write them. */
import type { RecordHeader, StoredRecord } from "@vitrine/protocol";

const PREFIX = "__dlq.";

export interface JobSource {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface DeadLetter {
  /** The record in the dead-letter topic, and its partition there. */
  readonly record: StoredRecord;
  readonly partition: number;
  readonly source: JobSource;
  readonly topicId?: string | null;
  readonly deliveryCount: number;
  readonly reason: string | null;
}

/** Null if the record is not a dead letter of this queue. */
export function parseDeadLetter(queue: string, partition: number, record: StoredRecord): DeadLetter | null {
  const text = (name: string) => {
    // The job's own headers come first, and may have the same names.
    const value = record.headers.findLast(({ key }) => key === `${PREFIX}errors.${name}`)?.value ?? null;
    return value === null ? null : Buffer.from(value).toString();
  };
  const integer = (name: string) => (/^\d{1,15}$/.test(text(name) ?? "") ? Number(text(name)) : null);
  if (text("group") !== queue) return null;
  const [topic, sourcePartition, offset] = [text("topic"), integer("partition"), integer("offset")];
  if (topic === null || sourcePartition === null || sourcePartition >= 2 ** 31 || offset === null) return null;
  const source = { topic, partition: sourcePartition, offset };
  const deliveryCount = integer("delivery.count") ?? 0;
  return { record, partition, source, topicId: text("topic.id"), deliveryCount, reason: text("message") };
}

export function withoutDeadLetterHeaders(headers: readonly RecordHeader[]): RecordHeader[] {
  return headers.filter(({ key }) => !key.startsWith(PREFIX));
}
