/** Finds where retention moves a log's start. Damage never makes it delete more, and does not stop it (DF5). */
import { statSync } from "node:fs";
import { isYoung } from "@vitrine/log";
import { unlessDamaged } from "../disk/disk-errors.ts";
import type { Damage, KeptRequest, YoungRequest } from "../transfer/messages.ts";
import { DamagedRange, type Place } from "./place-reader.ts";
import type { ReadFiles } from "./read-files.ts";
import { floorOf } from "./read-statements.ts";

interface RetentionResult {
  readonly offset: number | null;
  readonly damage?: Damage | undefined;
}

/** The newest batch from which the log still holds the bytes. */
export function findKept(files: ReadFiles, { partitionId, places, from, bytes }: KeptRequest): RetentionResult {
  let kept = 0;
  for (const place of places.toReversed()) {
    const reader = files.reader(partitionId, place);
    const { sizeBytes } = reader;
    if (sizeBytes !== null && (sizeBytes === 0 || kept + sizeBytes < bytes)) {
      kept += sizeBytes;
      continue;
    }
    const at = Math.max(place.fromOffset, from);
    const isFirst = place === places[0];
    // Its sizes cannot be trusted, so it stays as a whole.
    if (!reader.isComplete)
      return {
        offset: isFirst || sizeBytes === null ? null : at,
        damage: damageIn(() => reader.entries(at, Infinity).forEach(() => {})),
      };
    const file = files.open(place.path);
    const until = Math.min(place.untilOffset, Number.MAX_SAFE_INTEGER);
    let offset: number | null = null;
    let hasOlder = !isFirst;
    for (const row of file.sizesBackwards.iterate(partitionId, floorOf(file, partitionId, at), at, until)) {
      hasOlder ||= offset !== null;
      if (offset !== null) break;
      kept += row.size_bytes;
      if (kept >= bytes) offset = row.base_offset;
    }
    if (offset === null) continue;
    // The sizes add up, but the offset is so far only the index's.
    const found = offset;
    const entry = unlessDamaged(() => file.entries.get(partitionId, found, found, found + 1));
    if (typeof entry?.leader_epoch !== "number") return { offset: isFirst ? null : at };
    return { offset: hasOlder ? found : null };
  }
  return { offset: null };
}

/** The first batch that is young enough, or the end of the last batch. */
export function findYoung(files: ReadFiles, request: YoungRequest): RetentionResult {
  const { partitionId, places, from, sinceMs } = request;
  let end: number | null = null;
  let damage: Damage | undefined;
  for (const place of places) {
    const expiredEnd = unlessDamaged(() => endIfExpired(files, request, place));
    if (expiredEnd !== null) {
      end = expiredEnd;
      continue;
    }
    try {
      const hasTrueTimes = unlessDamaged(() => files.open(place.path).hasTrueTimes);
      for (const row of files.reader(partitionId, place).entries(from, Infinity)) {
        if (!hasTrueTimes || isYoung(row.max_timestamp_ms, sinceMs))
          return { offset: end === null ? null : row.base_offset, damage };
        end = row.last_offset + 1;
      }
    } catch (error) {
      if (!(error instanceof DamagedRange)) throw error;
      ({ damage } = error);
      if (!isOld(place, sinceMs)) break;
      end = place.untilOffset;
    }
  }
  return { offset: end, damage };
}

/** A segment's newest timestamp has a checksum, so the batches of an expired one need no check of their own. */
function endIfExpired(files: ReadFiles, { partitionId, sinceMs }: YoungRequest, place: Place): number | null {
  const { fromOffset, untilOffset, maxTimestampMs } = place;
  if (maxTimestampMs < 0 || maxTimestampMs >= sinceMs) return null;
  const file = files.open(place.path);
  const range = [partitionId, floorOf(file, partitionId, fromOffset), fromOffset, untilOffset] as const;
  if (!file.hasTrueTimes || file.firstYoung.get(...range, sinceMs, -sinceMs)) return null;
  return file.lastPlace.get(...range)?.last_offset === untilOffset - 1 ? untilOffset : null;
}

/** Without reading its batches. Those without a timestamp are as old as their append, so not younger than the file. */
function isOld({ path, maxTimestampMs }: Place, sinceMs: number): boolean {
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
