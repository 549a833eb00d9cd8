/**
 * Decides which records survive compaction (Kafka's Cleaner). The newest record of each key below the run's end offset
 * is retained, with its original offset and timestamp. A tombstone is retained for `delete.retention.ms` after it was
 * first cleaned (KIP-534). A batch keeps its first and last offset, whichever records are removed. Records of aborted
 * transactions are removed. A transaction marker is retained for `delete.retention.ms` after the transaction's last
 * record was removed. Both also stay until every replica has compacted past them.
 *
 * There are two passes: the first maps every key in the dirty range, and the second filters the whole log below the end
 * offset. This file does no I/O.
 */
import { type BatchMetadata, Offset } from "@vitrine/core";
import type { AbortedTransaction, Batch, OffsetRange } from "../types.ts";
import { KeyOffsets } from "./key-offsets.ts";
import type { ProducerEntry } from "../producers/producer-entry.ts";
import { transactionMarkerIn } from "../producers/transaction-marker.ts";
import type { StoredProducerBlock } from "../producers/producer-block.ts";
import { ProducerTable } from "../producers/producer-table.ts";

/** Bit 6 of the batch attributes: the base timestamp is the time at which the batch's tombstones expire. */
const DELETE_HORIZON = 0x40;

/** The contents of a batch as compaction sees them, supplied by the package that knows the record format. */
export interface RecordFormat {
  /** Throws if the bytes are not valid records. */
  open(batch: Uint8Array): {
    readonly records: readonly {
      readonly offset: number;
      readonly key: Uint8Array | null;
      /** False: a tombstone. */
      readonly hasValue: boolean;
    }[];
    /**
     * Rebuilds the batch in its own codec with only the records at these indexes. `deleteHorizonMs` is set in its
     * header; null = unchanged.
     */
    keep(retained: readonly number[], deleteHorizonMs: number | null): Uint8Array;
  };
  /** An empty batch that keeps the offsets, producer and sequence numbers. */
  withoutRecords(batch: Uint8Array): Uint8Array;
  /** Reads the header of a rebuilt batch. */
  meta(batch: Uint8Array): BatchMetadata;
  /** A 16-byte digest of a key. */
  digest(key: Uint8Array): Uint8Array;
}

export interface CompactionPlan {
  /** Everything below is already compacted, except for tombstones. */
  readonly dirtyFrom: Offset;
  /** Exclusive: the first offset that must not change. At or below the last stable offset. */
  readonly upTo: Offset;
  readonly highWatermark: Offset;
  /** Wall clock at the start of the run. */
  readonly nowMs: number;
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number;
  /** Tombstones and markers at or above this offset stay even if they have expired: a replica may need them. */
  readonly purgeLimit: Offset;
  /** A tombstone is purged only after the caller has approved it, because it may hide a value elsewhere (L141). */
  readonly needsApproval?: boolean;
  /** The run ends before the first dirty batch with a later timestamp. Absent: the age of a batch does not matter. */
  readonly newestTimestampMs?: number | undefined;
  /** The first batch may have records below the log start offset. No reader sees them, so they are not counted. */
  readonly logStartOffset?: Offset;
  /** The capacity of the key map. When it is full, the run ends there and the next one continues. */
  readonly keysMax: number;
  /** The log's producer state. A replica learns each producer's epoch and sequence number from its last batch. */
  readonly producers: { readonly unpacked: readonly ProducerEntry[]; readonly blocks: readonly StoredProducerBlock[] };
}

/** The offset of a producer's last batch in its current epoch, or of the marker that began that epoch. */
function lastOffsetOf({ producerEpoch, batches, markers }: ProducerEntry): Offset | undefined {
  const batch = batches.at(-1);
  const marker = batch?.producerEpoch === producerEpoch ? undefined : markers.at(-1);
  return marker?.offset ?? batch?.lastOffset;
}

/** A tombstone that the run would purge. */
export interface ExpiredTombstone {
  readonly offset: number;
  readonly key: Uint8Array;
}

/** The result of filtering a batch: unchanged, removed, or replaced with these bytes. */
export type FilterResult = "unchanged" | "removed" | Uint8Array;

export interface CompactionCounts {
  readonly keys: number;
  readonly recordsRead: number;
  readonly recordsKept: number;
  /** Those that a reader could have fetched. Transaction markers are not counted. */
  readonly recordsRemoved: number;
  /** Tombstones that stay because their `delete.retention.ms` has not passed. */
  readonly unexpiredTombstones: number;
  /** The offset at which `newestTimestampMs` ended the run; null if it did not. */
  readonly recentAt: Offset | null;
  /** Records without a key, from before the topic was compacted. They are removed. */
  readonly recordsWithoutKey: number;
  /** The end of the last batch that lost an expired tombstone or marker; 0 if none did. */
  readonly purgedTo: Offset;
  /** Covers the last offsets of the batches in which `purgeLimit` kept one. */
  readonly held: OffsetRange | null;
}

