/** Finds the batches that may contain a key: with each file's key index, else with one in memory, else by a scan. */
import { rmSync } from "node:fs";
import { Offset } from "@vitrine/core";
import type { KeyMatches, OffsetRange } from "@vitrine/storage/log";
import { eachKeyHash, ProtocolError } from "@vitrine/protocol";
import { keyIndexPath } from "../files/file-names.ts";
import { findDamage } from "../reading/find-damage.ts";
import { DamagedKeyIndex, KeyIndex } from "./key-index.ts";
import type { BatchOffsets, RecentKeys } from "./recent-keys.ts";
import type { KeyMessage } from "../transfer/messages.ts";
import { CorruptData, isDamage } from "../disk/disk-errors.ts";
import type { FileExtent } from "../reading/extent-reader.ts";
import type { ReadFiles } from "../reading/read-files.ts";
import { type BatchRow, floorOf } from "../reading/read-statements.ts";

/** Maximum bytes read per request. A lookup has one for each partition, and compaction shares their thread (L113). */
export const SCANNED_BYTES_MAX = 1024 * 1024;
/** Probing an index reads at least its header and one page. */
export const PROBE_BYTES = 8192;
const SPANS_MAX = 1_000;
/** A search reads a span as a whole, so a long one would have it read batches that it does not need. */
const MERGED_OFFSETS_MAX = 256;

interface OffsetRow {
  readonly partition_id: number;
  readonly base_offset: number;
  readonly last_offset: number;
}

/** Adds the files in which it had no key index to `unindexed`. */
export function findKey(
  files: ReadFiles,
  recent: RecentKeys,
  message: KeyMessage,
  unindexed = new Set<number>(),
): KeyMatches {
  const { partitionId, search } = message;
  const isNewest = search.order === "newest";
  const found = new FoundSpans(message);
  let scannedBytes = 0;
  const scanUntilFull = (extent: FileExtent) => {
    for (const row of batchesOf(files, message, extent)) {
      if (mayHold(row, search.hash)) found.add(row);
      found.reach(row, false);
      scannedBytes += row.size_bytes;
      if (found.isFull || scannedBytes >= SCANNED_BYTES_MAX) return true;
    }
    return false;
  };
  for (const extent of isNewest ? message.extents.toReversed() : message.extents) {
    if (extent.untilOffset <= search.from || extent.fromOffset >= search.upTo) continue;
    if (scannedBytes >= SCANNED_BYTES_MAX) return found.result;
    scannedBytes += PROBE_BYTES;
    const rows = indexedRows(extent.path, partitionId, search.hash);
    const reader = files.reader(partitionId, extent);
    if (rows !== null) {
      for (const row of reader.locating(search.from, search.upTo, () => liveRows(files, message, extent, rows))) {
        found.add(row);
        found.reach(row, true);
        if (found.isFull) return found.result;
      }
      found.reachEndOf(extent, true);
      continue;
    }
    if (search.contentVersion !== undefined) unindexed.add(extent.fileNo);
    const run = search.contentVersion === undefined ? null : recent.runOf(message.key, search.contentVersion, extent);
    const [from, upTo] = [Math.max(extent.fromOffset, search.from), Math.min(extent.untilOffset, search.upTo)];
    if (run !== null && (run.upTo >= upTo || recent.makeRoom())) {
      const wasIndexed = run.upTo > from;
      scannedBytes += run.extend(reader, upTo, SCANNED_BYTES_MAX - scannedBytes);
      if (!run.isBroken) {
        // The next request continues the index.
        if (run.upTo < upTo) return found.result;
        for (const batch of run.find(search.hash, from, upTo, isNewest)) {
          found.add(batch);
          found.reach(batch, wasIndexed);
          if (found.isFull) return found.result;
        }
        found.reachEndOf(extent, wasIndexed);
        continue;
      }
    }
    if (!reader.isComplete) reader.entries(search.from, search.upTo).forEach(() => {});
    if (reader.locating(search.from, search.upTo, () => scanUntilFull(extent))) return found.result;
    found.reachEndOf(extent, false);
  }
  return found.completeResult;
}

/** Returns null if the file has no usable index. A damaged index is deleted, so that it is rebuilt. */
function indexedRows(path: string, partitionId: number, hash: number): number[] | null {
  let index: KeyIndex | null = null;
  try {
    index = KeyIndex.open(path);
    return index?.rowsOf(partitionId, hash) ?? null;
  } catch (error) {
    if (!(error instanceof DamagedKeyIndex) && !isDamage(error)) throw error;
    rmSync(keyIndexPath(path), { force: true });
    return null;
  } finally {
    index?.close();
  }
}

