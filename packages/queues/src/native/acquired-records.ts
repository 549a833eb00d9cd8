/** Matches the acquired offsets of a ShareFetch response with the records of its batches. */
import {
  type BatchSlice,
  ProtocolError,
  type QueueOfTopic,
  recordForQueue,
  splitBatches,
  type StoredRecord,
} from "@vitrine/protocol";
import type { SettleAction, ShareFetchResponsePartitionData } from "@vitrine/protocol/types";
import { BatchCache } from "./batch-cache.ts";

const CACHE = new BatchCache(32 * 1024 * 1024);

type Content =
  | { readonly record: StoredRecord }
  /** `gapsAfter`: how many of the following offsets are known to have no record either. */
  | { readonly action: SettleAction; readonly gapsAfter: number };

export type AcquiredOffset = Content & { readonly offset: number; readonly deliveryCount: number };

export function acquiredOffsets(
  partitionKey: string,
  { records, acquiredRecords }: Pick<ShareFetchResponsePartitionData, "records" | "acquiredRecords">,
  reader: QueueOfTopic,
): AcquiredOffset[] {
  const { batches } = splitBatches(records ?? new Uint8Array());
  const ranges = acquiredRecords.toSorted((a, b) => a.firstOffset - b.firstOffset);
  const lastAcquired = ranges.at(-1)?.lastOffset ?? -1;
  const decoded = new Map<BatchSlice, readonly StoredRecord[] | ProtocolError>();
  const found: AcquiredOffset[] = [];
  let index = 0;

  const contentAt = (offset: number): Content => {
    while (index < batches.length && batches[index]!.meta.lastOffset < offset) index++;
    const batch = batches[index];
    // The log may have a record there that the response lacks, so it must not be settled as a gap (KAFKA-19808).
    if (batch === undefined) return { action: { type: "return" }, gapsAfter: 0 };
    if (!decoded.has(batch)) decoded.set(batch, decode(partitionKey, batch, batch.meta.lastOffset > lastAcquired));
    const all = decoded.get(batch)!;
    if (all instanceof ProtocolError && offset >= batch.meta.baseOffset) {
      const reason = `the record batch cannot be decoded: ${all.message}`.slice(0, 200);
      return { action: { type: "release", delayMs: null, reason }, gapsAfter: 0 };
    }
    const next = all instanceof ProtocolError ? undefined : firstFrom(all, offset);
    if (next?.offset === offset) {
      const record = recordForQueue(next, reader);
      return record === null ? { action: { type: "gap" }, gapsAfter: 0 } : { record };
    }
    const gapsAfter = (next?.offset ?? batch.meta.lastOffset + 1) - offset - 1;
    return { action: { type: "gap" }, gapsAfter };
  };

  for (const { firstOffset, lastOffset, deliveryCount } of ranges)
    for (let offset = firstOffset; offset <= lastOffset; offset++)
      found.push({ ...contentAt(offset), offset, deliveryCount });
  return found;
}

function decode(partitionKey: string, batch: BatchSlice, isNeededAgain: boolean) {
  try {
    return batch.meta.isControl ? [] : CACHE.recordsOf(partitionKey, batch, isNeededAgain);
  } catch (error) {
    if (error instanceof ProtocolError) return error;
    throw error;
  }
}

/** The first record at or after the offset. */
function firstFrom(records: readonly StoredRecord[], offset: number): StoredRecord | undefined {
  let [low, high] = [0, records.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (records[middle]!.offset < offset) low = middle + 1;
    else high = middle;
  }
  return records[low];
}
