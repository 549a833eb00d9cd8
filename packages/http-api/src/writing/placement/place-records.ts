/** Decides the partitions and the timestamp of each record, given where its key is (TB2, TB9, TB10). No I/O. */
import type { NewRecord } from "@vitrine/kafka-client";
import { partitionOfKey } from "@vitrine/protocol";

export interface Placed {
  readonly record: NewRecord;
  /** Null unless the caller has chosen it. */
  readonly partition: number | null;
}

/** By partition, the timestamp of a key's last record. */
export type Holders = Map<number, number>;

/** For a record of an open transaction, and for one that a scan has found. */
export const UNKNOWN_TIMESTAMP = -1;

export interface Placement {
  /** In ascending order. Only a tombstone has several. */
  readonly partitions: readonly number[];
  readonly record: NewRecord;
}

/**
 * Places the records of one key, in the order of their body. Those with a partition of their own get no placement.
 * `isPinned`: they must go to the partition of their hash (TB5). `holders` is updated as if they were stored.
 */
export function placeRecords(
  records: readonly Placed[],
  holders: Holders,
  { partitionCount, isPinned }: { readonly partitionCount: number; readonly isPinned: boolean },
): (Placement | null)[] {
  const hashed = partitionOfKey(records[0]!.record.key!, partitionCount);
  // A repetition of the body would find these, so the first attempt must count them too.
  for (const { partition } of records)
    if (partition !== null && partition < partitionCount) holders.getOrInsert(partition, UNKNOWN_TIMESTAMP);
  return records.map(({ record, partition }) => {
    if (partition !== null) {
      if (holders.has(partition)) holders.set(partition, record.timestampMs);
      return null;
    }
    const partitions = isPinned || holders.size === 0 ? [hashed] : partitionsOf(record, holders, hashed);
    // Within a partition the higher offset wins, so only the other partitions are rivals. If kcat's clock is ten
    // minutes ahead, its record in partition 2 would otherwise hide this one in partition 0 permanently.
    let { timestampMs } = record;
    if (record.hasOwnTimestamp !== true)
      for (const [holder, heldMs] of holders)
        if (!partitions.includes(holder)) timestampMs = Math.max(timestampMs, heldMs + 1);
    for (const target of partitions) holders.set(target, timestampMs);
    return { partitions, record: timestampMs === record.timestampMs ? record : { ...record, timestampMs } };
  });
}

function partitionsOf({ value }: NewRecord, holders: Holders, hashed: number): number[] {
  if (value === null) return [...holders.keys()].toSorted((a, b) => a - b);
  // The choice ignores the timestamps, which a first attempt changes. Its retry must go to the same partition.
  return [holders.has(hashed) ? hashed : Math.min(...holders.keys())];
}