export class Compaction {
  readonly #plan: CompactionPlan;
  readonly #format: RecordFormat;
  readonly #producers: ProducerTable;
  readonly #newest: KeyOffsets;
  /** Producers with a transactional batch whose marker the filter has not reached yet. */
  readonly #inTransaction = new Set<number>();
  /** The leader epoch of the last filtered batch, and the first offset of that epoch. */
  #leaderEpoch = { epoch: 0, startOffset: 0 };
  #mappedTo: number;
  #recordsRead = 0;
  #recordsKept = 0;
  #recordsRemoved = 0;
  #unexpiredTombstones = 0;
  #recentAt: Offset | null = null;
  #recordsWithoutKey = 0;
  #purgedTo = Offset(0);
  #held: OffsetRange | null = null;

  constructor(plan: CompactionPlan, format: RecordFormat) {
    this.#plan = plan;
    this.#format = format;
    this.#producers = new ProducerTable(plan.producers.unpacked, plan.producers.blocks, () => {});
    this.#newest = new KeyOffsets(plan.keysMax);
    this.#mappedTo = plan.dirtyFrom;
  }

  get counts(): CompactionCounts {
    return {
      keys: this.#newest.size,
      recordsRead: this.#recordsRead,
      recordsKept: this.#recordsKept,
      recordsRemoved: this.#recordsRemoved,
      unexpiredTombstones: this.#unexpiredTombstones,
      recentAt: this.#recentAt,
      recordsWithoutKey: this.#recordsWithoutKey,
      purgedTo: this.#purgedTo,
      held: this.#held,
    };
  }

  /** The exclusive end of the mapped range, where filtering stops. */
  get end(): Offset {
    return this.#mappedTo as Offset;
  }

