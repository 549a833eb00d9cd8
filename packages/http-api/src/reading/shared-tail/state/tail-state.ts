/** The buffers of one topic and the cursors of its readers. It does no I/O. The rules are in `../SPEC.md`. */
import type { Position } from "@vitrine/core";
import type { TailEvent } from "@vitrine/kafka-client";
import type { Positions, RecordsEvent } from "../../reader/reader-state.ts";
import { isSelected, KeyIndex, type KeySet } from "./key-index.ts";
import { EVENT_BYTES, type LogOffsets, PartitionBuffer } from "./partition-buffer.ts";
import type { SharedRecord } from "./shared-record.ts";

export interface CursorOptions {
  /** null: all partitions of the topic. */
  readonly partitions: ReadonlySet<number> | null;
  readonly keys: KeySet | null;
  /** Called when `take` may have something new. It must not call back into the state. */
  readonly onReady: () => void;
}

interface Unread {
  readonly from: Position;
  /** The offsets that the key index found; null: the buffer has to be scanned. */
  matches: number[] | null;
}

/** Only `TailState` changes it. */
export interface SharedCursor extends CursorOptions {
  readonly state: TailState;
  /** In every other partition, the cursor is at the head, and so advances at no cost (TL9). */
  readonly unread: Map<number, Unread>;
  /** The state's version when the reader last got its positions. */
  reportedVersion: number;
  /** The partition of the progress event that is due. */
  progress: PartitionBuffer | null;
  isCaughtUp: boolean;
  /** Set when it is detached. */
  finalPositions: Positions | null;
}

const CAUGHT_UP: TailEvent = { type: "caught-up" };
const MATCHES_MAX = 256;

export class TailState {
  readonly buffers = new Map<number, PartitionBuffer>();
  /** Set by every `take` that returns records. The owner clears it. */
  wasRead = false;
  readonly #onDemand: () => void;
  readonly #unkeyed = new Set<SharedCursor>();
  /** The one that was considered for a progress event longest ago comes first. */
  readonly #keyed = new Set<SharedCursor>();
  readonly #index = new KeyIndex<SharedCursor>();
  /** Partitions whose head is below the end of the log. */
  readonly #lagging = new Set<number>();
  /** Cursors whose `caught-up` event waits for a lagging partition. */
  readonly #awaitingEnd = new Set<SharedCursor>();
  /** The version at which each partition last advanced. */
  readonly #versions = new Map<number, number>();
  #version = 0;
  #newest = -1;
  #heads: Positions | null = null;
  #idleCursors = 0;
  #unreadBytes = 0;

  /** `onDemand` is called when `unreadBytes` falls to 0. */
  constructor(onDemand: () => void) {
    this.#onDemand = onDemand;
  }

  get cursorCount(): number {
    return this.#unkeyed.size + this.#keyed.size;
  }

  /** Whether a cursor has read everything. */
  get hasIdleCursor(): boolean {
    return this.#idleCursors > 0;
  }

  /** Bytes appended since any cursor was last caught up (TL7). */
  get unreadBytes(): number {
    return this.#unreadBytes;
  }

  addPartition(partition: number, offset: number): void {
    this.buffers.set(partition, new PartitionBuffer(partition, offset));
    this.#heads = null;
  }

