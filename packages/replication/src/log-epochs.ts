/** The two lookups that replication makes in a log's leader epoch cache (KIP-101, KIP-279). */
import type { PartitionLog } from "@vitrine/storage/log";
import type { DivergingEpoch } from "./types.ts";

/**
 * The newest epoch in the log, or -1. It never comes from a response, so an empty response cannot reset it
 * (KAFKA-15510).
 */
export function latestEpoch(log: PartitionLog): number {
  return log.epochs.latestEpoch;
}

/**
 * The largest epoch at or below the requested one, and its end: the start of the next epoch, or the log end. Both are
 * needed (KIP-279).
 */
export function endOfEpoch(log: PartitionLog, epoch: number): DivergingEpoch {
  return log.epochs.endOffsetFor(epoch, log.logEndOffset);
}
