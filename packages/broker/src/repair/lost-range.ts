/** Replaces offsets that no replica has, without exposing the aborted records before them (DR8). */
import { Offset } from "@vitrine/core";
import type { AbortedTransaction, OffsetRange, PartitionLog } from "@vitrine/storage/log";
import { buildControlBatch, buildEmptyBatch } from "@vitrine/protocol";
import { splitBatches } from "@vitrine/protocol/batch";
import type { Runtime } from "../runtime/runtime.ts";

/** Finds the aborted transactions that start before a damaged range and end in it; null if that is unreadable too. */
export function findLostAborts(
  runtime: Runtime,
  log: PartitionLog,
  onFound: (aborted: readonly AbortedTransaction[] | null) => void,
): void {
  const ranges = log.damaged.filter(({ from }) => from > log.logStartOffset);
  const found: AbortedTransaction[] = [];
  const next = () => {
    const range = ranges.shift();
    if (!range) return onFound(found);
    const spec = { from: Offset(range.from - 1), upTo: range.from, maxBytes: 1, includesAborted: true };
    runtime.readCold(log, spec, (read) => {
      if (!read.ok) return onFound(null);
      found.push(...endingIn(range, read.aborted ?? []));
      next();
    });
  };
  next();
}

export function giveUpRange(log: PartitionLog, range: OffsetRange, lostAborts: readonly AbortedTransaction[]): void {
  const aborted = endingIn(range, lostAborts).toSorted((a, b) => a.lastOffset - b.lastOffset);
  const batches = aborted.map(({ producerId, lastOffset: baseOffset }) => {
    const producerEpoch = log.producers.get(producerId)?.producerEpoch ?? 0;
    const options = { baseOffset, leaderEpoch: log.epochs.epochAt(baseOffset), producerId, producerEpoch };
    return buildControlBatch([{ type: "ABORT", coordinatorEpoch: 0 }], 0, { ...options, isTransactional: true });
  });
  // Followers and consumers could not pass a gap at the end of the log without a last batch.
  const lastOffset = range.upTo - 1;
  if (aborted.at(-1)?.lastOffset !== lastOffset)
    batches.push(buildEmptyBatch(lastOffset, log.epochs.epochAt(lastOffset)));
  log.repair(
    range,
    batches.flatMap((bytes) => splitBatches(bytes).batches),
    aborted,
  );
}

function endingIn({ from, upTo }: OffsetRange, aborted: readonly AbortedTransaction[]): AbortedTransaction[] {
  return aborted.filter(({ lastOffset }) => lastOffset >= from && lastOffset < upTo);
}
