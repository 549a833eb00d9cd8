/** Finds where retention moves a log's start. Damage never makes it delete more, and does not stop it (DF5). */
import { statSync } from "node:fs";
import { isUnexpired } from "@vitrine/storage/log";
import { unlessDamaged } from "../disk/disk-errors.ts";
import type { Damage, SizeRetentionRequest, TimeRetentionRequest } from "../transfer/messages.ts";
import { DamagedRange, type FileExtent } from "./extent-reader.ts";
import type { ReadFiles } from "./read-files.ts";
import { floorOf } from "./read-statements.ts";

interface RetentionResult {
  readonly offset: number | null;
  readonly damage?: Damage | undefined;
}

/** Size-based retention: finds the latest batch from which the rest of the log still has at least `bytes`. */
export function findSizeRetentionOffset(
  files: ReadFiles,
  { partitionId, extents, from, bytes }: SizeRetentionRequest,
): RetentionResult {
  let retained = 0;
  for (const extent of extents.toReversed()) {
    const reader = files.reader(partitionId, extent);
    const { sizeBytes } = reader;
    if (sizeBytes !== null && (sizeBytes === 0 || retained + sizeBytes < bytes)) {
      retained += sizeBytes;
      continue;
    }
    const at = Math.max(extent.fromOffset, from);
    const isFirst = extent === extents[0];
    // The extent's batch sizes cannot be trusted, so all of it is retained.
    if (!reader.isComplete)
      return {
        offset: isFirst || sizeBytes === null ? null : at,
        damage: damageIn(() => reader.entries(at, Infinity).forEach(() => {})),
      };
    const file = files.open(extent.path, extent.isSealed);
    const until = Math.min(extent.untilOffset, Number.MAX_SAFE_INTEGER);
    let offset: number | null = null;
    let hasOlder = !isFirst;
    for (const row of file.sizesBackwards.iterate(partitionId, floorOf(file, partitionId, at), at, until)) {
      hasOlder ||= offset !== null;
      if (offset !== null) break;
      retained += row.size_bytes;
      if (retained >= bytes) offset = row.base_offset;
    }
    if (offset === null) continue;
    // The offset came from the index alone, so verify it against the table.
    const found = offset;
    const entry = unlessDamaged(() => file.entries.get(partitionId, found, found, found + 1));
    if (typeof entry?.leader_epoch !== "number") return { offset: isFirst ? null : at };
    return { offset: hasOlder ? found : null };
  }
  return { offset: null };
}

/** Time-based retention: finds the first unexpired batch, or the end of the last batch. */
export function findTimeRetentionOffset(files: ReadFiles, request: TimeRetentionRequest): RetentionResult {
  const { partitionId, extents, from, sinceMs } = request;
  let end: number | null = null;
  let damage: Damage | undefined;
  for (const extent of extents) {
    const expiredEnd = unlessDamaged(() => endIfExpired(files, request, extent));
    if (expiredEnd !== null) {
      end = expiredEnd;
      continue;
    }
    try {
      const hasCorrectTimestamps = unlessDamaged(() => files.open(extent.path, extent.isSealed).hasCorrectTimestamps);
      for (const row of files.reader(partitionId, extent).entries(from, Infinity)) {
        if (!hasCorrectTimestamps || isUnexpired(row.max_timestamp_ms, sinceMs))
          return { offset: end === null ? null : row.base_offset, damage };
        end = row.last_offset + 1;
      }
    } catch (error) {
      if (!(error instanceof DamagedRange)) throw error;
      ({ damage } = error);
      if (!isOld(extent, sinceMs)) break;
      end = extent.untilOffset;
    }
  }
  return { offset: end, damage };
}

/** A segment's newest timestamp has a checksum, so the batches of an expired one need no check of their own. */
function endIfExpired(
  files: ReadFiles,
  { partitionId, sinceMs }: TimeRetentionRequest,
  extent: FileExtent,
): number | null {
  const { fromOffset, untilOffset, maxTimestampMs } = extent;
  if (maxTimestampMs < 0 || maxTimestampMs >= sinceMs) return null;
  const file = files.open(extent.path, extent.isSealed);
  const range = [partitionId, floorOf(file, partitionId, fromOffset), fromOffset, untilOffset] as const;
  if (!file.hasCorrectTimestamps || file.firstUnexpired.get(...range, sinceMs, -sinceMs)) return null;
  return file.lastEntry.get(...range)?.last_offset === untilOffset - 1 ? untilOffset : null;
}

/**
 * Decides without reading batches. If they have no timestamps, the file's modification time bounds their append time.
 */
function isOld({ path, maxTimestampMs }: FileExtent, sinceMs: number): boolean {
  if (maxTimestampMs >= 0) return maxTimestampMs < sinceMs;
  return (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity) < sinceMs;
}

function damageIn(read: () => void): Damage | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    if (!(error instanceof DamagedRange)) throw error;
    return error.damage;
  }
}
