/** One log of an in-memory or simulated disk, and how each operation changes it. */
import { invariant, Offset } from "@vitrine/core";
import type { LogDescriptor, LogKey, ReadSpec } from "../partition-log.ts";
import { abortedAfter } from "../producers/aborted-transactions.ts";
import type { ProducerEntry } from "../producers/producer-entry.ts";
import type { EpochEntry } from "../store/epoch-cache.ts";
import type { LoadedLog, LogOp } from "../store/log-op.ts";
import type { ArrivalMark, AbortedTransaction, Batch, OffsetRange, StoredLeaderWrites } from "../types.ts";
import { replaced } from "./memory-cleaner.ts";
import { rangesWithin, withoutRange } from "../store/offset-ranges.ts";
import type { StoredProducerBlock } from "../producers/producer-block.ts";

export interface StoredLog {
  descriptor: LogDescriptor;
  logStartOffset: Offset;
  logEndOffset: Offset;
  highWatermark: Offset;
  cleanedTo: Offset;
  purgedTo: Offset;
  arrivals?: readonly ArrivalMark[];
  leaderWrites?: StoredLeaderWrites;
  cleanings: number;
  batches: Batch[];
  epochs: readonly EpochEntry[];
  producers: Map<number, ProducerEntry>;
  producerBlocks: readonly StoredProducerBlock[];
  aborted: readonly AbortedTransaction[];
  /** Injected damage: the batches in these ranges cannot be read. */
  damaged: readonly OffsetRange[];
}

export function emptyStoredLog(descriptor: LogDescriptor): StoredLog {
  return {
    descriptor,
    logStartOffset: Offset(0),
    logEndOffset: Offset(0),
    highWatermark: Offset(0),
    cleanedTo: Offset(0),
    purgedTo: Offset(0),
    cleanings: 0,
    batches: [],
    epochs: [],
    producers: new Map(),
    producerBlocks: [],
    aborted: [],
    damaged: [],
  };
}

export function storedLogSize(log: StoredLog): { sizeBytes: number; maxTimestampMs: number } {
  return {
    sizeBytes: log.batches.reduce((sum, batch) => sum + batch.bytes.length, 0),
    maxTimestampMs: log.batches.reduce((max, batch) => Math.max(max, batch.meta.maxTimestampMs), -1),
  };
}

export function loadedLog(log: StoredLog): LoadedLog {
  const { descriptor, logStartOffset, logEndOffset, highWatermark, cleanedTo, cleanings, epochs } = log;
  const producers = [...log.producers.values()];
  return {
    descriptor,
    logStartOffset,
    logEndOffset,
    highWatermark,
    cleanedTo,
    purgedTo: Offset(Math.min(log.purgedTo, logEndOffset)),
    arrivals: log.arrivals,
    leaderWrites: log.leaderWrites,
    cleanings,
    epochs,
    producers,
    producerBlocks: log.producerBlocks,
    ...storedLogSize(log),
  };
}

export function applyLogOp(log: StoredLog, op: Extract<LogOp, { key: LogKey }>): void {
  log.aborted = abortedAfter(log.aborted, op);
  switch (op.type) {
    case "append":
      invariant(
        op.batch.meta.baseOffset >= log.logEndOffset,
        `the disk got a batch at ${op.batch.meta.baseOffset}, below ${log.logEndOffset}`,
      );
      log.batches.push(op.batch);
      log.logEndOffset = Offset(op.batch.meta.lastOffset + 1);
      return;
    case "truncate":
      log.batches = log.batches.filter((batch) => batch.meta.lastOffset < op.offset);
      log.logEndOffset = op.offset;
      log.logStartOffset = op.logStartOffset;
      if (log.highWatermark > op.offset) log.highWatermark = op.offset;
      log.damaged = rangesWithin(log.damaged, 0, op.offset);
      if (log.cleanedTo > op.offset) log.cleanedTo = op.offset;
      return;
    case "restart":
      log.batches = [];
      log.damaged = [];
      log.logStartOffset = op.offset;
      log.logEndOffset = op.offset;
      log.highWatermark = op.offset;
      if (log.cleanedTo > op.offset) log.cleanedTo = op.offset;
      return;
    case "replace":
      log.batches = replaced(log.batches, op);
      log.damaged = withoutRange(log.damaged, op);
      return;
    case "cleaned-to":
      log.cleanedTo = op.offset;
      log.purgedTo = op.purgedTo;
      log.cleanings = op.cleanings;
      return;
    case "arrivals":
      log.arrivals = op.marks;
      return;
    case "leader-writes":
      log.leaderWrites = op.writes;
      return;
    case "log-start":
      log.logStartOffset = op.offset;
      log.batches = log.batches.filter((batch) => batch.meta.lastOffset >= op.offset);
      log.damaged = rangesWithin(log.damaged, op.offset, Infinity);
      return;
    case "high-watermark":
      log.highWatermark = op.offset;
      return;
    case "epochs":
      log.epochs = [...op.entries];
      return;
    case "producers":
      for (const entry of op.changed) log.producers.set(entry.producerId, entry);
      for (const id of op.removed) log.producers.delete(id);
      return;
    case "producer-blocks":
      log.producerBlocks = op.blocks;
      return;
    case "aborted":
    case "remove":
      return;
  }
}

/** The result of a read: at least one batch with records, however large. */
export function selectBatches(batches: readonly Batch[], spec: ReadSpec): Batch[] {
  const selected: Batch[] = [];
  let bytes = 0;
  for (const batch of batches) {
    if (batch.meta.lastOffset < spec.from) continue;
    if (batch.meta.lastOffset >= spec.upTo) break;
    bytes += batch.bytes.length;
    if (bytes > spec.maxBytes && selected.some(({ meta }) => meta.recordCount > 0)) break;
    selected.push(batch);
  }
  return selected;
}
