/** Producers without an open transaction in one block, least recently used first, with a hash table of their ids. */
import { Offset } from "@vitrine/core";
import { packColumns, PackedColumns } from "../store/packed-columns.ts";
import { newestOffsetOf, type ProducerBatch, type ProducerEntry, type ProducerMarker } from "./producer-entry.ts";

/** A block as a disk stores it. Its bytes never change, so removals are recorded beside them. */
export interface StoredProducerBlock {
  /** Unique among the blocks of one log. */
  readonly id: number;
  readonly bytes: Uint8Array;
  /** The rows before this one are removed. */
  readonly fromRow: number;
  /** One bit per row, which is set if the row is removed; null if none is set. */
  readonly removedBits: Uint8Array | null;
  /** The number of rows that are not removed. */
  readonly size: number;
}

/** The column numbers and `slotOf` are part of the storage format. */
const PRODUCER = { id: 0, epoch: 1, lastSeenMs: 2, batchesEnd: 3, markersEnd: 4 } as const;
const BATCH = { epoch: 5, baseSequence: 6, sequenceDelta: 7, baseOffset: 8, offsetDelta: 9, timestampMs: 10 } as const;
const MARKER = { offset: 11, epoch: 12, coordinatorEpoch: 13, timestampMs: 14, firstOffset: 15 } as const;
/** Row numbers, or -1 for a free slot. Collisions move to the next slot. */
const SLOTS = 16;
/** One value: the highest offset that the block mentions. */
const NEWEST_OFFSET = 17;

export class ProducerBlock {
  readonly id: number;
  readonly rowCount: number;
  readonly #bytes: Uint8Array;
  readonly #columns: PackedColumns;
  readonly #seed: number;
  #fromRow: number;
  #removedBits: Uint8Array | null;
  #size: number;

  constructor({ id, bytes, fromRow, removedBits, size }: StoredProducerBlock) {
    this.id = id;
    this.#bytes = bytes;
    this.#columns = new PackedColumns(bytes);
    this.rowCount = this.#columns.length(PRODUCER.id);
    this.#seed = this.lastSeenMsAt(0);
    this.#fromRow = fromRow;
    this.#removedBits = removedBits && new Uint8Array(removedBits);
    this.#size = size;
  }

  /** Entries that no expiry sweep has seen count as used at `nowMs`. */
  static of(id: number, entries: readonly ProducerEntry[], nowMs: number): ProducerBlock {
    const bytes = packColumns(columnsOf(entries, nowMs));
    return new ProducerBlock({ id, bytes, fromRow: 0, removedBits: null, size: entries.length });
  }

  get size(): number {
    return this.#size;
  }

  get newestOffset(): number {
    return this.#columns.get(NEWEST_OFFSET, 0);
  }

