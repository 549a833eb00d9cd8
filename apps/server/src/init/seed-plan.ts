/** Decides which seed records go to which partition, and which of them are still to be written (SPEC.md). Pure. */
import { partitionOfKey } from "@vitrine/protocol";

export interface EncodedSeed {
  readonly at: string;
  /** base64 */
  readonly key: string | null;
  readonly partition: number | null;
  /** For the HTTP API. */
  readonly envelope: string;
}

/** Stored before each batch is sent. */
export interface SeedProgress {
  /** The partition count when seeding began. */
  readonly partitions: number;
  /** All earlier partitions are complete. */
  readonly partition: number;
  /** Seed records of this partition that were acknowledged. */
  readonly written: number;
  /** Size of the batch in flight. */
  readonly sending: number;
  /** The partition's end offset before that batch. */
  readonly endBefore: number;
}

export interface SeedBatch {
  readonly partition: number;
  /** Index of its first record among the partition's seed records. */
  readonly from: number;
  readonly records: readonly EncodedSeed[];
}

const BATCH_BYTES_MAX = 512 * 1024;
/** A record batch's header. A record is always smaller than its envelope. */
const BATCH_OVERHEAD_BYTES = 100;

/** IN4: null if the topic must not be seeded. */
export function startingPoint(
  stored: SeedProgress | null,
  ends: readonly number[],
  isNew: boolean,
): SeedProgress | null {
  if (stored === null) {
    const isUnused = isNew || ends.every((end) => end === 0);
    return isUnused ? { partitions: ends.length, partition: 0, written: 0, sending: 0, endBefore: 0 } : null;
  }
  // After a crash, only the partition's end offset shows whether the batch in flight was written (IN6).
  const wasWritten = (ends[stored.partition] ?? 0) >= stored.endBefore + stored.sending;
  return { ...stored, written: stored.written + (wasWritten ? stored.sending : 0), sending: 0 };
}

/** In partition order, then file order, so that the stored progress identifies what remains (IN5). */
export function* remainingBatches(
  seeds: readonly EncodedSeed[],
  start: SeedProgress,
  maxMessageBytes: number,
): Generator<SeedBatch> {
  const bytesMax = Math.min(BATCH_BYTES_MAX, maxMessageBytes - BATCH_OVERHEAD_BYTES);
  const byPartition = Map.groupBy(
    seeds,
    ({ partition, key }) =>
      partition ?? (key === null ? 0 : partitionOfKey(Buffer.from(key, "base64"), start.partitions)),
  );
  for (const [partition, records] of [...byPartition].toSorted(([a], [b]) => a - b)) {
    if (partition < start.partition) continue;
    for (let from = partition === start.partition ? start.written : 0; from < records.length;) {
      let to = from + 1;
      let bytes = Buffer.byteLength(records[from]!.envelope);
      while (to < records.length && (bytes += Buffer.byteLength(records[to]!.envelope)) <= bytesMax) to++;
      yield { partition, from, records: records.slice(from, to) };
      from = to;
    }
  }
}
