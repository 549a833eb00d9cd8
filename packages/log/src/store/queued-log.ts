/**
 * One log as the broker sees it: it responds immediately from memory and queues the disk operations.
 *
 * The durable end (T7): `diskEnd` is the disk's end offset at the last reported ticket. A queued or in-flight
 * truncation caps the durable end as soon as it is requested, so that an append that replaces truncated records is
 * never considered durable too early.
 */
import { type BatchFacts, invariant, Offset, releaseMemory } from "@vitrine/core";
import { abortedAmong, abortedIn, byFirstOffset, RecentAborted } from "../producers/aborted-transactions.ts";
import type { CleanRequest } from "../compaction/cleaning-run.ts";
import type { AbortedTransaction, Batch, OffsetRange } from "../types.ts";
import { EpochCache } from "./epoch-cache.ts";
import type { KeySearch } from "./key-search.ts";
import type { LoadedLog, LogOp, SizeReport } from "./log-op.ts";
import type { LogDescriptor, PartitionLog, ReadSpec, TailRead, Ticket } from "../partition-log.ts";
import { ProducerState } from "../producers/producer-state.ts";
import { RecentBatches } from "./recent-batches.ts";
import { transactionMarkerIn } from "../producers/transaction-marker.ts";
import type { SurveySpec } from "../compaction/virtual-segments.ts";
import { rangesWithin, withoutRange, withRange } from "./offset-ranges.ts";

/** What a log needs of its store. */
export interface LogQueue {
  /** Queues an operation of this turn. */
  push(log: QueuedLog, op: LogOp): void;
  /** Side tables (epochs, producers) or the high watermark changed: they go out with the next hand-over. */
  markSide(log: QueuedLog): void;
  adopt(bytes: Uint8Array): Uint8Array;
  /** The store's count of time, by which batches grow old in memory. */
  round(): number;
  readCold(id: number, log: QueuedLog, spec: ReadSpec): void;
  findCold(id: number, log: QueuedLog, timestampMs: number, range: OffsetRange): void;
  findKept(id: number, log: QueuedLog, bytes: number): void;
  findYoung(id: number, log: QueuedLog, sinceMs: number): void;
  findKey(id: number, log: QueuedLog, search: KeySearch): void;
  /** Newest time of a batch's records, whatever its header says; -1 = none has one. */
  newestTimestamp(batch: Uint8Array): number;
  survey(id: number, log: QueuedLog, spec: SurveySpec): void;
  clean(id: number, log: QueuedLog, request: CleanRequest): void;
}

/** Where this log stood when a hand-over left. */
interface Mark {
  readonly ticket: Ticket;
  /** Lowest log end that the operations of this hand-over went through; Infinity = nothing was cut off. */
  readonly low: number;
  readonly end: number;
  readonly appendedBytes: number;
}

