/** Reads one log's batches in one file. It verifies that each is intact and that none is missing (DF2 to DF4). */
import { Offset } from "@vitrine/core";
import type { Statement } from "better-sqlite3";
import { isIntact, verifiedRow } from "../damage/row-checksums.ts";
import { CorruptData, isDamage, unlessDamaged } from "../disk/disk-errors.ts";
import type { AbortedRow, PartitionRow } from "../files/statements.ts";
import type { Damage, Extent } from "../transfer/messages.ts";
import { type BatchRange, readRange } from "./batch-range.ts";
import { findRowDamage } from "./find-damage.ts";
import { type BatchRow, type EntryRow, floorOf, type RangeParameters, type ReadFile } from "./read-statements.ts";

export type FileExtent = Extent & { readonly path: string };

/** A successful count is reused for this multiple of its duration, which bounds its share of a reader's time. */
const COUNT_REUSE_FACTOR = 20;
const REUSED_COUNTS_MAX = 1_000;
/** If batches are missing among more offset gaps than this, the gaps are reported as one range. */
const SEPARATE_GAPS_MAX = 16;
const NO_END = Number.MAX_SAFE_INTEGER;

/** The expiry time of the last successful count, by connection and extent. */
const countedUntilMs = new WeakMap<ReadFile, Map<string, number>>();

export class DamagedRange extends Error {
  readonly damage: Damage;

  constructor({ fileNo, path }: FileExtent, from: number, upTo: number, cause: string) {
    // The active file cannot even state where the log ends, so it could not be sealed. Only the query fails (DF16).
    if (upTo === Infinity) throw new Error(`${path} is unreadable (${cause})`);
    super(cause);
    this.damage = { fileNo, path, range: { from: Offset(from), upTo: Offset(upTo) }, cause };
  }
}

/** Serves one query. Ranges select batches by their last offset, and are clipped to the extent. */
export class ExtentReader {
  readonly #open: (path: string) => ReadFile;
  readonly #id: number;
  readonly #extent: FileExtent;
  #isCounted = false;

  constructor(open: (path: string) => ReadFile, partitionId: number, extent: FileExtent) {
    this.#open = open;
    this.#id = partitionId;
    this.#extent = extent;
  }

  /** Yields verified batches in order, and throws DamagedRange at the first damage. */
  batches(from: number, upTo: number): Generator<BatchRow> {
    return this.#scan((file) => file.batches, from, upTo);
  }

