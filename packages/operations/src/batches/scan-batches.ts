/**
 * Finds the first or last records of an offset range within a budget. Fetch only reads forwards, and compaction leaves
 * gaps of any size, so the last records are found by probing windows from the end of the range.
 */
import type { BatchOutline } from "@vitrine/api";
import type { FetchedBatch } from "@vitrine/kafka-client";
import { type BatchRange, outlineBatch } from "./outline-batch.ts";

/** Small, because a probe that misses is wasted. */
export const FETCH_BYTES = 64 * 1024;
export const SCAN_BYTES_MAX = 8 * 1024 * 1024;
export const SCAN_FETCHES_MAX = 64;
/** The factor by which a window may grow. */
const GROWTH = 16;

/** `batches` are all that exist from the fetch offset up to `next`. Null ends the scan. */
export type FetchAt = (offset: number) => Promise<{ batches: readonly FetchedBatch[]; next: number } | null>;

/** `batches` has everything that exists from `from` up to `to`. */
export interface Scanned {
  readonly from: number;
  readonly to: number;
  readonly batches: BatchOutline[];
}

export function scanBatches(fetchAt: FetchAt, range: BatchRange): Promise<Scanned> {
  const scan = new Scan(fetchAt, range);
  return range.order === "oldest" ? scan.forwards() : scan.backwards();
}

class Scan {
  readonly #fetchAt: FetchAt;
  readonly #range: BatchRange;
  /** In the order of the scan. */
  readonly #found: BatchOutline[] = [];
  readonly #bytesMax: number;
  #missing: number;
  #fetches = 0;
  #fetchedBytes = 0;
  #decodedBytes = 0;

  constructor(fetchAt: FetchAt, range: BatchRange) {
    this.#fetchAt = fetchAt;
    this.#range = range;
    this.#bytesMax = range.bytesMax ?? SCAN_BYTES_MAX;
    this.#missing = range.limit;
  }

  async forwards(): Promise<Scanned> {
    const { from, to } = this.#range;
    let low = from;
    while (low < to) {
      const fetched = await this.#fetch(low);
      if (fetched === null) break;
      const inside = fetched.batches.filter(({ meta }) => meta.baseOffset < to);
      low = this.#take(inside, low, to) ?? Math.min(to, fetched.next);
    }
    return { from, to: low, batches: this.#found };
  }

  async backwards(): Promise<Scanned> {
    const { from, to } = this.#range;
    let high = to;
    let width = this.#missing;
    // The end of the latest probe that did not reach `high`. A gap above it is crossed by bisection.
    let crowded = Number.POSITIVE_INFINITY;
    let isInGap = false;
    while (high > from) {
      const low = Math.max(from, high - width);
      const fetched = await this.#fetch(low);
      if (fetched === null) break;
      if (fetched.next < high) {
        crowded = fetched.next;
        const half = Math.ceil((high - crowded) / 2);
        width = isInGap ? half : Math.min(half, crowded - low);
        continue;
      }
      const inside = fetched.batches.filter(({ meta }) => meta.baseOffset < high);
      const start = Math.max(from, Math.min(low, inside[0]?.meta.baseOffset ?? low));
      const [span, missing] = [high - start, this.#missing];
      high = this.#take(inside.toReversed(), start, high) ?? start;
      const count = missing - this.#missing;
      isInGap = count === 0;
      if (isInGap) width = crowded < high ? Math.ceil((high - crowded) / 2) : span * GROWTH;
      else {
        const growth = Math.min(GROWTH, (1.5 * this.#missing) / count, (0.8 * FETCH_BYTES) / bytesOf(inside));
        width = Math.max(1, Math.floor(span * growth));
      }
    }
    return { from: high, to, batches: this.#found.toReversed() };
  }

  get #isDone(): boolean {
    return this.#missing === 0 || this.#decodedBytes >= this.#bytesMax;
  }

  async #fetch(offset: number): ReturnType<FetchAt> {
    // One oversized batch must not use up the budget before anything is described.
    const isSpent = this.#fetchedBytes >= this.#bytesMax && (this.#found.length > 0 || this.#fetches > 2);
    if (this.#isDone || isSpent || this.#fetches === SCAN_FETCHES_MAX) return null;
    this.#fetches += 1;
    const fetched = await this.#fetchAt(offset);
    this.#fetchedBytes += bytesOf(fetched?.batches ?? []);
    return fetched;
  }

  /** Returns the offset at which the limit or the budget ended the scan, or null if all batches were taken. */
  #take(batches: readonly FetchedBatch[], from: number, to: number): number | null {
    const { order } = this.#range;
    for (const batch of batches) {
      const { outline, decodedBytes } = outlineBatch(batch, { ...this.#range, from, to, limit: this.#missing });
      const { records, marker, base_offset: base, last_offset: last } = outline;
      this.#decodedBytes += decodedBytes;
      // Compaction can leave a batch without records, to preserve its producer's sequence number.
      const count = records === null || marker !== null ? 1 : records.length;
      if (count > 0) this.#found.push(outline);
      this.#missing -= count;
      if (!this.#isDone) continue;
      const cut = this.#missing === 0 ? records : null;
      return order === "newest"
        ? (cut?.[0]?.offset ?? Math.max(from, base))
        : Math.min(to, (cut?.at(-1)?.offset ?? last) + 1);
    }
    return null;
  }
}

function bytesOf(batches: readonly FetchedBatch[]): number {
  return batches.reduce((sum, { meta }) => sum + meta.sizeBytes, 0);
}
