/**
 * Tracks the first sequence number of producers that are new to a partition. While the coordinator is being queried,
 * one batch may be rejected with a retriable error and a later batch accepted. As its producer's first batch it could
 * have any sequence number, and the retried earlier batch could then never be appended (KAFKA-14402).
 */
import { type BatchMetadata, LruMap } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import type { Partition } from "@vitrine/replication";

interface FirstSequence {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** The lowest base sequence of the batches that were received but not appended. */
  lowestSequence: number;
}

export type ProducerIdAndEpoch = Pick<BatchMetadata, "producerId" | "producerEpoch">;

/** Bounds the entries of producers that were rejected and never retried. The oldest is evicted. */
const ENTRIES_MAX = 10_000;

export class FirstSequences {
  readonly #entries = new LruMap<string, FirstSequence>(ENTRIES_MAX);

  /** Records a received batch, unless its producer has already written to the partition. */
  arrived(partition: Partition, meta: BatchMetadata): void {
    if (hasWritten(partition, meta)) return;
    const key = producerKey(partition, meta);
    const { leaderEpoch } = partition;
    const known = this.#entries.get(key);
    if (known?.leaderEpoch === leaderEpoch) {
      known.lowestSequence = Math.min(known.lowestSequence, meta.baseSequence);
      return;
    }
    this.#entries.set(key, { partition, leaderEpoch, lowestSequence: meta.baseSequence });
  }

  /**
   * Whether an earlier batch must be appended first. In transactions v2, every transaction has a new epoch and starts
   * at sequence 0.
   */
  isAhead(partition: Partition, meta: BatchMetadata, isV2: boolean): boolean {
    if (hasWritten(partition, meta)) return false;
    const first = isV2 ? 0 : (this.#entries.get(producerKey(partition, meta))?.lowestSequence ?? meta.baseSequence);
    return meta.baseSequence > first;
  }

  /** Called when the producer's first batch is appended, or its transaction ends. */
  forget(key: string): void {
    this.#entries.delete(key);
  }

  /** Drops the entries of earlier leader epochs. */
  applyDelta(): void {
    for (const [key, { partition, leaderEpoch }] of this.#entries)
      if (partition.leaderEpoch !== leaderEpoch) this.#entries.delete(key);
  }
}

/** Markers do not count, because they have no sequence number (L33). */
function hasWritten({ log }: Partition, { producerId }: ProducerIdAndEpoch): boolean {
  return (log.producers.get(producerId)?.batches.length ?? 0) > 0;
}

export function producerKey(
  { log }: Partition,
  { producerId, producerEpoch }: ProducerIdAndEpoch,
): `${LogKey} ${number} ${number}` {
  return `${log.descriptor.key} ${producerId} ${producerEpoch}`;
}
