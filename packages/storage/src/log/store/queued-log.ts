/**
 * One log as the broker sees it: it responds immediately from memory and queues the disk operations.
 *
 * The durable end (T7): `diskEnd` is the disk's end offset at the last reported ticket. A queued or in-flight
 * truncation caps the durable end as soon as it is requested, so that an append that replaces truncated records is
 * never considered durable too early.
 */
import { type BatchMetadata, invariant, Offset, releaseMemory } from "@vitrine/core";
import { abortedAmong, abortedIn, byFirstOffset, RecentAborted } from "../producers/aborted-transactions.ts";
import type { CleanRequest } from "../compaction/cleaning-run.ts";
import type { ArrivalMark, AbortedTransaction, Batch, OffsetRange, StoredLeaderWrites } from "../types.ts";
import { EpochCache } from "./epoch-cache.ts";
import type { KeySearch } from "./key-search.ts";
import type { LoadedLog, LogOp, SizeReport } from "./log-op.ts";
import type { LogDescriptor, PartitionLog, ReadSpec, TailRead, Ticket } from "../partition-log.ts";
import { ProducerState } from "../producers/producer-state.ts";
import { RecentBatches } from "./recent-batches.ts";
import { transactionMarkerIn } from "../producers/transaction-marker.ts";
import type { SurveySpec } from "../compaction/virtual-segments.ts";
import { IMPORTED, withImport } from "./import-marks.ts";
import { rangesWithin, withoutRange, withRange } from "./offset-ranges.ts";

/** The store operations that a log uses. */
export interface LogQueue {
  /** Queues an operation of this turn. */
  push(log: QueuedLog, op: LogOp): void;
  /** Marks the epochs, producer state or high watermark as changed, so that the next write batch includes them. */
  markStateDirty(log: QueuedLog): void;
  adopt(bytes: Uint8Array): Uint8Array;
  /** The current TailBudget round, by which cached batches age. */
  round(): number;
  readCold(id: number, log: QueuedLog, spec: ReadSpec): void;
  findCold(id: number, log: QueuedLog, timestampMs: number, range: OffsetRange): void;
  findSizeRetentionOffset(id: number, log: QueuedLog, bytes: number): void;
  findTimeRetentionOffset(id: number, log: QueuedLog, sinceMs: number): void;
  findKey(id: number, log: QueuedLog, search: KeySearch): void;
  /** The max timestamp of a batch's records, ignoring its header; -1 if none has one. */
  newestTimestamp(batch: Uint8Array): number;
  survey(id: number, log: QueuedLog, spec: SurveySpec): void;
  clean(id: number, log: QueuedLog, request: CleanRequest): void;
}

/** The log's state when a write batch was submitted. */
interface PendingWrite {
  readonly ticket: Ticket;
  /** The lowest offset to which this write batch truncates; Infinity if it has no truncation. */
  readonly truncatedTo: number;
  readonly end: number;
  readonly appendedBytes: number;
}

const NO_RANGES: readonly OffsetRange[] = [];
const NO_LEADER_WRITES: StoredLeaderWrites = { marks: [], unreported: [] };

/** Shared, so that a log that is removed and created again never repeats a version. */
let lastContentVersion = 0;

export class QueuedLog implements PartitionLog {
  readonly epochs: EpochCache;
  readonly producers: ProducerState;
  readonly tail: RecentBatches;
  readonly #aborted = new RecentAborted();
  epochsChanged = false;
  highWatermarkChanged = false;
  #descriptor: LogDescriptor;
  #logStart: Offset;
  #logEnd: Offset;
  #highWatermark: Offset;
  #diskEnd: number;
  #truncatedToThisTurn = Infinity;
  readonly #pendingWrites: PendingWrite[] = [];
  #sizeBytes: number;
  #appendedBytes = 0;
  #maxTimestampMs: number;
  #cleanedTo: Offset;
  #purgedTo: Offset;
  #arrivals: readonly ArrivalMark[];
  /** The first imported batch of this turn. */
  #importedFrom = Infinity;
  #leaderWrites: StoredLeaderWrites;
  #cleanings: number;
  #rewrites = 0;
  #contentVersion = ++lastContentVersion;
  #damaged = NO_RANGES;
  readonly #queue: LogQueue;

