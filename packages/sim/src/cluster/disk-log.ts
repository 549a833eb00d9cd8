/** The on-disk state of one log, and how each operation changes it. */
import { invariant, Offset } from "@vitrine/core";
import {
  abortedAfter,
  type AbortedTransaction,
  type Batch,
  type EpochEntry,
  type LogDescriptor,
  type LogKey,
  type LogOp,
  type ProducerEntry,
  type ReadSpec,
  replaced,
} from "@vitrine/log";

export interface DiskLog {
  descriptor: LogDescriptor;
  logStartOffset: Offset;
  logEndOffset: Offset;
  highWatermark: Offset;
  cleanedTo: Offset;
  cleanings: number;
  batches: Batch[];
  epochs: readonly EpochEntry[];
  producers: Map<number, ProducerEntry>;
  aborted: readonly AbortedTransaction[];
}

export function newDiskLog(descriptor: LogDescriptor): DiskLog {
  return {
    descriptor,
    logStartOffset: Offset(0),
    logEndOffset: Offset(0),
    highWatermark: Offset(0),
    cleanedTo: Offset(0),
    cleanings: 0,
    batches: [],
    epochs: [],
    producers: new Map(),
    aborted: [],
  };
}

export function countOf(log: DiskLog): { sizeBytes: number; maxTimestampMs: number } {
  return {
    sizeBytes: log.batches.reduce((sum, batch) => sum + batch.bytes.length, 0),
    maxTimestampMs: log.batches.reduce((max, batch) => Math.max(max, batch.facts.maxTimestampMs), -1),
  };
}

type ChangeOp = Extract<LogOp, { key: LogKey }>;

export function change(log: DiskLog, op: ChangeOp): void {
  log.aborted = abortedAfter(log.aborted, op);
  switch (op.type) {
    case "append":
      invariant(
        op.batch.facts.baseOffset >= log.logEndOffset,
        `the disk got a batch at ${op.batch.facts.baseOffset}, below ${log.logEndOffset}`,
      );
      log.batches.push(op.batch);
      log.logEndOffset = Offset(op.batch.facts.lastOffset + 1);
      return;
    case "truncate":
      log.batches = log.batches.filter((batch) => batch.facts.lastOffset < op.offset);
      log.logEndOffset = op.offset;
      log.logStartOffset = op.logStartOffset;
      if (log.cleanedTo > op.offset) log.cleanedTo = op.offset;
      return;
    case "restart":
      log.batches = [];
      log.logStartOffset = op.offset;
      log.logEndOffset = op.offset;
      log.highWatermark = op.offset;
      if (log.cleanedTo > op.offset) log.cleanedTo = op.offset;
      return;
    case "replace":
      log.batches = replaced(log.batches, op);
      return;
    case "cleaned-to":
      log.cleanedTo = op.offset;
      log.cleanings = op.cleanings;
      return;
    case "log-start":
      log.logStartOffset = op.offset;
      log.batches = log.batches.filter((batch) => batch.facts.lastOffset >= op.offset);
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
    case "aborted":
    case "remove":
      return;
  }
}

/** What a read gives: at least one batch, however large. */
export function select(batches: readonly Batch[], spec: ReadSpec): Batch[] {
  const selected: Batch[] = [];
  let bytes = 0;
  for (const batch of batches) {
    if (batch.facts.lastOffset < spec.from) continue;
    if (batch.facts.lastOffset >= spec.upTo) break;
    bytes += batch.bytes.length;
    if (selected.length > 0 && bytes > spec.maxBytes) break;
    selected.push(batch);
  }
  return selected;
}
