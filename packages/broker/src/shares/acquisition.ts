/** Acquires records of several partitions for one request, within its limits (SH20 to SH26). */
import { holdMemory, MemoryHolds } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import type { AcquiredRange, Acquirer, SharePartitionMachine } from "@vitrine/coordinators/share-partition";
import type { Outcome } from "./acknowledgements.ts";
import { type HostedShare, nowOf } from "./hosted-share.ts";
import { hideForeignCopies } from "./redriven-copies.ts";
import type { ReadBatch, ShareRead } from "./share-reader.ts";
import { openSlot, type ShareRequest, type ShareSlot } from "./share-request.ts";
import type { TopicIdPartition } from "./share-sessions.ts";

/** Reads per partition and turn. More are needed only to pass aborted records or to collect scattered ones. */
const READS_MAX = 32;

export interface FetchSlot extends ShareSlot {
  readonly ranges: AcquiredRange[];
  /** The batches that contain the acquired records. */
  readonly batches: Batch[];
  stateEpoch: number;
  /** The update that stores a lease's locks. */
  write: Outcome["write"];
}

export interface AcquisitionLimits {
  readonly acquirer: Acquirer;
  readonly maxRecords: number;
  readonly maxBytes: number;
}

/** "pending": the partition may have records once its state is loaded or the disk is read. */
type Progress = "pending" | "done";

export class Acquisition {
  readonly slots: readonly FetchSlot[];
  /** Set if the response is written to a connection, which releases the batches' memory afterwards (L100). */
  readonly holds: MemoryHolds | undefined;
  recordCount = 0;
  sizeBytes = 0;
  readonly #request: ShareRequest;
  readonly #limits: AcquisitionLimits;
  readonly #arrivedAtMs: number;
  #isFull = false;

  constructor(shareRequest: ShareRequest, partitions: Iterable<TopicIdPartition>, limits: AcquisitionLimits) {
    this.#request = shareRequest;
    this.#limits = limits;
    this.#arrivedAtMs = shareRequest.parts.runtime.nowMs;
    this.holds = shareRequest.from.takesPieces === true ? new MemoryHolds() : undefined;
    this.slots = Array.from(partitions, (at) => ({
      at,
      share: null,
      error: null,
      ranges: [],
      batches: [],
      stateEpoch: -1,
      write: null,
    }));
  }

  get hasError(): boolean {
    return this.slots.some(({ error }) => error !== null);
  }

