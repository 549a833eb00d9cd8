/** Reads the log for one share partition, from memory or ahead from disk (SH23, SH24). */
import { describeNoGoodCopy, type ErrorName, MemoryHolds, Offset } from "@vitrine/core";
import type { AbortedTransaction, Batch, PartitionLog } from "@vitrine/storage/log";
import type { LogBatch } from "@vitrine/coordinators/share-partition";
import type { Partition } from "@vitrine/replication";
import { readErrorFor } from "../repair/read-error.ts";
import type { Runtime } from "../runtime/runtime.ts";

const READ_AHEAD_BYTES_MIN = 128 * 1024;
const READ_AHEAD_BYTES_MAX = 8 * 1024 * 1024;
/** The read-ahead of all share partitions of a broker. The least recently used is dropped. */
const CACHED_BYTES_MAX = 64 * 1024 * 1024;
/** One for new records and one for redeliveries, which would otherwise displace each other. */
const WINDOWS_PER_READER = 2;

export interface ShareRead {
  readonly from: number;
  /** The end of the deliverable records. */
  readonly upTo: number;
  /** The read stops at the batch that contains this offset. */
  readonly lastOffset: number;
  /** Only the first batch may exceed it. */
  readonly maxBytes: number;
  readonly readsCommitted: boolean;
}

export interface ReadBatch extends LogBatch {
  readonly batch: Batch;
}

interface Found {
  readonly batches: readonly Batch[];
  readonly aborted?: readonly AbortedTransaction[];
}

/** The result of a disk read, kept until its records have been acquired. */
interface Window extends Found {
  readonly from: number;
  /** Exclusive. */
  readonly end: number;
  readonly upTo: number;
  readonly readsCommitted: boolean;
  readonly cleanings: number;
  readonly sizeBytes: number;
  readonly holds: MemoryHolds;
}

export class ReadAheadCache {
  /** Least recently used first, each with the function that drops it. */
  readonly #windows = new Map<Window, () => void>();
  #sizeBytes = 0;

  add(window: Window, drop: () => void): void {
    for (const dropOldest of this.#windows.values()) {
      if (this.#sizeBytes + window.sizeBytes <= CACHED_BYTES_MAX) break;
      dropOldest();
    }
    this.#windows.set(window, drop);
    this.#sizeBytes += window.sizeBytes;
  }

  use(window: Window): void {
    const drop = this.#windows.get(window)!;
    this.#windows.delete(window);
    this.#windows.set(window, drop);
  }

  remove(window: Window): void {
    this.#windows.delete(window);
    this.#sizeBytes -= window.sizeBytes;
    window.holds.release();
  }
}

export class ShareReader {
  readonly #runtime: Runtime;
  readonly #partition: Partition;
  readonly #log: PartitionLog;
  readonly #cache: ReadAheadCache;
  readonly #onRead: () => void;
  #windows: Window[] = [];
  #isReading = false;
  #isClosed = false;
  #error: { readonly from: number; readonly error: ErrorName } | null = null;

  /** `onRead` is called when a disk read has ended. */
  constructor(runtime: Runtime, partition: Partition, cache: ReadAheadCache, onRead: () => void) {
    this.#runtime = runtime;
    this.#partition = partition;
    this.#log = partition.log;
    this.#cache = cache;
    this.#onRead = onRead;
  }

  /** An estimate from the log's average record size. */
  bytesOf(offsetCount: number): number {
    const { sizeBytes, logStartOffset, logEndOffset } = this.#log;
    return Math.ceil((offsetCount * sizeBytes) / Math.max(1, logEndOffset - logStartOffset));
  }

  /** Consecutive batches. The caller must hold the memory of those that it keeps, before it releases `holds`. */
  read(read: ShareRead, holds: MemoryHolds): readonly ReadBatch[] | "pending" | ErrorName {
    const batches: ReadBatch[] = [];
    let { from } = read;
    let sizeBytes = 0;
    while (from <= read.lastOffset && from < read.upTo) {
      const wantedBytes = Math.min(this.bytesOf(read.lastOffset + 1 - from), read.maxBytes - sizeBytes);
      const found = this.#find(read, from, Math.max(1, wantedBytes), holds);
      if (typeof found === "string") return batches.length > 0 ? batches : found;
      const before = from;
      for (let at = indexOfOffset(found.batches, from); at < found.batches.length; at++) {
        const batch = found.batches[at]!;
        const { baseOffset: firstOffset, lastOffset } = batch.meta;
        sizeBytes += batch.bytes.byteLength;
        if (batches.length > 0 && (sizeBytes > read.maxBytes || from > read.lastOffset)) return batches;
        if (lastOffset >= read.upTo) return batches;
        batches.push({ firstOffset, lastOffset, kind: kindOf(batch, read.readsCommitted ? found : null), batch });
        from = lastOffset + 1;
      }
      if (from === before) break;
    }
    return batches;
  }

