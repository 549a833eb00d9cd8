import type { BatchMetadata, Offset } from "@vitrine/core";
import { type EndedTransaction, OpenTransactions } from "./open-transactions.ts";
import type { TransactionMarker } from "./transaction-marker.ts";
import type { StoredProducerBlock } from "./producer-block.ts";
import type { ProducerBatch, ProducerEntry, ProducerMarker } from "./producer-entry.ts";
import { ProducerTable } from "./producer-table.ts";

/** Batches remembered per producer: as many as a client may have in flight. */
export const PRODUCER_BATCHES_RETAINED = 5;
/** Maximum batches stored per producer, so that a stalled high watermark cannot grow the state indefinitely. */
const PRODUCER_BATCHES_MAX = 100;
const SEQUENCE_LAST = 0x7fff_ffff;

export type ProducerCheck =
  | { readonly kind: "ok" }
  /** A duplicate: respond with its original offsets. */
  | {
      readonly kind: "duplicate";
      readonly baseOffset: Offset;
      readonly lastOffset: Offset;
      readonly timestampMs: number;
    }
  | {
      readonly kind: "error";
      readonly error: "OUT_OF_ORDER_SEQUENCE_NUMBER" | "INVALID_PRODUCER_EPOCH" | "INVALID_TXN_STATE";
    };

/** A marker before it is written. */
export interface MarkerMetadata {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  /** The coordinator's `transaction.version`. From 2 on, each transaction ends with a new epoch (KIP-890). */
  readonly transactionVersion: number;
}

export type MarkerCheck = "ok" | "INVALID_PRODUCER_EPOCH" | "TRANSACTION_COORDINATOR_FENCED";

const OK: ProducerCheck = { kind: "ok" };
const OUTSIDE_TRANSACTION: ProducerCheck = { kind: "error", error: "INVALID_TXN_STATE" };
const NO_MARKERS: readonly ProducerMarker[] = [];
/** The maximum producer epoch. It cannot be bumped, so its markers have the same epoch as their records. */
const PRODUCER_EPOCH_LAST = 0x7fff;

/** Adds to a sequence number; after 2^31-1 comes 0 (KAFKA-5283). */
export function nextSequence(sequence: number, by = 1): number {
  const sum = sequence + by;
  return sum > SEQUENCE_LAST ? sum - SEQUENCE_LAST - 1 : sum;
}

/**
 * The state of idempotent producers in one partition. It detects duplicates and gaps by sequence number and tracks open
 * transactions.
 */
export class ProducerState extends ProducerTable {
  readonly transactions = new OpenTransactions();

  constructor(
    entries: readonly ProducerEntry[] = [],
    onChange: () => void = () => {},
    { blocks = [], highWatermark = 0 }: { blocks?: readonly StoredProducerBlock[]; highWatermark?: number } = {},
  ) {
    super(entries, blocks, onChange);
    this.#findTransactions(highWatermark);
  }

  /**
   * Whether a batch may be appended. An unknown producer may start at any sequence number, because its state may have
   * expired.
   */
  check(meta: BatchMetadata): ProducerCheck {
    const entry = meta.producerId < 0 ? undefined : this.get(meta.producerId);
    if (!entry) return OK;
    if (meta.producerEpoch < entry.producerEpoch) return { kind: "error", error: "INVALID_PRODUCER_EPOCH" };
    if (meta.isControl) return OK;
    const isOutside = !meta.isTransactional && entry.transactionFirstOffset !== null;
    if (meta.baseSequence < 0) return isOutside ? OUTSIDE_TRANSACTION : OK;
    const accepted = isOutside ? OUTSIDE_TRANSACTION : OK;
    if (meta.producerEpoch > entry.producerEpoch) return meta.baseSequence === 0 ? accepted : outOfOrder();
    const lastSequence = lastSequenceOf(meta);
    const known = entry.batches
      .slice(-PRODUCER_BATCHES_RETAINED)
      .find(
        (batch) =>
          batch.producerEpoch === meta.producerEpoch &&
          batch.baseSequence === meta.baseSequence &&
          batch.lastSequence === lastSequence,
      );
    if (known) {
      const { baseOffset, lastOffset, timestampMs } = known;
      return { kind: "duplicate", baseOffset, lastOffset, timestampMs };
    }
    const last = entry.batches.at(-1);
    // Only markers are known: the producer's earlier batches may have gone to a deleted topic of the same name.
    if (!last && meta.isTransactional) return OK;
    // If a marker has bumped the epoch, the sequence restarts at 0.
    const expected = last?.producerEpoch === meta.producerEpoch ? nextSequence(last.lastSequence) : 0;
    return meta.baseSequence === expected ? accepted : outOfOrder();
  }

  /** Whether a marker may be appended. Markers from a stale coordinator or for an earlier transaction are rejected. */
  checkMarker({ producerId, producerEpoch, coordinatorEpoch, transactionVersion }: MarkerMetadata): MarkerCheck {
    const entry = this.get(producerId);
    if (!entry) return "ok";
    if (producerEpoch < entry.producerEpoch) return "INVALID_PRODUCER_EPOCH";
    // A marker without an epoch bump belongs to the previous transaction. If none is open, it is a harmless retry
    // (KAFKA-19999).
    const lacksEpochBump = transactionVersion >= 2 && producerEpoch === entry.producerEpoch;
    if (lacksEpochBump && entry.transactionFirstOffset !== null && producerEpoch < PRODUCER_EPOCH_LAST)
      return "INVALID_PRODUCER_EPOCH";
    return coordinatorEpoch < entry.coordinatorEpoch ? "TRANSACTION_COORDINATOR_FENCED" : "ok";
  }

