import type { TailRecord as ClientRecord } from "@vitrine/live-client";

/** A tailed record with its partition. Keys and values stay text, so numbers keep their precision. */
export interface TailRecord extends ClientRecord {
  readonly partition: number;
}

/** `partition:offset`, unique within a topic. */
export function recordKey(record: Pick<TailRecord, "partition" | "offset">): string {
  return `${record.partition}:${record.offset}`;
}
