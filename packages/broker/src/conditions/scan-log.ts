/** Reads a log in steps that are short enough for a turn. */
import { MemoryHolds, Offset } from "@vitrine/core";
import { ProtocolError } from "@vitrine/protocol";
import type { Batch, PartitionLog } from "@vitrine/storage/log";
import type { ColdRead, Runtime } from "../runtime/runtime.ts";

/** Work that spans turns. It yields each operation that it waits for, and throws ProtocolError if a read fails. */
export type Task<Result = void> = Generator<(resume: () => void) => void, Result, void>;

export function* resultOf<Result>(start: (onResult: (result: Result) => void) => void): Task<Result> {
  let result: Result;
  yield (resume) =>
    start((value) => {
      result = value;
      resume();
    });
  return result!;
}

const PIECE_BYTES = 1 << 20;
const STEP_BYTES = 4 * PIECE_BYTES;
const STEP_RECORDS = 4_096;

/**
 * Visits the batches of a range, except those known to be aborted, and advances `range.from`. A batch is stable if it
 * was read below the last stable offset. A range without an end is complete in the step that reaches the log's end.
 */
export function* scanLog(
  runtime: Pick<Runtime, "readCold">,
  log: PartitionLog,
  range: { from: number; readonly upTo: number },
  visit: (batch: Batch, isStable: boolean) => void,
): Task {
  let stepShare = 0;
  for (;;) {
    const from = Offset(Math.max(range.from, log.logStartOffset));
    const isStable = from < log.lastStableOffset;
    const upTo = Offset(Math.min(range.upTo, isStable ? log.lastStableOffset : log.logEndOffset));
    if (from >= upTo) return;
    const holds = new MemoryHolds();
    try {
      const spec = { from, upTo, maxBytes: PIECE_BYTES, includesAborted: isStable, isUnshared: true, holds };
      const tail = log.readTail(spec);
      const read =
        tail.kind === "batches" ? tail : yield* resultOf<ColdRead>((done) => runtime.readCold(log, spec, done));
      if ("error" in read) {
        if (from < log.logStartOffset) continue;
        throw new ProtocolError(read.reason);
      }
      if (read.batches.length === 0) range.from = upTo;
      const aborted = Map.groupBy(read.aborted ?? [], ({ producerId }) => producerId);
      for (const batch of read.batches) {
        if (stepShare >= 1) {
          yield (resume) => resume();
          stepShare = 0;
        }
        const { producerId, lastOffset: offset, recordCount, sizeBytes } = batch.meta;
        if (
          !aborted.get(producerId)?.some(({ firstOffset, lastOffset }) => firstOffset <= offset && offset < lastOffset)
        )
          visit(batch, isStable);
        range.from = offset + 1;
        stepShare += recordCount / STEP_RECORDS + sizeBytes / STEP_BYTES;
      }
    } finally {
      holds.release();
    }
  }
}