  /**
   * Adds the keys of the next dirty batch to the map, skipping aborted batches. Returns false if the map is full or the
   * batch is too recent, which leaves the batch for a later run. The first batch always fits. `aborted` must include
   * the transactions that overlap the batch.
   */
  mapKeys({ meta, bytes }: Batch, aborted: readonly AbortedTransaction[]): boolean {
    if (meta.maxTimestampMs > (this.#plan.newestTimestampMs ?? Infinity)) {
      this.#recentAt = Offset(Math.max(meta.baseOffset, this.#mappedTo));
      return false;
    }
    if (!meta.isControl && !isAborted(meta, aborted)) {
      const isFirst = this.#newest.size === 0;
      if (!isFirst && this.#newest.isFullWith(meta.recordCount)) return false;
      for (const { offset, key } of this.#format.open(bytes).records)
        if (key !== null && offset >= this.#plan.dirtyFrom) this.#newest.set(this.#format.digest(key), offset);
    }
    this.#mappedTo = meta.lastOffset + 1;
    return true;
  }

  /** Extends the mapped range over any offset gap at the end of the dirty range. */
  finishMapping(): void {
    this.#mappedTo = this.#plan.upTo;
  }

  /** The batch's tombstones that need an approval to be purged. It changes nothing. */
  awaitingApproval({ meta, bytes }: Batch): ExpiredTombstone[] {
    if (meta.isControl || meta.recordCount === 0 || !this.#needsApproval(meta)) return [];
    return this.#format.open(bytes).records.flatMap(({ offset, key, hasValue }) => {
      if (hasValue || key === null || this.#newest.get(this.#format.digest(key)) > offset) return [];
      // A copy, because a view would take the whole batch to another thread.
      return { offset, key: new Uint8Array(key) };
    });
  }

  #needsApproval({ attributes, baseTimestampMs: horizonMs, lastOffset }: BatchMetadata): boolean {
    const { needsApproval = false, nowMs, purgeLimit } = this.#plan;
    return needsApproval && (attributes & DELETE_HORIZON) !== 0 && horizonMs <= nowMs && lastOffset < purgeLimit;
  }

  /** Filters a batch below `end`. `approved` has the offsets of the tombstones that may be purged. */
  filter(batch: Batch, aborted: readonly AbortedTransaction[], approved?: ReadonlySet<number>): FilterResult {
    const { meta, bytes } = batch;
    if (meta.leaderEpoch > this.#leaderEpoch.epoch)
      this.#leaderEpoch = { epoch: meta.leaderEpoch, startOffset: meta.baseOffset };
    if (meta.isControl) return this.#filterMarker(batch);
    if (meta.isTransactional) this.#inTransaction.add(meta.producerId);
    if (meta.recordCount === 0) return this.#mustRetain(meta) ? "unchanged" : "removed";
    if (isAborted(meta, aborted)) {
      this.#recordsRead += meta.recordCount;
      this.#countRemoved(batch, []);
      return this.#emptied(batch);
    }
    const opened = this.#format.open(bytes);
    const horizonMs = (meta.attributes & DELETE_HORIZON) === 0 ? null : meta.baseTimestampMs;
    const retained: number[] = [];
    let hasTombstones = false;
    for (const [index, record] of opened.records.entries()) {
      if (record.key === null) {
        this.#recordsWithoutKey++;
        continue;
      }
      if (this.#newest.get(this.#format.digest(record.key)) > record.offset) continue;
      if (!record.hasValue) {
        const isWithheld = this.#needsApproval(meta) && approved?.has(record.offset) !== true;
        if (horizonMs !== null && !isWithheld && this.#purges(meta)) continue;
        const isUnexpired = horizonMs === null || horizonMs > this.#plan.nowMs;
        if (isUnexpired && record.offset >= (this.#plan.logStartOffset ?? 0)) this.#unexpiredTombstones++;
        hasTombstones = true;
      }
      retained.push(index);
    }
    this.#recordsRead += opened.records.length;
    this.#recordsKept += retained.length;
    this.#countRemoved(batch, retained);
    if (retained.length === 0) return this.#emptied(batch);
    // The first compaction of a tombstone starts its `delete.retention.ms` period.
    const setsHorizon = hasTombstones && horizonMs === null;
    if (retained.length === opened.records.length && !setsHorizon) return "unchanged";
    return opened.keep(retained, setsHorizon ? this.#plan.nowMs + this.#plan.deleteRetentionMs : null);
  }

  /** `retained` has the indexes of the batch's surviving records. */
  #countRemoved({ meta, bytes }: Batch, retained: readonly number[]): void {
    const { logStartOffset = 0 } = this.#plan;
    // Only a batch that straddles the log start offset has to be decoded for this.
    const records = meta.baseOffset < logStartOffset ? this.#format.open(bytes).records : [];
    const hidden = records.filter(({ offset }) => offset < logStartOffset).length;
    this.#recordsRemoved += meta.recordCount - hidden - retained.filter((index) => index >= hidden).length;
  }

  /** A marker's retention depends on its transaction, never on its key (KAFKA-14055). */
  #filterMarker(batch: Batch): FilterResult {
    const { meta, bytes } = batch;
    const hasRecords = this.#inTransaction.delete(meta.producerId);
    if (meta.recordCount === 0) return this.#mustRetain(meta) ? "unchanged" : "removed";
    if (hasRecords || transactionMarkerIn(bytes) === null) return "unchanged";
    const { nowMs, deleteRetentionMs } = this.#plan;
    // The transaction's records are gone, but a consumer that has read them still needs the marker. Start its delete
    // horizon.
    if ((meta.attributes & DELETE_HORIZON) === 0) return this.#format.open(bytes).keep([0], nowMs + deleteRetentionMs);
    return this.#purges(meta) ? this.#emptied(batch) : "unchanged";
  }

  /** Decides whether a batch with a delete horizon loses its tombstones or its marker, and records that (L120). */
  #purges({ baseTimestampMs: horizonMs, lastOffset }: BatchMetadata): boolean {
    if (horizonMs > this.#plan.nowMs) return false;
    const upTo = Offset(lastOffset + 1);
    const isPurged = upTo <= this.#plan.purgeLimit;
    if (isPurged) this.#purgedTo = upTo;
    else this.#held = { from: this.#held?.from ?? lastOffset, upTo };
    return isPurged;
  }

  #emptied({ meta, bytes }: Batch): FilterResult {
    return this.#mustRetain(meta) ? this.#format.withoutRecords(bytes) : "removed";
  }

  /**
   * Whether an empty batch must be retained. It may hold an active producer's last sequence number or epoch. Or it may
   * be the last batch below the high watermark, from which replicas learn the log end offset (KAFKA-17076). Or a new
   * replica may learn from it where the previous leader epoch ends. With a later end, that replica would, as leader,
   * let a follower keep records of the previous epoch that were never committed.
   */
  #mustRetain({ producerId, baseOffset, lastOffset }: BatchMetadata): boolean {
    if (baseOffset > 0 && baseOffset === this.#leaderEpoch.startOffset) return true;
    if (lastOffset + 1 === this.#plan.highWatermark) return true;
    const entry = producerId < 0 ? null : this.#producers.get(producerId);
    return entry !== null && lastOffsetOf(entry) === lastOffset;
  }
}

function isAborted(meta: BatchMetadata, aborted: readonly AbortedTransaction[]): boolean {
  if (!meta.isTransactional || aborted.length === 0) return false;
  const { producerId, baseOffset, lastOffset } = meta;
  return aborted.some(
    (it) => it.producerId === producerId && it.firstOffset <= baseOffset && it.lastOffset > lastOffset,
  );
}
