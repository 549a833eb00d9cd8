/**
 * The search state of one partition. Fetches only read forwards, so a newest-first search reads successive windows from
 * the end of the log.
 */
import { KEY_READ_RANGES_MAX, type KeySearchResult } from "@vitrine/protocol/types";

export interface OffsetRange {
  readonly from: number;
  /** Exclusive. */
  readonly until: number;
}

export type SearchOrder = "newest" | "oldest";

const WINDOW_BYTES_MIN = 1024 * 1024;
const RECORDS_FIRST = 1_000;
const RECORDS_MIN = 10;
const RECORDS_MAX = 500_000;
/** Key ranges that are fetched in one step. Each is usually one batch. */
export const RANGES_PER_STEP = 25;
/** A key range up to this length is not split, because each part would fetch the same batch again. */
const BATCH_OFFSETS_MAX = 50_000;

export class SearchWindow {
  readonly partition: number;
  /** Whether the leader is asked to select the records of the key ranges, which saves fetching their batches. */
  readsKeys = false;
  readonly #order: SearchOrder;
  readonly #range: OffsetRange;
  readonly #windowBytes: number;
  /** The offsets that have not been scanned. */
  #left: OffsetRange;
  #records = RECORDS_FIRST;
  /** The known ranges that may contain matches. With null, every offset is scanned. */
  #candidates: KeySearchResult | null = null;
  #scansAll = false;
  #indexed = 0;
  #readOffsets = 0;
  #matches = 0;
  #bytesPerOffset: number | null = null;

  constructor(partition: number, range: OffsetRange, order: SearchOrder, windowBytes: number) {
    this.#windowBytes = Math.max(WINDOW_BYTES_MIN, windowBytes);
    this.partition = partition;
    this.#order = order;
    this.#range = range;
    this.#left = range;
  }

  get isDone(): boolean {
    return this.#left.from >= this.#left.until;
  }