/** Resolves row ids to the extent's live batches, in search order. Opens the data file only if there are any ids. */
function liveRows(
  files: ReadFiles,
  { partitionId, search }: KeyMessage,
  extent: FileExtent,
  rows: readonly number[],
): OffsetRow[] {
  if (rows.length === 0) return [];
  const statement = files
    .open(extent.path)
    .db.prepare<[number], OffsetRow>("SELECT partition_id, base_offset, last_offset FROM batches WHERE id = +?");
  const live = rows.flatMap((id) => {
    const row = statement.get(id);
    if (!row) throw new CorruptData("a batch in the key index is missing from the file");
    const isLive =
      row.partition_id === partitionId &&
      row.last_offset >= Math.max(extent.fromOffset, search.from) &&
      row.last_offset < extent.untilOffset &&
      row.base_offset < search.upTo;
    return isLive ? [row] : [];
  });
  const sign = search.order === "newest" ? -1 : 1;
  return live.toSorted((a, b) => sign * (a.base_offset - b.base_offset));
}

function batchesOf(
  files: ReadFiles,
  { partitionId, search }: KeyMessage,
  extent: FileExtent,
): IterableIterator<BatchRow> {
  const file = files.open(extent.path, extent.isSealed);
  const from = Math.max(extent.fromOffset, search.from);
  const statement = file.db.prepare<[number, number, number, number, number], BatchRow>(
    `SELECT base_offset, last_offset, size_bytes, max_timestamp_ms, leader_epoch, bytes FROM batches
     WHERE partition_id = +? AND base_offset >= +? AND base_offset < +? AND last_offset >= +? AND last_offset < +?
     ORDER BY base_offset ${search.order === "newest" ? "DESC" : "ASC"}`,
  );
  const until = Math.min(extent.untilOffset, Number.MAX_SAFE_INTEGER);
  return statement.iterate(partitionId, floorOf(file, partitionId, from), search.upTo, from, until);
}

/** A batch that cannot be decoded counts as a match, so that reading it reports the error. */
function mayHold({ bytes, base_offset }: BatchRow, wanted: number): boolean {
  if (findDamage(bytes, base_offset) !== null) return true;
  let holds = false;
  try {
    eachKeyHash(bytes, (hash) => {
      holds = hash === wanted;
      return !holds;
    });
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return true;
  }
  return holds;
}

class FoundSpans {
  readonly #search: KeyMessage["search"];
  readonly #isNewest: boolean;
  readonly #spans: OffsetRange[] = [];
  #reached: number;
  #indexed = 0;

  constructor({ search }: KeyMessage) {
    this.#search = search;
    this.#isNewest = search.order === "newest";
    this.#reached = this.#isNewest ? search.upTo : search.from;
  }

  get isFull(): boolean {
    return this.#spans.length >= SPANS_MAX;
  }

  get result(): KeyMatches {
    return { spans: this.#spans, reached: Offset(this.#reached), indexed: this.#indexed };
  }

  /** The result once the entire range has been searched. */
  get completeResult(): KeyMatches {
    return { ...this.result, reached: this.#isNewest ? this.#search.from : this.#search.upTo };
  }

  /** Short adjacent spans are merged. */
  add({ base_offset, last_offset }: BatchOffsets): void {
    const from = Offset(Math.max(base_offset, this.#search.from));
    const upTo = Offset(Math.min(last_offset + 1, this.#search.upTo));
    const last = this.#spans.at(-1);
    const isShort = last !== undefined && last.upTo - last.from + upTo - from <= MERGED_OFFSETS_MAX;
    if (isShort && (this.#isNewest ? last.from === upTo : last.upTo === from))
      this.#spans[this.#spans.length - 1] = this.#isNewest ? { from, upTo: last.upTo } : { from: last.from, upTo };
    else this.#spans.push({ from, upTo });
  }

  reach({ base_offset, last_offset }: BatchOffsets, isIndexed: boolean): void {
    this.#reach(this.#isNewest ? base_offset : last_offset + 1, isIndexed);
  }

  reachEndOf({ fromOffset, untilOffset }: FileExtent, isIndexed: boolean): void {
    this.#reach(this.#isNewest ? fromOffset : untilOffset, isIndexed);
  }

  #reach(offset: number, isIndexed: boolean): void {
    const to = Math.min(this.#search.upTo, Math.max(this.#search.from, offset));
    if (isIndexed) this.#indexed += Math.abs(to - this.#reached);
    this.#reached = to;
  }
}