  constructor(queue: LogQueue, loaded: LoadedLog) {
    this.#queue = queue;
    this.#descriptor = loaded.descriptor;
    this.#logStart = loaded.logStartOffset;
    this.#logEnd = loaded.logEndOffset;
    this.#diskEnd = loaded.logEndOffset;
    this.#highWatermark = loaded.highWatermark;
    this.#sizeBytes = loaded.sizeBytes;
    this.#maxTimestampMs = loaded.maxTimestampMs;
    this.#cleanedTo = loaded.cleanedTo;
    this.#purgedTo = loaded.purgedTo ?? loaded.cleanedTo;
    this.#arrivals = (loaded.arrivals ?? []).filter(([offset]) => offset <= loaded.logEndOffset);
    this.#leaderWrites = loaded.leaderWrites ?? NO_LEADER_WRITES;
    this.#cleanings = loaded.cleanings;
    this.tail = new RecentBatches(loaded.logEndOffset);
    this.epochs = new EpochCache(loaded.epochs, () => {
      this.epochsChanged = true;
      queue.markStateDirty(this);
    });
    const { highWatermark, producerBlocks: blocks = [] } = loaded;
    this.producers = new ProducerState(loaded.producers, () => queue.markStateDirty(this), { blocks, highWatermark });
    for (const range of loaded.damaged ?? []) this.markDamaged(range);
  }

  get descriptor(): LogDescriptor {
    return this.#descriptor;
  }

  get logStartOffset(): Offset {
    return this.#logStart;
  }

  get logEndOffset(): Offset {
    return this.#logEnd;
  }