  get total(): number {
    return Math.max(0, this.#range.until - this.#range.from);
  }

  get looked(): number {
    return this.total - Math.max(0, this.#left.until - this.#left.from);
  }

  /** The number of offsets that a key index covered. */
  get indexed(): number {
    return this.#indexed;
  }

  /** The size of the keys and values per offset in the last scanned range; null before the first. */
  get bytesPerOffset(): number | null {
    return this.#bytesPerOffset;
  }

  get hasMatches(): boolean {
    return this.#matches > 0;
  }

  /** The search resumes below this offset if it is newest-first, and otherwise at it. */
  get position(): number {
    return this.#order === "newest" ? this.#left.until : this.#left.from;
  }

  get left(): OffsetRange {
    return this.#left;
  }

  /** Whether the scan is limited to known ranges. */
  get hasRanges(): boolean {
    return this.#candidates !== null;
  }

  /** Whether the key index must be queried before the scan can continue. */
  get needsRanges(): boolean {
    if (this.isDone || this.#scansAll) return false;
    if (this.#candidates === null) return true;
    return this.#order === "newest"
      ? this.#left.until <= this.#candidates.reached
      : this.#left.from >= this.#candidates.reached;
  }

  /** For a broker without a key index. */
  scanAll(): void {
    this.#scansAll = true;
    this.readsKeys = false;
    this.#candidates = null;
  }

  /** Limits the scan to these ranges, up to `reached`. */
  restrictTo(candidates: KeySearchResult): void {
    this.#candidates = candidates;
    this.#indexed += candidates.indexed;
    this.#skipGap();
  }

  /** The next ranges in search order. They are expected to have no more than `matchesMax` matches. */
  next(matchesMax: number): readonly OffsetRange[] {
    const ranges: OffsetRange[] = [];
    let { left } = this;
    // Each key range has a match, and may have many. Until their density is known, few offsets are read.
    let offsetsLeft = this.#matches === 0 ? this.#records : (matchesMax * this.#readOffsets) / this.#matches;
    const perStep = this.readsKeys ? KEY_READ_RANGES_MAX : RANGES_PER_STEP;
    const rangesMax = this.#candidates === null ? 1 : Math.min(matchesMax, perStep);
    while (ranges.length < rangesMax && offsetsLeft > 0) {
      const candidate = this.#firstCandidateIn(left);
      if (candidate === null) break;
      const length = candidate.until - candidate.from;
      const size = this.#candidates !== null && length <= BATCH_OFFSETS_MAX ? length : this.#records;
      const range =
        this.#order === "newest"
          ? { from: Math.max(candidate.from, candidate.until - size), until: candidate.until }
          : { from: candidate.from, until: Math.min(candidate.until, candidate.from + size) };
      offsetsLeft -= size;
      ranges.push(range);
      left = this.#remainingAfter(range, left);
    }
    return ranges;
  }

  /**
   * The offsets over which a range may grow to end where a batch does, which the next window would otherwise fetch
   * again. The first window stays short, because it is often the only one that a page needs.
   */
  reachOf(range: OffsetRange): OffsetRange {
    return this.hasRanges || this.#bytesPerOffset === null ? range : this.#left;
  }

  /**
   * Marks a range as scanned and sizes the next window. `bytes` is the size of its records, and `fill` the size of its
   * matches relative to the window's target. Matches beyond `cutAt` did not fit and are read again.
   */
  take(
    range: OffsetRange,
    { bytes, fill, matches, cutAt }: Record<"bytes" | "fill" | "matches", number> & { cutAt: number | null },
  ): void {
    const { from, until } = range;
    const taken = cutAt === null ? range : this.#order === "newest" ? { from: cutAt, until } : { from, until: cutAt };
    this.#left = this.#remainingAfter(taken, this.#left);
    this.#readOffsets += taken.until - taken.from;
    this.#matches += matches;
    this.#bytesPerOffset = bytes / Math.max(1, until - from);
    const bySize = (until - from) / Math.max(bytes / this.#windowBytes, fill);
    const wanted = cutAt === null ? Math.min(bySize, this.#records * 4) : (taken.until - taken.from) / 2;
    this.#records = Math.round(Math.min(RECORDS_MAX, Math.max(RECORDS_MIN, wanted)));
    this.#skipGap();
  }

  /** Skips the offsets below a log start that a scan has run into. Returns their number. */
  skipDeleted(logStart: number): number {
    const { from, until } = this.#left;
    const count = Math.max(0, Math.min(until, logStart) - from);
    if (this.#order === "oldest") this.#left = { from: from + count, until };
    else if (until <= logStart) this.#left = { from, until: from };
    else return 0;
    this.#skipGap();
    return count;
  }

  #remainingAfter({ from, until }: OffsetRange, left: OffsetRange): OffsetRange {
    return this.#order === "newest" ? { from: left.from, until: from } : { from: until, until: left.until };
  }

  /** The first part of the range that must be scanned. */
  #firstCandidateIn({ from, until }: OffsetRange): OffsetRange | null {
    if (from >= until) return null;
    if (this.#candidates === null) return { from, until };
    const { spans } = this.#candidates;
    let [low, high] = [0, spans.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const isPassed = this.#order === "newest" ? spans[middle]!.from >= until : spans[middle]!.upTo <= from;
      if (isPassed) low = middle + 1;
      else high = middle;
    }
    const span = spans[low];
    if (span === undefined || span.from >= until || span.upTo <= from) return null;
    return { from: Math.max(from, span.from), until: Math.min(until, span.upTo) };
  }

  /** Skips the offsets that cannot contain the key. */
  #skipGap(): void {
    if (this.#candidates === null || this.isDone) return;
    const { from, until } = this.#left;
    const candidate = this.#firstCandidateIn(this.#left);
    this.#left =
      this.#order === "newest"
        ? { from, until: Math.max(from, Math.min(until, candidate?.until ?? this.#candidates.reached)) }
        : { from: Math.min(until, Math.max(from, candidate?.from ?? this.#candidates.reached)), until };
  }
}
