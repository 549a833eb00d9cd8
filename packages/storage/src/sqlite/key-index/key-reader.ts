/** Selects the records of some keys from the batches that a key search has found (L135). */
import { HashedBatch, ProtocolError } from "@vitrine/protocol";
import type { KeyRead, KeyRecords, OffsetRange } from "@vitrine/storage/log";
import type { ReadFiles } from "../reading/read-files.ts";
import type { KeyMessage } from "../transfer/messages.ts";

/** Per request, because compaction and other lookups share the thread. */
const READ_BYTES_MAX = 2 * 1024 * 1024;
/** The caller decodes a response in one piece. */
const SELECTED_BYTES_MAX = 128 * 1024;
const CACHE_BYTES_MAX = 32 * 1024 * 1024;
/** Long enough for pages that reload together. */
const CACHE_MS = 5_000;

export class KeyReader {
  /** By content version, which also identifies the log, and range. */
  readonly #cache = new Map<string, readonly HashedBatch[]>();
  readonly #files: ReadFiles;
  #cachedBytes = 0;

  constructor(files: ReadFiles) {
    this.#files = files;
  }

  /** Stops before a range that exceeds a limit or cannot be decoded. Throws DamagedRange. */
  read(message: KeyMessage, { hashes, ranges, isCommitted }: KeyRead): KeyRecords {
    const { contentVersion } = message.search;
    const [parts, ends]: [Uint8Array[], number[]] = [[], []];
    let [readBytes, selectedBytes] = [0, 0];
    for (const range of ranges) {
      const name = `${contentVersion} ${range.from} ${range.upTo} ${isCommitted}`;
      const cached = this.#cache.get(name);
      const batches = cached ?? this.#load(message, range, isCommitted);
      if (batches === null) break;
      if (cached === undefined) readBytes += sizeOf(batches);
      if (cached === undefined && contentVersion !== undefined) this.#store(name, batches);
      const selected = batches.map((batch) => batch.select(hashes)).filter((batch) => batch !== null);
      for (const { length } of selected) selectedBytes += length;
      if (selectedBytes > SELECTED_BYTES_MAX) break;
      parts.push(...selected);
      ends.push(selectedBytes);
      if (readBytes >= READ_BYTES_MAX) break;
    }
    return { batches: Buffer.concat(parts), ends };
  }

  #load(
    { partitionId, extents, search }: KeyMessage,
    { from, upTo }: OffsetRange,
    isCommitted: boolean,
  ): HashedBatch[] | null {
    const batches: HashedBatch[] = [];
    let bytes = 0;
    // A range may end inside a batch.
    for (const [row] of this.#files.batches(partitionId, extents, from, Infinity)) {
      if (row.base_offset >= upTo) break;
      const batch = bytes < READ_BYTES_MAX ? hashed(row.bytes) : null;
      if (batch === null) return null;
      bytes += batch.sizeBytes;
      if (!batch.meta.isControl) batches.push(batch);
      if (row.last_offset + 1 >= upTo) break;
    }
    if (!isCommitted || !batches.some(({ meta }) => meta.isTransactional)) return batches;
    const aborted = this.#files.aborted(partitionId, extents, from, upTo).concat(search.recentAborted ?? []);
    const isAborted = ({ meta: { isTransactional, producerId, lastOffset } }: HashedBatch) =>
      isTransactional &&
      aborted.some(
        (one) => one.producerId === producerId && one.firstOffset <= lastOffset && lastOffset < one.lastOffset,
      );
    return batches.filter((batch) => !isAborted(batch));
  }

  /** Evicts the oldest ranges, which replays that run together have passed. */
  #store(name: string, batches: readonly HashedBatch[]): void {
    if (batches.length === 0) return;
    if (this.#cache.size === 0) setTimeout(() => this.#shrinkTo(0), CACHE_MS).unref();
    this.#cache.set(name, batches);
    this.#cachedBytes += sizeOf(batches);
    if (this.#cachedBytes > CACHE_BYTES_MAX) this.#shrinkTo(CACHE_BYTES_MAX * 0.75);
  }

  #shrinkTo(bytesMax: number): void {
    for (const [name, batches] of this.#cache) {
      if (this.#cachedBytes <= bytesMax) return;
      this.#cachedBytes -= sizeOf(batches);
      this.#cache.delete(name);
    }
  }
}

function sizeOf(batches: readonly HashedBatch[]): number {
  return batches.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** Null if it cannot be decoded, which the caller's fetch then reports. */
function hashed(bytes: Uint8Array): HashedBatch | null {
  try {
    return new HashedBatch(bytes);
  } catch (error) {
    if (error instanceof ProtocolError) return null;
    throw error;
  }
}
