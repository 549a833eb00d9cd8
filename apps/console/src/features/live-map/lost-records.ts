import type { LeaderEvent, LeaderEpochs } from "@vitrine/api";
import type { LostRecords } from "./leader-moves.ts";

/** The start offset of a leader epoch; null if the leader's epochs do not go back that far. */
export function startOfEpoch({ epochs }: LeaderEpochs, epoch: number): number | null {
  if (epochs === null) return null;
  const known = epochs.toSorted((a, b) => a.epoch - b.epoch);
  const next = known.find((one) => one.epoch >= epoch);
  // Nothing was written in this epoch, so it starts at the log end.
  if (next === undefined) return known.at(-1)?.end_offset ?? null;
  return next.epoch === epoch || next !== known[0] ? next.start_offset : null;
}

/**
 * Counts the records lost in leader changes: those between a new epoch's start offset and the previous high watermark.
 */
export function lostRecords(
  moves: readonly LeaderEvent[],
  lookup: {
    /** The partition's high watermark before the leader change. */
    readonly highWatermarkBefore: (move: LeaderEvent) => number | null;
    readonly epochsOf: (move: LeaderEvent) => LeaderEpochs | undefined;
  },
): LostRecords {
  let lost = 0;
  for (const move of moves) {
    if (move.leader < 0) continue;
    const readable = lookup.highWatermarkBefore(move);
    if (readable === 0) continue;
    const epochs = lookup.epochsOf(move);
    const start = epochs === undefined ? null : startOfEpoch(epochs, move.epoch);
    if (readable === null || start === null) return null;
    lost += Math.max(0, readable - start);
  }
  return lost;
}