  get durableEndOffset(): Offset {
    return Offset(Math.max(this.diskEndOffset, this.#logStart));
  }

  get diskEndOffset(): Offset {
    let end = Math.min(this.#diskEnd, this.#truncatedToThisTurn);
    for (const write of this.#pendingWrites) end = Math.min(end, write.truncatedTo);
    return Offset(end);
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  get lastStableOffset(): Offset {
    const { firstOffset } = this.producers.transactions;
    if (firstOffset >= this.#highWatermark) return this.#highWatermark;
    return firstOffset > this.#logStart ? (firstOffset as Offset) : this.#logStart;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get maxTimestampMs(): number {
    return this.#maxTimestampMs;
  }

  get cleanedTo(): Offset {
    return this.#cleanedTo;
  }

  get purgedTo(): Offset {
    return this.#purgedTo;
  }

  markPurged(upTo: number): void {
    const purgedTo = Offset(Math.min(upTo, this.#logEnd));
    if (purgedTo <= this.#purgedTo) return;
    this.#purgedTo = purgedTo;
    this.#saveCompactionState();
  }

  get arrivals(): readonly ArrivalMark[] {
    return this.#arrivals;
  }

  setArrivals(marks: readonly ArrivalMark[]): void {
    this.#arrivals = marks;
    this.#queue.push(this, { type: "arrivals", key: this.#descriptor.key, marks });
  }

  get leaderWrites(): StoredLeaderWrites {
    return this.#leaderWrites;
  }

  setLeaderWrites(writes: StoredLeaderWrites): void {
    this.#leaderWrites = writes;
    this.#queue.push(this, { type: "leader-writes", key: this.#descriptor.key, writes });
  }

  get cleanings(): number {
    return this.#cleanings;
  }

  get rewrites(): number {
    return this.#rewrites;
  }

  get damaged(): readonly OffsetRange[] {
    return this.#damaged;
  }

  markDamaged(range: OffsetRange): void {
    this.#damaged = rangesWithin(withRange(this.#damaged, range), this.#logStart, this.durableEndOffset);
  }

  describe(descriptor: LogDescriptor): void {
    this.#descriptor = descriptor;
  }

  /** Called when this turn's writes are submitted, so that the mark is committed with its batches (L140). */
  markImports(wallMs: number): void {
    if (this.#importedFrom < this.#logEnd) {
      const marks = withImport(this.#arrivals, this.#importedFrom, wallMs, this.#logStart);
      if (marks !== this.#arrivals) this.setArrivals(marks);
    }
    this.#importedFrom = Infinity;
  }

  append(batch: Batch): void {
    const { meta } = batch;
    const { key } = this.#descriptor;
    invariant(
      meta.baseOffset >= this.#logEnd,
      `append to ${key} at offset ${meta.baseOffset} is below its log end offset ${this.#logEnd}`,
    );
    invariant(meta.lastOffset >= meta.baseOffset, `append to ${key}: the batch's last offset is below its base offset`);
    const latestEpoch = this.epochs.latestEpoch;
    invariant(
      meta.leaderEpoch >= latestEpoch,
      `append to ${key} in epoch ${meta.leaderEpoch} is below its latest epoch ${latestEpoch}`,
    );
    const bytes = this.#queue.adopt(batch.bytes);
    const stored = { meta: this.#withTime(meta, bytes), bytes };
    const { maxTimestampMs } = stored.meta;
    this.tail.push(stored, this.#queue.round());
    this.#logEnd = Offset(meta.lastOffset + 1);
    this.#sizeBytes += bytes.byteLength;
    this.#appendedBytes += bytes.byteLength;
    if (maxTimestampMs > this.#maxTimestampMs) this.#maxTimestampMs = maxTimestampMs;
    if (meta.leaderEpoch > latestEpoch) this.epochs.assign(meta.leaderEpoch, meta.baseOffset);
    this.#queue.push(this, { type: "append", key, batch: stored });
    if ((meta.attributes & IMPORTED) !== 0) {
      this.#importedFrom = Math.min(this.#importedFrom, meta.baseOffset);
      this.#queue.markStateDirty(this);
    }
    // The tail and the queued write have their own references now.
    if (bytes.buffer !== batch.bytes.buffer) releaseMemory(bytes.buffer);
    if (meta.isControl && meta.producerId >= 0) this.#appendMarker(meta, bytes);
    else this.producers.append(meta, this.#highWatermark);
  }

  #appendMarker(meta: BatchMetadata, bytes: Uint8Array): void {
    const marker = transactionMarkerIn(bytes);
    const firstOffset = this.producers.append(meta, this.#highWatermark, marker);
    if (firstOffset === null || marker?.commits !== false) return;
    const { producerId, lastOffset } = meta;
    const lastStableOffset = Offset(Math.min(this.producers.transactions.firstUndecidedOffset, lastOffset + 1));
    const transaction = { producerId, firstOffset, lastOffset, lastStableOffset };
    this.#aborted.add(transaction, this.tail.start);
    this.#queue.push(this, { type: "aborted", key: this.#descriptor.key, transaction });
  }

  /** Fills in a missing max timestamp. A leader may replicate such batches, which earlier versions stored unchanged. */
  #withTime(meta: BatchMetadata, bytes: Uint8Array): BatchMetadata {
    if (meta.maxTimestampMs >= 0) return meta;
    return { ...meta, maxTimestampMs: this.#queue.newestTimestamp(bytes) };
  }

  truncateTo(offset: Offset, options: { unclean?: boolean } = {}): void {
    const { key } = this.#descriptor;
    invariant(
      options.unclean === true || offset >= this.#highWatermark,
      `truncation of ${key} to ${offset} is below its high watermark ${this.#highWatermark}`,
    );
    // Remove epoch entries even if no record is truncated. A trailing entry that the leader lacks would otherwise make
    // every fetch diverge (KAFKA-10706).
    this.epochs.truncateFromEnd(offset < this.#logEnd ? offset : this.#logEnd);
    if (offset >= this.#logEnd) return;
    const { bytes, end } = this.tail.truncateTo(offset);
    this.#sizeBytes -= bytes;
    this.#aborted.truncateTo(end);
    this.#logEnd = end;
    if (this.#logStart > end) this.#logStart = end;
    if (this.#highWatermark > end) this.#highWatermark = end;
    this.producers.truncateFromEnd(end, this.#highWatermark);
    this.#onTruncated(end);
    this.#truncatedToThisTurn = Math.min(this.#truncatedToThisTurn, end);
    this.#queue.push(this, { type: "truncate", key, offset: end, logStartOffset: this.#logStart });
  }

  truncateFullyAndStartAt(offset: Offset): void {
    this.epochs.clear();
    this.producers.clear();
    this.tail.restart(offset);
    this.#aborted.truncateTo(Offset(0));
    this.#logStart = offset;
    this.#logEnd = offset;
    this.#highWatermark = offset;
    this.#sizeBytes = 0;
    this.#maxTimestampMs = -1;
    this.#onTruncated(offset);
    this.#truncatedToThisTurn = Math.min(this.#truncatedToThisTurn, offset);
    this.#queue.push(this, { type: "restart", key: this.#descriptor.key, offset });
    // The disk drops all of the old log's state.
    if (this.#leaderWrites !== NO_LEADER_WRITES) this.setLeaderWrites(this.#leaderWrites);
  }

  #onTruncated(end: Offset): void {
    this.#rewrites++;
    this.#contentVersion = ++lastContentVersion;
    this.#damaged = rangesWithin(this.#damaged, this.#logStart, end);
    if (this.#cleanedTo > end) this.#cleanedTo = end;
    const arrivals = this.#arrivals.filter(([offset]) => offset <= end);
    if (arrivals.length < this.#arrivals.length) this.setArrivals(arrivals);
    if (this.#purgedTo <= end) return;
    this.#purgedTo = end;
    this.#saveCompactionState();
  }

  setHighWatermark(offset: Offset): void {
    if (offset === this.#highWatermark) return;
    const { key } = this.#descriptor;
    invariant(
      offset <= this.#logEnd,
      `high watermark ${offset} of ${key} is beyond its log end offset ${this.#logEnd}`,
    );
    invariant(
      offset > this.#highWatermark,
      `high watermark of ${key} would move back from ${this.#highWatermark} to ${offset}`,
    );
    this.#highWatermark = offset;
    this.producers.transactions.onHighWatermark(offset);
    this.highWatermarkChanged = true;
    this.#queue.markStateDirty(this);
  }

  setLogStartOffset(offset: Offset): void {
    if (offset <= this.#logStart) return;
    const { key } = this.#descriptor;
    invariant(
      offset <= this.#highWatermark,
      `log start offset ${offset} of ${key} is above its high watermark ${this.#highWatermark}`,
    );
    this.#logStart = offset;
    this.#sizeBytes -= this.tail.dropBelow(offset);
    this.epochs.truncateFromStart(offset);
    this.#damaged = rangesWithin(this.#damaged, offset, Infinity);
    this.#queue.push(this, { type: "log-start", key, offset });
  }

  assignEpochStart(leaderEpoch: number, startOffset: Offset): void {
    this.epochs.assign(leaderEpoch, startOffset);
  }

  readTail(spec: ReadSpec): TailRead {
    if (spec.from < this.#logStart || spec.from > this.#logEnd)
      return { kind: "out-of-range", logStartOffset: this.#logStart, logEndOffset: this.#logEnd };
    if (spec.from >= this.tail.start || spec.from >= spec.upTo) return { kind: "batches", ...this.readMemory(spec) };
    return { kind: "cold" };
  }

  /** `spec.from` must be at or above the start of the tail. */
  readMemory(spec: ReadSpec): { readonly batches: readonly Batch[]; readonly aborted?: readonly AbortedTransaction[] } {
    const batches = this.tail.read(spec);
    if (!spec.includesAborted) return { batches };
    return { batches, aborted: byFirstOffset(abortedAmong(this.#aborted.all, spec.from, batches)) };
  }

  /** The aborted transactions in a range that may not be on disk yet. */
  recentAborted({ from, upTo }: ReadSpec): readonly AbortedTransaction[] {
    return abortedIn(this.#aborted.all, from, upTo);
  }

  readCold(id: number, spec: ReadSpec): void {
    this.#queue.readCold(id, this, spec);
  }

  findTimestamp(id: number, timestampMs: number, upTo: Offset, from = this.#logStart): void {
    this.#queue.findCold(id, this, timestampMs, { from: from > this.#logStart ? from : this.#logStart, upTo });
  }

  findSizeRetentionOffset(id: number, bytes: number): void {
    this.#queue.findSizeRetentionOffset(id, this, bytes);
  }

  findTimeRetentionOffset(id: number, sinceMs: number): void {
    this.#queue.findTimeRetentionOffset(id, this, sinceMs);
  }

  findKey(id: number, search: KeySearch): void {
    const forRead = search.read && { recentAborted: abortedIn(this.#aborted.all, search.from, search.upTo) };
    this.#queue.findKey(id, this, { ...search, ...forRead, contentVersion: this.#contentVersion });
  }

  survey(id: number, spec: SurveySpec): void {
    this.#queue.survey(id, this, spec);
  }

  clean(id: number, request: CleanRequest): void {
    this.#queue.clean(id, this, request);
  }

  replace(from: Offset, upTo: Offset, batches: readonly Batch[]): void {
    const { key } = this.#descriptor;
    const settled = Math.min(this.#highWatermark, this.durableEndOffset);
    invariant(
      upTo <= settled,
      `cannot compact ${key} up to ${upTo}: only offsets below ${settled} are committed and durable`,
    );
    this.#replace({ from, upTo }, batches, {});
  }

  repair(range: OffsetRange, batches: readonly Batch[], aborted: readonly AbortedTransaction[]): void {
    invariant(
      range.upTo <= this.durableEndOffset,
      `cannot repair ${this.#descriptor.key} up to ${range.upTo}: its durable end is ${this.durableEndOffset}`,
    );
    const timed = batches.map(({ meta, bytes }) => ({ meta: this.#withTime(meta, bytes), bytes }));
    for (const { meta } of timed) this.#maxTimestampMs = Math.max(this.#maxTimestampMs, meta.maxTimestampMs);
    this.#replace(range, timed, { aborted: aborted.filter(({ lastOffset }) => lastOffset >= this.#logStart) });
    this.#damaged = withoutRange(this.#damaged, range);
    // The copy may be less compacted than the batches that it replaces.
    if (range.from < this.#cleanedTo) this.setCleanedTo(range.from, false);
    // A compaction that is in progress has read the old batches.
    this.#rewrites++;
  }

  #replace(
    { from, upTo }: OffsetRange,
    batches: readonly Batch[],
    repair: { readonly aborted?: readonly AbortedTransaction[] },
  ): void {
    const { key } = this.#descriptor;
    let before = from - 1;
    for (const { meta } of batches) {
      const isInside = meta.lastOffset >= from && meta.lastOffset < upTo && meta.lastOffset >= meta.baseOffset;
      invariant(isInside && meta.lastOffset > before, `replacement of [${from}, ${upTo}) of ${key} is out of order`);
      before = meta.lastOffset;
    }
    if (upTo <= this.#logStart) return;
    const start = from > this.#logStart ? from : this.#logStart;
    const retained = batches
      .filter(({ meta }) => meta.lastOffset >= start)
      .map(({ meta, bytes }) => ({ meta, bytes: this.#queue.adopt(bytes) }));
    this.#contentVersion = ++lastContentVersion;
    // Evict the old batches, so that reads go to the disk, which switches from old to new atomically.
    this.tail.dropBelow(upTo);
    this.#aborted.dropBelow(upTo);
    this.#queue.push(this, { type: "replace", key, from: start, upTo, batches: retained, ...repair });
  }

  setCleanedTo(offset: Offset, changed: boolean): void {
    if (offset === this.#cleanedTo && !changed) return;
    const { key } = this.#descriptor;
    invariant(
      offset <= this.#logEnd,
      `${key} was compacted up to ${offset}, beyond its log end offset ${this.#logEnd}`,
    );
    this.#cleanedTo = offset;
    if (changed) this.#cleanings++;
    this.#saveCompactionState();
  }

  #saveCompactionState(): void {
    const { descriptor, cleanedTo, cleanings, purgedTo } = this;
    this.#queue.push(this, { type: "cleaned-to", key: descriptor.key, offset: cleanedTo, cleanings, purgedTo });
  }

  /** Call when a write batch with this log's operations is submitted. */
  submitted(ticket: Ticket): void {
    this.#pendingWrites.push({
      ticket,
      truncatedTo: this.#truncatedToThisTurn,
      end: this.#logEnd,
      appendedBytes: this.#appendedBytes,
    });
    this.#truncatedToThisTurn = Infinity;
  }

  /** Call when a ticket is committed. `counted` is present if the disk has recomputed the log's size. */
  committed(ticket: Ticket, counted: Pick<SizeReport, "sizeBytes" | "maxTimestampMs"> | null): void {
    for (let write = this.#pendingWrites[0]; write && write.ticket <= ticket; write = this.#pendingWrites[0]) {
      this.#pendingWrites.shift();
      this.#diskEnd = write.end;
      if (counted === null || write.ticket !== ticket) continue;
      this.#sizeBytes = counted.sizeBytes + (this.#appendedBytes - write.appendedBytes);
      // The disk's value excludes uncommitted batches, which are all in the tail.
      if (counted.maxTimestampMs < this.#maxTimestampMs)
        this.#maxTimestampMs = Math.max(counted.maxTimestampMs, this.tail.newestTimestamp());
    }
  }

  /** Batches below this offset can be evicted: they are on disk, and no pending truncation affects them. */
  get evictableBelow(): Offset {
    return this.durableEndOffset;
  }
}