  /** Opens every partition, so that all of them load at once and report their errors. */
  open(): void {
    for (const slot of this.slots) if (slot.ranges.length === 0) openSlot(this.#request, slot)?.start();
  }

  /** The offset from which the slot has records to acquire; null if it has none. */
  nextOffset({ share, error }: FetchSlot): number | null {
    if (error !== null || !share?.machine || share.settings.isPaused) return null;
    const offset = share.machine.nextFetchOffset(this.#limits.acquirer.type);
    return offset !== null && offset < share.endOffset ? offset : null;
  }

  /** Whether an acquisition would make progress now. Compaction can leave offsets without records at the end. */
  hasRecords(slot: FetchSlot): boolean {
    const from = this.nextOffset(slot);
    if (from === null || !slot.share!.isConfirmed) return false;
    const { acquirer } = this.#limits;
    const scratch = new MemoryHolds();
    const batches = slot.share!.reader.read(
      this.#readOf(slot.share!, from, { acquirer, maxRecords: 1, maxBytes: 1 }),
      scratch,
    );
    scratch.release();
    return typeof batches === "string" ? batches !== "pending" : batches.length > 0;
  }

  /** An estimate of the bytes that could be acquired. */
  availableBytes(): number {
    let bytes = 0;
    for (const slot of this.slots) {
      const offset = this.nextOffset(slot);
      if (offset !== null) bytes += slot.share!.reader.bytesOf(slot.share!.endOffset - offset);
    }
    return bytes;
  }

  /** Whether the slot waits for the coordinator. */
  isLoading(slot: FetchSlot): boolean {
    const { share, error } = slot;
    if (share === null || error !== null || slot.ranges.length > 0) return false;
    return share.machine === null || (!share.hasPermit(this.#arrivedAtMs) && this.nextOffset(slot) !== null);
  }

  /** Acquires in partition order. Unless `isLast`, it stops at a pending partition, which would otherwise starve. */
  acquire(isLast: boolean): Progress {
    if (this.#requestPermits() && !isLast && this.recordCount === 0) return "pending";
    let progress: Progress = "done";
    for (const slot of this.slots) {
      if (this.#isFull) return "done";
      if (!this.isLoading(slot) && this.#acquireFrom(slot) === "done") continue;
      progress = "pending";
      if (!isLast && !slot.share!.isRetrying) break;
    }
    return this.#isFull ? "done" : progress;
  }

  /** Requests the missing permits together, so that they share one write. Returns whether any is worth waiting for. */
  #requestPermits(): boolean {
    const waiting = this.slots.filter((slot) => slot.share?.machine && this.isLoading(slot));
    for (const { share } of waiting) share!.requestPermit(this.#arrivedAtMs);
    return waiting.some(({ share }) => !share!.isRetrying);
  }

  #acquireFrom(slot: FetchSlot): Progress {
    const { share } = slot;
    const machine = share?.machine;
    if (!share?.isLeader || !machine || !share.hasPermit(this.#arrivedAtMs)) return "done";
    if (slot.ranges.length > 0 && machine !== slot.write?.machine) return "done";
    const scratch = new MemoryHolds();
    const progress = this.#readAndAcquire(slot, share, machine, scratch);
    scratch.release();
    const from = slot.ranges.length > 0 ? this.nextOffset(slot) : null;
    if (from !== null) share.reader.readAhead(this.#readOf(share, from, this.#limits));
    return progress;
  }

  #readAndAcquire(slot: FetchSlot, share: HostedShare, machine: SharePartitionMachine, scratch: MemoryHolds): Progress {
    const { acquirer } = this.#limits;
    for (let reads = 0; reads < READS_MAX; reads++) {
      const from = this.nextOffset(slot);
      if (from === null || this.#isFull) return "done";
      // A session acquires once, because a second acquisition would undo the smaller deliveries of SP13.
      if (slot.ranges.length > 0 && (acquirer.type === "session" || from <= slot.ranges.at(-1)!.lastOffset))
        return "done";
      const maxRecords = this.#limits.maxRecords - this.recordCount;
      const maxBytes = this.#limits.maxBytes - this.sizeBytes;
      const batches = share.reader.read(this.#readOf(share, from, { acquirer, maxRecords, maxBytes }), scratch);
      if (batches === "pending") return "pending";
      if (typeof batches === "string") {
        if (slot.ranges.length === 0)
          slot.error = { error: batches, message: share.reader.describeError(batches, from) };
        return "done";
      }
      const first = batches[0]?.batch;
      // Only the first batch of a response may exceed its limit (KIP-74).
      if (!first || (this.sizeBytes > 0 && !isSent(slot, first) && first.bytes.byteLength > maxBytes)) return "done";
      if (acquirer.type === "lease" || share.settings.isQueue) share.delays!.scan(from, batches);
      const hasOtherRecords = this.recordCount > 0;
      const visible = hideForeignCopies(batches, { queue: this.#request.groupId, topicId: slot.at.topicId });
      const acquisition = { acquirer, maxRecords, fetchOffset: from, batches: visible, hasOtherRecords };
      const ranges = machine.acquire(acquisition, nowOf(this.#request.parts.runtime));
      if (ranges.length === 0 && this.nextOffset(slot) === from) return "done";
      share.changed();
      if (ranges.length > 0) slot.write = { share, machine, sequence: machine.requiredSequence };
      this.#take(slot, share, ranges, batches);
    }
    return this.#isFull ? "done" : "pending";
  }

  #readOf(share: HostedShare, from: number, { acquirer, maxRecords, maxBytes }: AcquisitionLimits): ShareRead {
    const { endOffset: upTo, readsCommitted, settings } = share;
    // A session's available records can lie anywhere in its window, and it acquires them in one step.
    const isRedelivery = acquirer.type === "session" && from < share.deliveredEndOffset;
    const skipped = isRedelivery ? Math.min(share.deliveredEndOffset - from, 2 * settings.recordLocksMax) : 0;
    const lastOffset = from + skipped + Math.min(maxRecords, settings.recordLocksMax) - 1;
    return { from, upTo, lastOffset, maxBytes, readsCommitted };
  }

  #take(slot: FetchSlot, share: HostedShare, ranges: readonly AcquiredRange[], read: readonly ReadBatch[]): void {
    const { acquirer, maxRecords, maxBytes } = this.#limits;
    let at = 0;
    for (const range of ranges) {
      slot.ranges.push(range);
      slot.stateEpoch = share.machine!.stateEpoch;
      share.deliveredEndOffset = Math.max(share.deliveredEndOffset, range.lastOffset + 1);
      this.recordCount += range.lastOffset - range.firstOffset + 1;
      for (; at < read.length && read[at]!.firstOffset <= range.lastOffset; at++) {
        const { batch, lastOffset } = read[at]!;
        if (lastOffset < range.firstOffset || isSent(slot, batch)) continue;
        holdMemory(batch.bytes.buffer, this.holds);
        slot.batches.push(batch);
        this.sizeBytes += batch.bytes.byteLength;
      }
      // A lease's last attempt is delivered alone (SP24).
      const isLastAttempt = range.deliveryCount >= Math.max(2, share.settings.deliveryCountLimit);
      this.#isFull ||= acquirer.type === "lease" && isLastAttempt;
    }
    this.#isFull ||= this.recordCount >= maxRecords || this.sizeBytes >= maxBytes;
  }
}

function isSent({ batches }: FetchSlot, { meta }: Batch): boolean {
  return batches.at(-1)?.meta.baseOffset === meta.baseOffset;
}