  /** The message for a failed read from this offset; null if the error code is sufficient. */
  describeError(error: ErrorName, from: number): string | null {
    const range = error === "CORRUPT_MESSAGE" && this.#log.damaged.find(({ upTo }) => upTo > from);
    return range ? describeNoGoodCopy(this.#partition.topicName, this.#partition.index, range) : null;
  }

  /** Starts the disk read that the next request would wait for. */
  readAhead(read: ShareRead): void {
    if (this.#windows.length === 0 || read.from >= read.upTo) return;
    const holds = new MemoryHolds();
    if (!this.#windowAt(read, read.from) && this.#readTail(read, read.from, 1, holds) === "cold")
      this.#readCold(read, read.from, Math.min(read.maxBytes, this.bytesOf(read.lastOffset + 1 - read.from)));
    holds.release();
  }

  /** Frees the read-ahead that lies entirely below the offset. */
  dropBelow(offset: number): void {
    for (const window of this.#windows) if (window.end <= offset) this.#drop(window);
  }

  close(): void {
    this.#isClosed = true;
    this.dropBelow(Infinity);
  }

  #find(read: ShareRead, from: number, bytes: number, holds: MemoryHolds): Found | "pending" | ErrorName {
    const window = this.#windowAt(read, from);
    if (window) {
      this.#cache.use(window);
      return window;
    }
    const found = this.#readTail(read, from, bytes, holds);
    if (found !== "cold") return found;
    const failed = this.#error;
    this.#error = null;
    if (failed?.from === from) return failed.error;
    this.#readCold(read, from, bytes);
    return "pending";
  }

  #windowAt({ upTo, readsCommitted }: ShareRead, from: number): Window | undefined {
    return this.#windows.find(
      (window) =>
        window.cleanings === this.#log.cleanings &&
        window.readsCommitted === readsCommitted &&
        window.from <= from &&
        // An empty result stays valid until the end of the deliverable records changes.
        (from < window.end || (window.batches.length === 0 && from === window.from && upTo === window.upTo)),
    );
  }

  #readTail(read: ShareRead, from: number, maxBytes: number, holds: MemoryHolds): Found | "cold" {
    const spec = { from: Offset(from), upTo: Offset(read.upTo), maxBytes, includesAborted: read.readsCommitted, holds };
    const found = this.#log.readTail(spec);
    if (found.kind === "out-of-range") return { batches: [] };
    return found.kind === "cold" ? "cold" : found;
  }

  #readCold({ upTo, readsCommitted }: ShareRead, from: number, wantedBytes: number): void {
    if (this.#isReading) return;
    this.#isReading = true;
    const holds = new MemoryHolds();
    const { cleanings } = this.#log;
    const maxBytes = Math.min(READ_AHEAD_BYTES_MAX, Math.max(READ_AHEAD_BYTES_MIN, 4 * wantedBytes));
    const spec = { from: Offset(from), upTo: Offset(upTo), maxBytes, includesAborted: readsCommitted, holds };
    this.#runtime.readCold(this.#log, spec, (result) => {
      this.#isReading = false;
      if (result.ok && !this.#isClosed) {
        const { batches, aborted = [] } = result;
        const end = (batches.at(-1)?.meta.lastOffset ?? from - 1) + 1;
        const sizeBytes = batches.reduce((sum, { bytes }) => sum + bytes.byteLength, 0);
        this.#add({ batches, aborted, from, end, upTo, readsCommitted, cleanings, sizeBytes, holds });
      } else holds.release();
      // If the log start offset has passed the read, the next one starts there.
      if (!result.ok && from >= this.#log.logStartOffset)
        this.#error = { from, error: fetchErrorOf(readErrorFor(this.#partition, result.error)) };
      this.#onRead();
    });
  }

  #add(window: Window): void {
    if (this.#windows.length >= WINDOWS_PER_READER) this.#drop(this.#windows[0]!);
    this.#cache.add(window, () => this.#drop(window));
    this.#windows.push(window);
  }

  #drop(window: Window): void {
    this.#windows = this.#windows.filter((other) => other !== window);
    this.#cache.remove(window);
  }
}

/** Share consumers treat OFFSET_OUT_OF_RANGE as fatal. */
function fetchErrorOf(error: ErrorName): ErrorName {
  return error === "OFFSET_OUT_OF_RANGE" ? "KAFKA_STORAGE_ERROR" : error;
}

/** The index of the first batch that ends at or above the offset. */
function indexOfOffset(batches: readonly Batch[], offset: number): number {
  let [low, high] = [0, batches.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (batches[middle]!.meta.lastOffset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

function kindOf({ meta }: Batch, committed: Found | null): LogBatch["kind"] {
  if (meta.isControl) return "control";
  const isAborted =
    meta.isTransactional &&
    committed?.aborted?.some(
      ({ producerId, firstOffset, lastOffset }) =>
        producerId === meta.producerId && firstOffset <= meta.baseOffset && meta.lastOffset <= lastOffset,
    );
  return isAborted ? "aborted" : "data";
}