  get stored(): StoredProducerBlock {
    const removedBits = this.#removedBits?.slice() ?? null;
    return { id: this.id, bytes: this.#bytes, fromRow: this.#fromRow, removedBits, size: this.#size };
  }

  /** Returns -1 if the producer is absent or removed. */
  rowOf(producerId: number): number {
    const slotCount = this.rowCount * 2;
    for (let slot = slotOf(producerId, this.#seed, slotCount); ; slot = (slot + 1) % slotCount) {
      const row = this.#columns.get(SLOTS, slot);
      if (row < 0) return -1;
      if (this.#columns.get(PRODUCER.id, row) === producerId) return this.#isRemoved(row) ? -1 : row;
    }
  }

  *rows(): Generator<number> {
    for (let row = this.#fromRow; row < this.rowCount; row++) if (!this.#isRemoved(row)) yield row;
  }

  lastRows(limit: number): number[] {
    const rows: number[] = [];
    for (let row = this.rowCount - 1; row >= this.#fromRow && rows.length < limit; row--)
      if (!this.#isRemoved(row)) rows.push(row);
    return rows.toReversed();
  }

  remove(row: number): void {
    this.#size--;
    if (row === this.#fromRow) this.#fromRow++;
    else (this.#removedBits ??= new Uint8Array(Math.ceil(this.rowCount / 8)))[row >> 3]! |= 1 << (row & 7);
    while (this.#isRemoved(this.#fromRow)) this.#fromRow++;
  }

  lastSeenMsAt(row: number): number {
    return this.#columns.get(PRODUCER.lastSeenMs, row);
  }

  entryAt(row: number): ProducerEntry {
    const markers = this.#listAt(PRODUCER.markersEnd, row, markerAt);
    return {
      producerId: this.#columns.get(PRODUCER.id, row),
      producerEpoch: this.#columns.get(PRODUCER.epoch, row),
      batches: this.#listAt(PRODUCER.batchesEnd, row, batchAt),
      markers,
      transactionFirstOffset: null,
      coordinatorEpoch: markers.at(-1)?.coordinatorEpoch ?? -1,
      lastSeenMs: this.lastSeenMsAt(row),
    };
  }

  #listAt<Item>(ends: number, row: number, itemAt: (columns: PackedColumns, at: number) => Item): Item[] {
    const columns = this.#columns;
    const items: Item[] = [];
    const end = columns.get(ends, row);
    for (let at = row === 0 ? 0 : columns.get(ends, row - 1); at < end; at++) items.push(itemAt(columns, at));
    return items;
  }

  #isRemoved(row: number): boolean {
    return row < this.#fromRow || ((this.#removedBits?.[row >> 3] ?? 0) & (1 << (row & 7))) !== 0;
  }
}

/** The seed differs between blocks, so that a client cannot choose ids that always collide. */
function slotOf(producerId: number, seed: number, slotCount: number): number {
  const low = Math.imul(producerId ^ seed, 0x85eb_ca6b);
  const mixed = Math.imul(low ^ (low >>> 15) ^ (producerId / 2 ** 32), 0xc2b2_ae35);
  return ((mixed ^ (mixed >>> 16)) >>> 1) % slotCount;
}

function columnsOf(entries: readonly ProducerEntry[], nowMs: number): number[][] {
  const columns = Array.from({ length: NEWEST_OFFSET + 1 }, (): number[] => []);
  const add = (column: number, value: number) => columns[column]!.push(value);
  const slots = (columns[SLOTS] = Array.from({ length: entries.length * 2 }, () => -1));
  const seed = entries[0]!.lastSeenMs ?? nowMs;
  let newestOffset = -1;
  for (const [row, entry] of entries.entries()) {
    for (const batch of entry.batches) {
      add(BATCH.epoch, batch.producerEpoch);
      add(BATCH.baseSequence, batch.baseSequence);
      add(BATCH.sequenceDelta, batch.lastSequence - batch.baseSequence);
      add(BATCH.baseOffset, batch.baseOffset);
      add(BATCH.offsetDelta, batch.lastOffset - batch.baseOffset);
      add(BATCH.timestampMs, batch.timestampMs);
    }
    for (const marker of entry.markers) {
      add(MARKER.offset, marker.offset);
      add(MARKER.epoch, marker.producerEpoch);
      add(MARKER.coordinatorEpoch, marker.coordinatorEpoch);
      add(MARKER.timestampMs, marker.timestampMs);
      add(MARKER.firstOffset, marker.transactionFirstOffset ?? -1);
    }
    add(PRODUCER.id, entry.producerId);
    add(PRODUCER.epoch, entry.producerEpoch);
    add(PRODUCER.lastSeenMs, entry.lastSeenMs ?? nowMs);
    add(PRODUCER.batchesEnd, columns[BATCH.epoch]!.length);
    add(PRODUCER.markersEnd, columns[MARKER.epoch]!.length);
    let slot = slotOf(entry.producerId, seed, slots.length);
    while (slots[slot]! >= 0) slot = (slot + 1) % slots.length;
    slots[slot] = row;
    newestOffset = Math.max(newestOffset, newestOffsetOf(entry));
  }
  add(NEWEST_OFFSET, newestOffset);
  return columns;
}

function batchAt(columns: PackedColumns, at: number): ProducerBatch {
  const baseSequence = columns.get(BATCH.baseSequence, at);
  const baseOffset = Offset(columns.get(BATCH.baseOffset, at));
  return {
    producerEpoch: columns.get(BATCH.epoch, at),
    baseSequence,
    lastSequence: baseSequence + columns.get(BATCH.sequenceDelta, at),
    baseOffset,
    lastOffset: Offset(baseOffset + columns.get(BATCH.offsetDelta, at)),
    timestampMs: columns.get(BATCH.timestampMs, at),
  };
}

function markerAt(columns: PackedColumns, at: number): ProducerMarker {
  const firstOffset = columns.get(MARKER.firstOffset, at);
  return {
    offset: Offset(columns.get(MARKER.offset, at)),
    producerEpoch: columns.get(MARKER.epoch, at),
    coordinatorEpoch: columns.get(MARKER.coordinatorEpoch, at),
    timestampMs: columns.get(MARKER.timestampMs, at),
    transactionFirstOffset: firstOffset < 0 ? null : Offset(firstOffset),
  };
}
