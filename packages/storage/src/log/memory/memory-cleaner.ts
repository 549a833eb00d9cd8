/** Compaction for the in-memory disk, which stores its batches in an array. */
import type { Offset } from "@vitrine/core";
import { abortedIn } from "../producers/aborted-transactions.ts";
import type { DiskReport } from "../store/log-disk.ts";
import { type CleanRequest, CleaningRun } from "../compaction/cleaning-run.ts";
import type { RecordFormat } from "../compaction/compaction.ts";
import type { LogOp } from "../store/log-op.ts";
import { SegmentSplitter, type Survey, type SurveySpec } from "../compaction/virtual-segments.ts";
import type { AbortedTransaction, Batch } from "../types.ts";

/** The batches after a `replace` operation. */
export function replaced(batches: readonly Batch[], op: Extract<LogOp, { type: "replace" }>): Batch[] {
  const before = batches.filter(({ meta }) => meta.lastOffset < op.from);
  const after = batches.filter(({ meta }) => meta.lastOffset >= op.upTo);
  return [...before, ...op.batches, ...after];
}

/** Segments of an array of batches. */
export function surveyOf(batches: readonly Batch[], spec: SurveySpec): Survey {
  const splitter = new SegmentSplitter(spec);
  for (const { meta, bytes } of batches) {
    if (meta.lastOffset < spec.from || meta.lastOffset >= spec.upTo) continue;
    const { baseOffset, lastOffset, maxTimestampMs } = meta;
    if (!splitter.add({ baseOffset, lastOffset, maxTimestampMs, sizeBytes: bytes.byteLength })) break;
  }
  return splitter.result();
}

interface CleanableLog {
  readonly batches: readonly Batch[];
  readonly aborted: readonly AbortedTransaction[];
}

const EMPTY: CleanableLog = { batches: [], aborted: [] };

export class MemoryCleaner {
  readonly #format: RecordFormat | null;
  #run: { readonly number: number; readonly run: CleaningRun } | null = null;

  /** Without a format nothing can be compacted. */
  constructor(format: RecordFormat | null) {
    this.#format = format;
  }

  /** Computes the next step from the currently stored batches. A removed log is empty. */
  step(id: number, log: CleanableLog = EMPTY, { run: number, plan, from, approved }: CleanRequest): DiskReport {
    if (!this.#format)
      return { type: "clean-failed", id, error: "KAFKA_STORAGE_ERROR", reason: "this disk cannot decode records" };
    if (this.#run?.number !== number) this.#run = { number, run: new CleaningRun(plan, this.#format) };
    try {
      const read = (readFrom: Offset, upTo: Offset, maxBytes: number, maxBatches: number) => {
        const found: Batch[] = [];
        let bytes = 0;
        for (const batch of log.batches) {
          if (batch.meta.lastOffset < readFrom) continue;
          if (batch.meta.lastOffset >= upTo || found.length >= maxBatches) break;
          bytes += batch.bytes.byteLength;
          if (found.length > 0 && bytes > maxBytes) break;
          found.push(batch);
        }
        return found;
      };
      const aborted = (start: Offset, end: Offset) => abortedIn(log.aborted, start, end);
      const step = this.#run.run.step(from, { batches: read, aborted }, { approved });
      return { type: "cleaned", id, step };
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      return { type: "clean-failed", id, error: "INVALID_RECORD", reason };
    }
  }
}