  /**
   * Records an appended batch or marker, and drops entries that are below the high watermark and not among the last
   * five. Returns the first offset of the transaction that it ended, or null.
   */
  append(meta: BatchMetadata, highWatermark: Offset, marker: TransactionMarker | null = null): Offset | null {
    const { producerId, producerEpoch, baseOffset, isControl, isTransactional } = meta;
    if (producerId < 0) return null;
    const before = this.get(producerId);
    let batches = before?.batches ?? [];
    let markers = before?.markers ?? NO_MARKERS;
    let transactionFirstOffset = before?.transactionFirstOffset ?? null;
    let coordinatorEpoch = before?.coordinatorEpoch ?? -1;
    let ended: Offset | null = null;
    if (!isControl) {
      if (meta.baseSequence >= 0 || isTransactional)
        batches = prune([...batches, toProducerBatch(meta)], highWatermark, (batch) => batch.lastOffset);
      if (isTransactional && transactionFirstOffset === null) {
        transactionFirstOffset = baseOffset;
        this.transactions.begin(producerId, baseOffset);
      }
    } else if (marker) {
      ended = transactionFirstOffset;
      ({ coordinatorEpoch } = marker);
      const position = { offset: baseOffset, producerEpoch, coordinatorEpoch, timestampMs: meta.maxTimestampMs };
      markers = prune(
        [...markers, { ...position, transactionFirstOffset: ended }],
        highWatermark,
        ({ offset }) => offset,
      );
      if (ended !== null) this.transactions.end(producerId, { firstOffset: ended, markerOffset: baseOffset });
      transactionFirstOffset = null;
    }
    this.putNewest({
      producerId,
      producerEpoch,
      batches,
      markers,
      transactionFirstOffset,
      coordinatorEpoch,
      lastSeenMs: null,
    });
    return ended;
  }

  /**
   * Undoes the batches and markers at or after `offset`. A transaction whose marker is removed reopens, and a producer
   * with no entries left is dropped.
   */
  truncateFromEnd(offset: Offset, highWatermark: Offset): void {
    this.unpackFrom(offset);
    let isChanged = false;
    for (const entry of this.unpacked) {
      const batches = entry.batches.filter((batch) => batch.lastOffset < offset);
      const markers = entry.markers.filter((marker) => marker.offset < offset);
      if (batches.length === entry.batches.length && markers.length === entry.markers.length) continue;
      isChanged = true;
      const firstRemoved = entry.markers[markers.length];
      const open = firstRemoved ? firstRemoved.transactionFirstOffset : entry.transactionFirstOffset;
      const transactionFirstOffset = open !== null && open < offset ? open : null;
      const batch = batches.at(-1);
      const marker = markers.at(-1);
      if (!batch && !marker && transactionFirstOffset === null) {
        this.delete(entry.producerId);
        continue;
      }
      const newest = marker && (!batch || marker.offset > batch.lastOffset) ? marker : batch;
      const { producerEpoch } = newest ?? entry;
      const coordinatorEpoch = marker?.coordinatorEpoch ?? -1;
      this.update({ ...entry, producerEpoch, batches, markers, transactionFirstOffset, coordinatorEpoch });
    }
    if (isChanged) this.#findTransactions(highWatermark);
  }

  override clear(): void {
    super.clear();
    this.transactions.reset([], []);
  }

  #findTransactions(highWatermark: number): void {
    const undecided: [number, Offset][] = [];
    const uncommitted: EndedTransaction[] = [];
    for (const { producerId, transactionFirstOffset, markers } of this.unpacked) {
      if (transactionFirstOffset !== null) undecided.push([producerId, transactionFirstOffset]);
      for (const { offset, transactionFirstOffset: firstOffset } of markers)
        if (offset >= highWatermark && firstOffset !== null) uncommitted.push({ firstOffset, markerOffset: offset });
    }
    this.transactions.reset(undecided, uncommitted);
  }
}

function lastSequenceOf(meta: BatchMetadata): number {
  if (meta.baseSequence < 0) return -1;
  return nextSequence(meta.baseSequence, meta.lastOffset - meta.baseOffset);
}

function toProducerBatch(meta: BatchMetadata): ProducerBatch {
  return {
    producerEpoch: meta.producerEpoch,
    baseSequence: meta.baseSequence,
    lastSequence: lastSequenceOf(meta),
    baseOffset: meta.baseOffset,
    lastOffset: meta.lastOffset,
    timestampMs: meta.maxTimestampMs,
  };
}

function prune<Item>(items: Item[], highWatermark: Offset, offsetOf: (item: Item) => Offset): Item[] {
  if (items.length <= PRODUCER_BATCHES_RETAINED) return items;
  // Retain everything above the high watermark and the five entries before it, which a truncation would restore.
  let from = items.findLastIndex((item) => offsetOf(item) < highWatermark) - PRODUCER_BATCHES_RETAINED + 1;
  from = Math.max(0, from, items.length - PRODUCER_BATCHES_MAX);
  return from === 0 ? items : items.slice(from);
}

function outOfOrder(): ProducerCheck {
  return { kind: "error", error: "OUT_OF_ORDER_SEQUENCE_NUMBER" };
}
