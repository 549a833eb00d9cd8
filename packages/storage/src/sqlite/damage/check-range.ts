/** Verifies a log's stored data in bounded steps. The scrub, the start-up and offline checks share it. */
import { unlessDamaged } from "../disk/disk-errors.ts";
import { DamagedRange, type FileExtent } from "../reading/extent-reader.ts";
import type { ReadFiles } from "../reading/read-files.ts";
import type { ReadFile } from "../reading/read-statements.ts";
import type { CheckRequest, CheckStep } from "../transfer/messages.ts";
import { isIntact } from "./row-checksums.ts";

/** Larger tables are checked only by the ranges that are read, so that a step stays short. */
const WHOLE_TABLE_ROWS_MAX = 20_000;
const abortedTables = new WeakMap<ReadFile, boolean>();

/** Checks from `from` until it finds damage or has read `maxBytes`. The range is done when `next` reaches `upTo`. */
export function checkRange(
  files: ReadFiles,
  request: Pick<CheckRequest, "partitionId" | "extents" | "from" | "upTo" | "maxBytes" | "stopAt">,
): CheckStep {
  const { partitionId, extents, from, maxBytes, stopAt = Infinity } = request;
  const last = extents.at(-1);
  const upTo = last ? Math.min(request.upTo, files.reader(partitionId, last).endOffset) : from;
  let bytes = 0;
  try {
    for (const extent of extents) {
      if (extent.fromOffset >= stopAt) return { next: Math.min(stopAt, upTo), upTo, bytes };
      const reader = files.reader(partitionId, extent);
      const start = Math.max(from, extent.fromOffset);
      let next = start;
      for (const row of reader.batches(from, upTo)) {
        bytes += row.size_bytes;
        next = row.last_offset + 1;
        if (bytes >= maxBytes) break;
      }
      reader.aborted(start, next).forEach(() => {});
      if (start === extent.fromOffset && next > start && !hasIntactAbortedTable(files, extent))
        throw new DamagedRange(extent, start, reader.endOffset, "the table of aborted transactions is corrupt");
      if (bytes >= maxBytes) return { next, upTo, bytes };
    }
    return { next: upTo, upTo, bytes };
  } catch (error) {
    if (!(error instanceof DamagedRange)) throw error;
    return { next: Math.max(from + 1, error.damage.range.upTo), upTo, bytes, damage: error.damage };
  }
}

/** A row with a damaged key is not found by a search for its range. */
function hasIntactAbortedTable(files: ReadFiles, { path, abortedFrom }: FileExtent): boolean {
  const file = files.open(path);
  if (abortedFrom === Infinity || !file.aborted) return true;
  const check = () => {
    const rows = file.db
      .prepare<[number], object>("SELECT * FROM aborted_transactions LIMIT ?")
      .all(WHOLE_TABLE_ROWS_MAX);
    if (!rows.every((row) => isIntact("aborted_transactions", row))) return false;
    return (
      rows.length === WHOLE_TABLE_ROWS_MAX ||
      file.db.pragma("quick_check(aborted_transactions)", { simple: true }) === "ok"
    );
  };
  if (!abortedTables.has(file)) abortedTables.set(file, unlessDamaged(check) ?? false);
  return abortedTables.get(file)!;
}
