/** Reads and timestamp searches that begin on disk. They continue in the log's tail if the disk has no result. */
import { Offset } from "@vitrine/core";
import { abortedAmong, byFirstOffset } from "../producers/aborted-transactions.ts";
import type { AbortedTransaction, Batch, OffsetRange } from "../types.ts";
import type { DiskReport, LogDisk } from "./log-disk.ts";
import type { LogEvent, ReadSpec } from "../partition-log.ts";
import type { QueuedLog } from "./queued-log.ts";

/**
 * A cold read in progress. The disk reads only below `diskUpTo`. Later batches were in memory when the read started,
 * but may have been evicted since.
 */
interface PendingRead {
  readonly log: QueuedLog;
  readonly spec: ReadSpec;
  readonly diskUpTo: Offset;
  /** The aborted transactions that were in memory when the read started; null if they were not requested. */
  readonly aborted: readonly AbortedTransaction[] | null;
}

interface PendingSearch {
  readonly log: QueuedLog;
  readonly timestampMs: number;
  readonly range: OffsetRange;
  readonly diskUpTo: Offset;
}

export class ColdReads {
  readonly #disk: LogDisk;
  readonly #listener: (event: LogEvent) => void;
  readonly #reads = new Map<number, PendingRead>();
  readonly #finds = new Map<number, PendingSearch>();

  constructor(disk: LogDisk, listener: (event: LogEvent) => void) {
    this.#disk = disk;
    this.#listener = listener;
  }

  read(id: number, log: QueuedLog, spec: ReadSpec): void {
    // Do not read the tail's offsets from disk, where pending writes may still change them.
    const diskUpTo = spec.upTo < log.tail.start ? spec.upTo : log.tail.start;
    this.#reads.set(id, { log, spec, diskUpTo, aborted: spec.includesAborted ? log.recentAborted(spec) : null });
    this.#disk.read(id, log.descriptor.key, { ...spec, upTo: diskUpTo });
  }

  find(id: number, log: QueuedLog, timestampMs: number, range: OffsetRange): void {
    const diskUpTo = range.upTo < log.tail.start ? range.upTo : log.tail.start;
    this.#finds.set(id, { log, timestampMs, range, diskUpTo });
    this.#disk.findTimestamp(id, log.descriptor.key, timestampMs, { from: range.from, upTo: diskUpTo });
  }

  /** An empty result means an offset gap from DeleteRecords or compaction, so the read continues at `diskUpTo`. */
  onRead({ id, batches, aborted = [] }: DiskReport & { readonly type: "read" }): void {
    const pending = this.#reads.get(id);
    this.#reads.delete(id);
    if (pending && batches.length === 0 && pending.diskUpTo < pending.spec.upTo) {
      const { log, diskUpTo } = pending;
      const spec = { ...pending.spec, from: diskUpTo };
      if (diskUpTo < log.tail.start) this.read(id, log, spec);
      else this.#listener({ type: "read", id, ...log.readMemory(spec) });
      return;
    }
    // Drop batches that an unclean truncation removed during the read.
    const end = pending?.log.logEndOffset ?? Infinity;
    const isComplete = batches.every((batch) => batch.meta.lastOffset < end);
    const left = isComplete ? batches : batches.filter((batch) => batch.meta.lastOffset < end);
    if (!pending?.aborted) return this.#listener({ type: "read", id, batches: left });
    const all = joined(aborted, pending.aborted).filter(({ lastOffset }) => lastOffset < end);
    const known = abortedAmong(all, pending.spec.from, left);
    this.#listener({ type: "read", id, batches: left, aborted: byFirstOffset(known) });
  }

  onFound(id: number, batch: Batch | null): void {
    const pending = this.#finds.get(id);
    this.#finds.delete(id);
    if (pending && batch === null && pending.diskUpTo < pending.range.upTo) {
      const { log, timestampMs, range, diskUpTo } = pending;
      if (diskUpTo < log.tail.start) this.find(id, log, timestampMs, range);
      else this.#listener({ type: "found", id, batch: log.tail.findTimestamp(timestampMs, range.from, range.upTo) });
      return;
    }
    this.#listener({ type: "found", id, batch });
  }

  onFailed(id: number): void {
    // Timestamp searches also fail with this report.
    this.#reads.delete(id);
    this.#finds.delete(id);
  }
}

/** Merges both lists without duplicates. The in-memory list has the newer transactions. */
function joined(onDisk: readonly AbortedTransaction[], inMemory: readonly AbortedTransaction[]): AbortedTransaction[] {
  const from = inMemory[0]?.lastOffset ?? Infinity;
  return [...onDisk.filter(({ lastOffset }) => lastOffset < from), ...inMemory];
}