  /**
   * The batches from the one at `baseOffset` on, which `batches` has just yielded, as one buffer of at most `maxBytes`.
   * It never throws DamagedRange. After null, continue with `batches`, which returns the same data or locates the
   * damage.
   */
  range(baseOffset: number, upTo: number, maxBytes: number): BatchRange | null {
    return unlessDamaged(() => {
      const until = Math.min(upTo, this.endOffset, this.#trustedUntil(), NO_END);
      const isLegitimateGap = (from: number, to: number) => this.#addsUp(from, to);
      return readRange(this.#file, { partitionId: this.#id, from: baseOffset, until, maxBytes, isLegitimateGap });
    });
  }

  /** Like `batches`, without reading their bytes. */
  entries(from: number, upTo: number): Generator<EntryRow> {
    return this.#scan((file) => file.entries, from, upTo);
  }

  /** The aborted transactions whose markers are in the range. Throws DamagedRange. */
  *aborted(from: number, upTo: number): Generator<AbortedRow> {
    const { fromOffset, untilOffset, abortedFrom } = this.#extent;
    let next = Math.max(from, fromOffset);
    const until = Math.min(upTo, untilOffset, NO_END);
    if (abortedFrom === Infinity || next >= until) return;
    try {
      const trusted = Math.min(until, this.#trustedUntil());
      for (const row of this.#file.aborted?.iterate(this.#id, next, trusted) ?? []) {
        if (!isIntact("aborted_transactions", row))
          throw new CorruptData("an aborted transaction has a wrong checksum");
        yield row;
        next = row.last_offset + 1;
      }
      if (trusted < until) throw outdated();
    } catch (error) {
      if (!isDamage(error)) throw error;
      if (next < Math.min(until, this.endOffset))
        throw new DamagedRange(this.#extent, next, this.endOffset, error.message);
    }
  }

  /** Runs a query that does not verify what it reads. If it meets damage, this locates it and throws DamagedRange. */
  locating<Result>(from: number, upTo: number, query: () => Result): Result {
    try {
      return query();
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.batches(from, upTo).forEach(() => {});
      throw new DamagedRange(this.#extent, Math.max(from, this.#extent.fromOffset), this.endOffset, error.message);
    }
  }

  /** Whether the index has all the batches, so that a search may rely on it. */
  get isComplete(): boolean {
    return unlessDamaged(() => this.#trustedUntil() === Infinity && this.#addsUp(0, 0)) ?? false;
  }

  /** Whether the index has all the batches in a range. The whole extent is counted only if the range has a gap. */
  maySkip(from: number, upTo: number): boolean {
    if (from >= upTo) return true;
    const isGapless = () =>
      this.#file.coveredOffsets.get(from, this.#id, this.#floor(from), from, upTo) === upTo - from;
    return unlessDamaged(() => this.#trustedUntil() === Infinity && isGapless()) || this.isComplete;
  }

  /** Infinity for a tail whose file cannot be read. */
  get endOffset(): number {
    if (!this.#isTail) return this.#extent.untilOffset;
    return unlessDamaged(() => this.#state().log_end) ?? Infinity;
  }

  /** Null for a tail whose file cannot be read. */
  get sizeBytes(): number | null {
    return this.#isTail ? unlessDamaged(() => this.#state().tail_bytes) : this.#extent.sizeBytes;
  }

  get #file(): ReadFile {
    return this.#open(this.#extent.path);
  }

  get #isTail(): boolean {
    return this.#extent.untilOffset === Infinity;
  }

  *#scan<Row extends EntryRow>(
    select: (file: ReadFile) => Statement<RangeParameters, Row>,
    from: number,
    upTo: number,
  ): Generator<Row> {
    const start = Math.max(from, this.#extent.fromOffset);
    if (start >= upTo) return;
    const until = Math.min(upTo, this.endOffset, NO_END);
    if (start >= until) return;
    let next = start;
    try {
      const trusted = this.#trustedUntil();
      const floor = this.#floor(start);
      if (floor < start) this.#checkSkipped(floor, start);
      for (const row of select(this.#file).iterate(this.#id, floor, start, until)) {
        const problem = row.last_offset < next ? "the index is out of order" : findRowDamage(row);
        if (problem !== null) throw new CorruptData(problem);
        if (row.last_offset >= trusted) throw outdated();
        if (row.base_offset > next) this.#checkGap(next, row.base_offset);
        if (row.last_offset >= until) return;
        yield row;
        next = row.last_offset + 1;
        if (next === until) return;
      }
      if (trusted < until) throw outdated();
      this.#checkGap(next, until);
    } catch (error) {
      if (!isDamage(error)) throw error;
      throw new DamagedRange(
        this.#extent,
        next === start ? this.#startOfBatch(start) : next,
        unlessDamaged(() => this.#endOfDamage(next)) ?? this.endOffset,
        error.message,
      );
    }
  }

  /** A read may start inside a batch. */
  #startOfBatch(offset: number): number {
    const row = unlessDamaged(() => this.#file.firstEntry.get(this.#id, this.#floor(offset), offset, NO_END));
    return row && row.base_offset < offset ? Math.max(this.#extent.fromOffset, row.base_offset) : offset;
  }

  /** The preceding index page may be damaged although the batches from `offset` on are not. */
  #floor(offset: number): number {
    return Math.min(offset, unlessDamaged(() => floorOf(this.#file, this.#id, offset)) ?? offset);
  }

  /** A batch whose indexed last offset is too low would look like a gap to a read that starts inside it. */
  #checkSkipped(baseOffset: number, start: number): void {
    if (baseOffset < this.#extent.fromOffset) return;
    const row = this.#file.entries.get(this.#id, baseOffset, -NO_END, start);
    const problem = row ? findRowDamage(row) : null;
    if (problem !== null) throw new CorruptData(problem);
  }

  #checkGap(from: number, upTo: number): void {
    if (!this.#addsUp(from, upTo)) throw new CorruptData("batches are missing from the file");
  }

  /** Whether the index adds up to the recorded size, without a batch in the gap. Compaction then left that gap. */
  #addsUp(gapFrom: number, gapUpTo: number): boolean {
    if (this.#isCounted) return true;
    const file = this.#file;
    const { fromOffset, untilOffset, sizeBytes } = this.#extent;
    const name = `${this.#id} ${fromOffset} ${untilOffset} ${sizeBytes}`;
    const counts = countedUntilMs.get(file) ?? new Map<string, number>();
    const beganMs = performance.now();
    if (beganMs >= (counts.get(name) ?? 0)) {
      const tail = this.#isTail ? this.#state() : null;
      const from = tail?.tail_from ?? fromOffset;
      const totals = file.totals.get(
        gapFrom,
        gapUpTo,
        this.#id,
        this.#floor(from),
        from,
        tail?.log_end ?? untilOffset,
      )!;
      if (totals.bytes !== (tail?.tail_bytes ?? sizeBytes) || totals.between > 0) return false;
      if (counts.size >= REUSED_COUNTS_MAX) counts.clear();
      // Do not cache a count made for a search. The first gap that a read meets must trigger a fresh count.
      if (gapFrom === gapUpTo) return true;
      countedUntilMs.set(file, counts.set(name, beganMs + (performance.now() - beganMs) * COUNT_REUSE_FACTOR));
    }
    this.#isCounted = true;
    return true;
  }

  /** An earlier version of a file may have records above its high watermark that were truncated later. */
  #trustedUntil(): number {
    const { fileCommits = 0 } = this.#extent;
    if (fileCommits === 0 || (unlessDamaged(() => this.#file.commits.get()) ?? 0) >= fileCommits) return Infinity;
    return this.#state().high_watermark;
  }

  #state(): PartitionRow {
    const row = this.#file.partition.get(this.#id);
    if (!row) throw outdated();
    return verifiedRow("partitions", row);
  }

  /** The base offset of the next intact batch. Probes in growing steps, and then bisects the last step. */
  #endOfDamage(from: number): number {
    const file = this.#file;
    const end = this.endOffset;
    const until = Math.min(end, this.#trustedUntil(), NO_END);
    const probe = (offset: number) =>
      unlessDamaged(() => {
        const row = offset < until ? file.batches.get(this.#id, offset, offset, until) : undefined;
        if (!row) return end;
        return row.base_offset >= offset && row.last_offset < until && findRowDamage(row) === null
          ? row.base_offset
          : null;
      });
    let bad = from;
    let good = from + 1;
    while (probe(good) === null) [bad, good] = [good, good + Math.ceil((good - from) / 8)];
    while (good - bad > 1) {
      const middle = bad + Math.floor((good - bad) / 2);
      if (probe(middle) === null) bad = middle;
      else good = middle;
    }
    const found = probe(good) ?? end;
    return found < until && !this.isComplete && unlessDamaged(() => this.#hasManyGaps(found, until)) ? end : found;
  }

  #hasManyGaps(from: number, until: number): boolean {
    let gaps = 0;
    let next = from;
    for (const row of this.#file.entries.iterate(this.#id, from, from, until)) {
      if (row.base_offset > next && ++gaps > SEPARATE_GAPS_MAX) return true;
      next = row.last_offset + 1;
    }
    return false;
  }
}

function outdated(): CorruptData {
  return new CorruptData("the file has lost commits, or was replaced with an earlier version");
}
