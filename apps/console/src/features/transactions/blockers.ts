import type { HeldPartition, TransactionFields } from "@vitrine/api";

/** An open transaction with its first record in a partition. */
export interface Blocker {
  readonly id: string;
  readonly firstOffset: number;
}

/** The open transactions that block a partition, oldest first. */
export function blockersOf(
  { topic, p, hw }: HeldPartition,
  transactions: readonly Pick<TransactionFields, "id" | "partitions" | "first_offsets">[],
): readonly Blocker[] {
  const name = `${topic}/${p}`;
  return transactions
    .flatMap(({ id, partitions, first_offsets: offsets }): Blocker[] => {
      const firstOffset = offsets[partitions.indexOf(name)] ?? -1;
      return firstOffset < 0 || firstOffset >= hw ? [] : [{ id, firstOffset }];
    })
    .toSorted((a, b) => a.firstOffset - b.firstOffset);
}

/** The records that a transaction blocks, summed over its partitions; null if no leader has reported them. */
export function blockedRecordCount({ held_back: held }: Pick<TransactionFields, "held_back">): number | null {
  const known = held.filter((records) => records >= 0);
  return held.length > 0 && known.length === 0 ? null : known.reduce((sum, records) => sum + records, 0);
}

/** The transaction's age; null if unknown. */
export function openMs({ since }: Pick<TransactionFields, "since">, nowMs: number): number | null {
  return since === null ? null : Math.max(0, nowMs - since);
}
