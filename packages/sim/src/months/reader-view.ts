/** What a read_committed consumer makes of a log. */
import { invariant } from "@vitrine/core";
import { readControlBatch, readRecords, recordFormat } from "@vitrine/protocol";
import { textOf } from "../checkers/compaction-rules.ts";
import type { Ledger } from "../checkers/ledger.ts";

export interface KeyedRecord {
  readonly offset: number;
  readonly key: string;
  /** Null: a tombstone. */
  readonly value: string | null;
}

interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
}

interface DecodedBatch {
  readonly producerId: number;
  readonly lastOffset: number;
  readonly isTransactional: boolean;
  readonly marker: string | null;
  readonly records: readonly KeyedRecord[];
}

/** Every check reads all logs again, and most of their batches are unchanged. */
const decoded = new WeakMap<Uint8Array, DecodedBatch>();

export function decodeBatch({ bytes }: { readonly bytes: Uint8Array }): DecodedBatch {
  let batch = decoded.get(bytes);
  if (batch) return batch;
  const { producerId, lastOffset, isTransactional, isControl } = recordFormat.meta(bytes);
  const records = (isControl ? [] : readRecords(bytes)).map(({ offset, key, value }) => ({
    offset,
    key: textOf(key!),
    value: value && textOf(value),
  }));
  const marker = isControl ? (readControlBatch(bytes)[0]?.type ?? null) : null;
  batch = { producerId, lastOffset, isTransactional, marker, records };
  decoded.set(bytes, batch);
  return batch;
}

/** The ledger has every marker, so this does not depend on any replica's list of aborted transactions. */
export function committedIn(ledger: Ledger): KeyedRecord[] {
  const nextMarkers = new Map<number, string>();
  const committed: DecodedBatch[] = [];
  for (const batch of ledger.entries.map(decodeBatch).toReversed()) {
    if (batch.marker !== null) nextMarkers.set(batch.producerId, batch.marker);
    else if (!batch.isTransactional || nextMarkers.get(batch.producerId) === "COMMIT") committed.push(batch);
  }
  return committed.toReversed().flatMap(({ records }) => records);
}

/** Skips each aborted transaction from its first offset to its marker, as a consumer does. */
export function withoutAborted(
  batches: readonly { readonly bytes: Uint8Array }[],
  aborted: readonly Aborted[],
): KeyedRecord[] {
  const ahead = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  const skipped = new Set<number>();
  return batches.map(decodeBatch).flatMap(({ producerId, lastOffset, marker, records }) => {
    while (ahead[0] && ahead[0].firstOffset <= lastOffset) skipped.add(ahead.shift()!.producerId);
    if (marker === "ABORT") skipped.delete(producerId);
    return skipped.has(producerId) ? [] : records;
  });
}

/**
 * The reader saw only committed records, and ends with the latest value of every key from the log start on. Keys are
 * unique in a topic that is not compacted, so there it must have seen every record.
 */
export function checkView(
  reader: string,
  seen: readonly KeyedRecord[],
  committed: readonly KeyedRecord[],
  logStartOffset: number,
): void {
  const byOffset = new Map(committed.map((record) => [record.offset, record]));
  for (const { offset, key, value } of seen) {
    const record = byOffset.get(offset);
    invariant(record?.key === key && record.value === value, `S101 ${reader} has an uncommitted record at ${offset}`);
  }
  const latestSeen = latestByKey(seen);
  for (const [key, { offset, value }] of latestByKey(committed)) {
    const found = latestSeen.get(key);
    if (offset < logStartOffset || (found?.value ?? null) === value) continue;
    const has = found ? `the record at ${found.offset}` : "no record";
    const change = value === null ? "deleted" : "last written";
    invariant(false, `S102 ${reader} has ${has} for key ${JSON.stringify(key)}, which was ${change} at ${offset}`);
  }
}

function latestByKey(records: readonly KeyedRecord[]): Map<string, KeyedRecord> {
  return new Map(records.map((record) => [record.key, record]));
}