  /** It must have no readers. */
  removePartition(partition: number): void {
    for (const byPartition of [this.buffers, this.#lagging, this.#versions]) byPartition.delete(partition);
    this.#heads = null;
  }

  /** Gives the head the epoch of a confirmed position, if it has none yet. Returns whether it did. */
  learnEpoch(buffer: PartitionBuffer, { offset, epoch }: Position): boolean {
    if (buffer.head.epoch >= 0 || epoch < 0 || offset < buffer.head.offset) return false;
    buffer.append([], { offset: buffer.head.offset, epoch });
    this.#heads = null;
    return true;
  }

  /** Applies what a fetch from the head returned. Records that the buffer already has are ignored. */
  append(partition: number, fetched: readonly SharedRecord[], next: Position, log: LogOffsets): void {
    const buffer = this.buffers.get(partition)!;
    const { head, sizeBytes } = buffer;
    if (next.offset > head.offset) {
      const records = fetched.filter(({ offset }) => offset >= head.offset);
      buffer.append(records, next);
      this.#heads = null;
      this.#newest = partition;
      this.#versions.set(partition, ++this.#version);
      if (records.length > 0) this.#distribute(partition, head, records);
      if (!this.hasIdleCursor) this.#unreadBytes += buffer.sizeBytes - sizeBytes;
    }
    buffer.updateLog(log);
    if (buffer.head.offset < log.end) this.#lagging.add(partition);
    else if (this.#lagging.delete(partition))
      for (const cursor of this.#awaitingEnd)
        if (this.#isAtEnd(cursor) && this.#awaitingEnd.delete(cursor)) cursor.onReady();
  }

  /** null unless the buffers cover every position (TL5). */
  attach({ partitions, keys, onReady }: CursorOptions, positions: Positions): SharedCursor | null {
    const unread = new Map<number, Unread>();
    for (const [partition, from] of positions) {
      const buffer = this.buffers.get(partition);
      if (buffer === undefined || buffer.log === null || !buffer.covers(from)) return null;
      unread.set(partition, { from, matches: null });
    }
    const cursor: SharedCursor = {
      partitions,
      keys,
      onReady,
      state: this,
      unread,
      reportedVersion: 0,
      progress: null,
      isCaughtUp: false,
      finalPositions: null,
    };
    for (const partition of positions.keys()) this.buffers.get(partition)!.readers++;
    (keys === null ? this.#unkeyed : this.#keyed).add(cursor);
    if (keys !== null) this.#index.add(keys, cursor);
    if (unread.size === 0) this.#idleCursors++;
    return cursor;
  }

  detach(cursor: SharedCursor): void {
    if (cursor.finalPositions !== null) return;
    cursor.finalPositions = this.positionsOf(cursor);
    for (const partition of cursor.finalPositions.keys()) this.buffers.get(partition)!.readers--;
    for (const cursors of [this.#unkeyed, this.#keyed, this.#awaitingEnd]) cursors.delete(cursor);
    if (cursor.keys !== null) this.#index.delete(cursor.keys, cursor);
    if (cursor.unread.size === 0) this.#idleCursors--;
    cursor.progress = null;
  }

  /** Detaches and notifies every cursor (TL8). */
  close(): void {
    for (const cursor of [...this.#unkeyed, ...this.#keyed]) {
      this.detach(cursor);
      cursor.onReady();
    }
    this.buffers.clear();
  }

  /** The positions after the events that were taken. Caught-up readers of a whole topic get the same object. */
  positionsOf({ finalPositions, partitions, unread }: SharedCursor): Positions {
    if (finalPositions !== null) return finalPositions;
    const isAtHeads = unread.size === 0 && (partitions === null || partitions.size === this.buffers.size);
    if (isAtHeads && this.#heads !== null) return this.#heads;
    const positions = new Map<number, Position>();
    for (const partition of partitions ?? this.buffers.keys())
      positions.set(partition, unread.get(partition)?.from ?? this.buffers.get(partition)!.head);
    if (isAtHeads) this.#heads = positions;
    return positions;
  }

  /** The cursor's next event; null if there is none, or if it is detached, as it is after an eviction (TL6). */
  take(cursor: SharedCursor): TailEvent | null {
    if (cursor.finalPositions !== null) return null;
    const records = (cursor.unread.size === 0 ? null : this.#takeUnread(cursor)) ?? cursor.progress?.eventOf([], true);
    cursor.progress = null;
    if (records !== undefined) {
      cursor.isCaughtUp = false;
      return records;
    }
    if (cursor.isCaughtUp || cursor.finalPositions !== null) return null;
    if (!this.#isAtEnd(cursor)) {
      this.#awaitingEnd.add(cursor);
      return null;
    }
    cursor.isCaughtUp = true;
    cursor.reportedVersion = this.#version;
    return CAUGHT_UP;
  }

  /** Considers the next `count` keyed cursors for an event without records, which reports their progress (TL10). */
  reportProgress(count: number): void {
    for (const cursor of this.#keyed.values().take(count).toArray()) {
      this.#keyed.delete(cursor);
      this.#keyed.add(cursor);
      const moved = [...(cursor.partitions ?? [this.#newest])].find(
        (partition) => (this.#versions.get(partition) ?? 0) > cursor.reportedVersion,
      );
      if (moved === undefined) continue;
      cursor.progress = this.buffers.get(moved)!;
      cursor.onReady();
    }
  }

  #distribute(partition: number, from: Position, records: readonly SharedRecord[]): void {
    const all: Unread = { from, matches: null };
    for (const cursor of this.#unkeyed)
      if (reads(cursor, partition) && !cursor.unread.has(partition)) this.#markUnread(cursor, partition, all);
    if (this.#keyed.size === 0) return;
    for (const { keyText, offset, leaderEpoch: epoch } of records) {
      if (keyText === null) continue;
      this.#index.visit(keyText, (cursor) => {
        if (!reads(cursor, partition)) return;
        const unread = cursor.unread.get(partition);
        if (unread === undefined) this.#markUnread(cursor, partition, { from: { offset, epoch }, matches: [offset] });
        else if (unread.matches?.length === MATCHES_MAX) unread.matches = null;
        else if (unread.matches?.at(-1) !== offset) unread.matches?.push(offset);
      });
    }
  }

  #markUnread(cursor: SharedCursor, partition: number, unread: Unread): void {
    if (cursor.unread.set(partition, unread).size > 1) return;
    this.#idleCursors--;
    cursor.onReady();
  }

  #takeUnread(cursor: SharedCursor): RecordsEvent | null {
    // A partition with more to read is inserted again, at the end, so none starves.
    for (const [partition, { from, matches }] of cursor.unread) {
      const buffer = this.buffers.get(partition)!;
      if (from.offset < buffer.start) {
        this.detach(cursor);
        return null;
      }
      const event = matches === null ? selected(buffer.read(from.offset), cursor.keys) : takeMatches(buffer, matches);
      cursor.unread.delete(partition);
      if (event.next !== buffer.head) cursor.unread.set(partition, { from: event.next, matches });
      else if (cursor.unread.size === 0 && this.#idleCursors++ === 0) {
        this.#unreadBytes = 0;
        this.#onDemand();
      }
      if (event.records.length === 0) continue;
      this.wasRead = true;
      return event;
    }
    return null;
  }

  #isAtEnd({ partitions }: SharedCursor): boolean {
    return this.#lagging.size === 0 || partitions?.isDisjointFrom(this.#lagging) === true;
  }
}

/** The event with only the records of these keys, which may be none. */
export function selected(event: RecordsEvent, keys: KeySet | null): RecordsEvent {
  return keys === null ? event : { ...event, records: event.records.filter((record) => isSelected(keys, record)) };
}

function reads({ partitions }: SharedCursor, partition: number): boolean {
  return partitions === null || partitions.has(partition);
}

function takeMatches(buffer: PartitionBuffer, matches: number[]): RecordsEvent {
  const records: SharedRecord[] = [];
  for (let bytes = 0; matches.length > 0 && bytes < EVENT_BYTES; bytes += records.at(-1)!.sizeBytes)
    records.push(buffer.recordAt(matches.shift()!));
  return buffer.eventOf(records, matches.length === 0);
}