const NO_RANGES: readonly OffsetRange[] = [];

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
  #lowThisTurn = Infinity;
  readonly #marks: Mark[] = [];
  #sizeBytes: number;
  #appendedBytes = 0;
  #maxTimestampMs: number;
  #cleanedTo: Offset;
  #cleanings: number;
  #cuts = 0;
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
    this.#cleanings = loaded.cleanings;
    this.tail = new RecentBatches(loaded.logEndOffset);
    this.epochs = new EpochCache(loaded.epochs, () => {
      this.epochsChanged = true;
      queue.markSide(this);
    });
    const { highWatermark } = loaded;
    this.producers = new ProducerState(loaded.producers, () => queue.markSide(this), { highWatermark });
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
    let end = Math.min(this.#diskEnd, this.#lowThisTurn);
    for (const mark of this.#marks) end = Math.min(end, mark.low);
    return Offset(Math.max(end, this.#logStart));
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

  get cleanings(): number {
    return this.#cleanings;
  }

  get cuts(): number {
    return this.#cuts;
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

  append(batch: Batch): void {
    const { facts } = batch;
    const { key } = this.#descriptor;
    invariant(
      facts.baseOffset >= this.#logEnd,
      `append to ${key} at offset ${facts.baseOffset} is below its log end offset ${this.#logEnd}`,
    );
    invariant(
      facts.lastOffset >= facts.baseOffset,
      `append to ${key}: the batch's last offset is below its base offset`,
    );
    const latestEpoch = this.epochs.latestEpoch;
    invariant(
      facts.leaderEpoch >= latestEpoch,
      `append to ${key} in epoch ${facts.leaderEpoch} is below its latest epoch ${latestEpoch}`,
    );
    const bytes = this.#queue.adopt(batch.bytes);
    const stored = { facts: this.#withTime(facts, bytes), bytes };
    const { maxTimestampMs } = stored.facts;
    this.tail.push(stored, this.#queue.round());
    this.#logEnd = Offset(facts.lastOffset + 1);
    this.#sizeBytes += bytes.byteLength;
    this.#appendedBytes += bytes.byteLength;
    if (maxTimestampMs > this.#maxTimestampMs) this.#maxTimestampMs = maxTimestampMs;
    if (facts.leaderEpoch > latestEpoch) this.epochs.assign(facts.leaderEpoch, facts.baseOffset);
    this.#queue.push(this, { type: "append", key, batch: stored });
    // The tail and the queued write have their own references now.
    if (bytes.buffer !== batch.bytes.buffer) releaseMemory(bytes.buffer);
    if (facts.isControl && facts.producerId >= 0) this.#appendMarker(facts, bytes);
    else this.producers.append(facts, this.#highWatermark);
  }

  #appendMarker(facts: BatchFacts, bytes: Uint8Array): void {
    const marker = transactionMarkerIn(bytes);
    const firstOffset = this.producers.append(facts, this.#highWatermark, marker);
    if (firstOffset === null || marker?.commits !== false) return;
    const { producerId, lastOffset } = facts;
    const lastStableOffset = Offset(Math.min(this.producers.transactions.firstUndecidedOffset, lastOffset + 1));
    const transaction = { producerId, firstOffset, lastOffset, lastStableOffset };
    this.#aborted.add(transaction, this.tail.start);
    this.#queue.push(this, { type: "aborted", key: this.#descriptor.key, transaction });
  }

  /** A leader may send what an earlier version took in as it came: a header without a time, though the records have theirs. */
  #withTime(facts: BatchFacts, bytes: Uint8Array): BatchFacts {
    if (facts.maxTimestampMs >= 0) return facts;
    return { ...facts, maxTimestampMs: this.#queue.newestTimestamp(bytes) };
  }

  truncateTo(offset: Offset, options: { unclean?: boolean } = {}): void {
    const { key } = this.#descriptor;
    invariant(
      options.unclean === true || offset >= this.#highWatermark,
      `truncation of ${key} to ${offset} is below its high watermark ${this.#highWatermark}`,
    );
    // Also where no record goes: an epoch entry at the end that the leader does not know would be asked about for ever (KAFKA-10706).
    this.epochs.truncateFromEnd(offset < this.#logEnd ? offset : this.#logEnd);
    if (offset >= this.#logEnd) return;
    const { bytes, end } = this.tail.truncateTo(offset);
    this.#sizeBytes -= bytes;
    this.#aborted.truncateTo(end);
    this.#logEnd = end;
    if (this.#logStart > end) this.#logStart = end;
    if (this.#highWatermark > end) this.#highWatermark = end;
    this.producers.truncateFromEnd(end, this.#highWatermark);
    this.#cutAt(end);
    this.#lowThisTurn = Math.min(this.#lowThisTurn, end);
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
    this.#cutAt(offset);
    this.#lowThisTurn = Math.min(this.#lowThisTurn, offset);
    this.#queue.push(this, { type: "restart", key: this.#descriptor.key, offset });
  }

  #cutAt(end: Offset): void {
    this.#cuts++;
    this.#damaged = rangesWithin(this.#damaged, this.#logStart, end);
    if (this.#cleanedTo > end) this.#cleanedTo = end;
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
    this.#queue.markSide(this);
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

  /** From where memory begins, or above. */
  readMemory(spec: ReadSpec): { readonly batches: readonly Batch[]; readonly aborted?: readonly AbortedTransaction[] } {
    const batches = this.tail.read(spec);
    if (!spec.tellsAborted) return { batches };
    return { batches, aborted: byFirstOffset(abortedAmong(this.#aborted.all, spec.from, batches)) };
  }

  /** Aborted transactions of a range that the disk may not know yet. */
  recentAborted({ from, upTo }: ReadSpec): readonly AbortedTransaction[] {
    return abortedIn(this.#aborted.all, from, upTo);
  }

  readCold(id: number, spec: ReadSpec): void {
    this.#queue.readCold(id, this, spec);
  }

  findTimestamp(id: number, timestampMs: number, upTo: Offset, from = this.#logStart): void {
    this.#queue.findCold(id, this, timestampMs, { from: from > this.#logStart ? from : this.#logStart, upTo });
  }

  findKept(id: number, bytes: number): void {
    this.#queue.findKept(id, this, bytes);
  }

  findYoung(id: number, sinceMs: number): void {
    this.#queue.findYoung(id, this, sinceMs);
  }

  findKey(id: number, search: KeySearch): void {
    this.#queue.findKey(id, this, search);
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
    const timed = batches.map(({ facts, bytes }) => ({ facts: this.#withTime(facts, bytes), bytes }));
    for (const { facts } of timed) this.#maxTimestampMs = Math.max(this.#maxTimestampMs, facts.maxTimestampMs);
    this.#replace(range, timed, { aborted: aborted.filter(({ lastOffset }) => lastOffset >= this.#logStart) });
    this.#damaged = withoutRange(this.#damaged, range);
    // A compaction that is in progress has read the old batches.
    this.#cuts++;
  }

  #replace(
    { from, upTo }: OffsetRange,
    batches: readonly Batch[],
    repair: { readonly aborted?: readonly AbortedTransaction[] },
  ): void {
    const { key } = this.#descriptor;
    let before = from - 1;
    for (const { facts } of batches) {
      const isInside = facts.lastOffset >= from && facts.lastOffset < upTo && facts.lastOffset >= facts.baseOffset;
      invariant(isInside && facts.lastOffset > before, `replacement of [${from}, ${upTo}) of ${key} is out of order`);
      before = facts.lastOffset;
    }
    if (upTo <= this.#logStart) return;
    const start = from > this.#logStart ? from : this.#logStart;
    const kept = batches
      .filter(({ facts }) => facts.lastOffset >= start)
      .map(({ facts, bytes }) => ({ facts, bytes: this.#queue.adopt(bytes) }));
    // Memory holds what was there before: from now on the disk is asked, which has the one or the other.
    this.tail.dropBelow(upTo);
    this.#aborted.dropBelow(upTo);
    this.#queue.push(this, { type: "replace", key, from: start, upTo, batches: kept, ...repair });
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
    this.#queue.push(this, { type: "cleaned-to", key, offset, cleanings: this.#cleanings });
  }

  /** The hand-over of this turn leaves with this log's operations in it. */
  handedOver(ticket: Ticket): void {
    this.#marks.push({ ticket, low: this.#lowThisTurn, end: this.#logEnd, appendedBytes: this.#appendedBytes });
    this.#lowThisTurn = Infinity;
  }

  /** The disk has reported the ticket; `counted` where it counted anew. */
  committed(ticket: Ticket, counted: Pick<SizeReport, "sizeBytes" | "maxTimestampMs"> | null): void {
    for (let mark = this.#marks[0]; mark && mark.ticket <= ticket; mark = this.#marks[0]) {
      this.#marks.shift();
      this.#diskEnd = mark.end;
      if (counted === null || mark.ticket !== ticket) continue;
      this.#sizeBytes = counted.sizeBytes + (this.#appendedBytes - mark.appendedBytes);
      // What is not on disk yet is in memory.
      if (counted.maxTimestampMs < this.#maxTimestampMs)
        this.#maxTimestampMs = Math.max(counted.maxTimestampMs, this.tail.newestTimestamp());
    }
  }

  /** Everything below may leave memory: it is on disk, and no queued truncation reaches it. */
  get evictableBelow(): Offset {
    return this.durableEndOffset;
  }
}
