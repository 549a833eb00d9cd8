/**
 * Selects files to empty even though they hold much live data (L84). A file exists as long as any of its data is live,
 * so data that is deleted early (a deleted topic, a shortened retention) would otherwise stay on disk as long as the
 * rest. When records simply age, each retention check frees more of a file, and soon the whole file is deleted. Copying
 * is therefore worthwhile only for a file in which nothing has been freed for a while, or for any file when disk space
 * is low.
 */
import { statfsSync } from "node:fs";
import { RESUME_FACTOR, spaceOf } from "@vitrine/storage/log";
import type { BatchKey } from "./shard-file.ts";
import type { Shards } from "./shards.ts";

/** The share of dead bytes from which a file is worth emptying. */
const DEAD_SHARE_MIN = 1 / 4;
/** The number of checks per `leftoverMs` while there are candidates. */
const CHECKS_PER_PERIOD = 20;
const CHECK_AFTER_DELETION_MS = 1_000;

/** A file that may be worth emptying. Its live size has not changed since `sinceMs`. */
interface Candidate {
  readonly liveBytes: number;
  readonly sinceMs: number;
}

/** The total size of a sealed file's live and dead batches. It is summed in steps, to avoid delaying commits. */
interface BatchTotal {
  readonly storedBytes: number;
  /** Where summing continues; null once the total is complete. */
  readonly next: BatchKey | null;
}

export class SpaceReclaimer {
  readonly #shards: Shards;
  /** Both maps are keyed by file number. */
  #candidates = new Map<number, Candidate>();
  readonly #totals = new Map<number, BatchTotal>();
  #emptied: number | null = null;
  /** Free space is below the threshold at which produce requests resume. */
  #isSpaceLow = false;
  #checkedMs = 0;
  /** Infinity while there are no candidates. */
  #nextCheckMs = 0;

  constructor(shards: Shards) {
    this.#shards = shards;
  }

  /** The one sealed file that is currently being emptied. */
  get emptied(): number | null {
    return this.#emptied;
  }

  get isSpaceLow(): boolean {
    return this.#isSpaceLow;
  }

  /** Schedules an early check after records were deleted. */
  onDeletion(): void {
    this.#nextCheckMs = Math.min(this.#nextCheckMs, this.#checkedMs + Math.min(CHECK_AFTER_DELETION_MS, this.#pauseMs));
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#nextCheckMs || (this.#emptied !== null && !this.#shards.files.has(this.#emptied));
  }

  /**
   * Whether to seal an active file that is at least half dead, so that it can be emptied. The row overhead of tiny
   * batches also looks like dead space. Sealing such a file only adds a file, so a minimum age limits how often that
   * happens.
   */
  isWorthSealing(createdMs: number, sizeBytes: number, liveBytes: number): boolean {
    if (liveBytes >= sizeBytes / 2) return false;
    const waitMs = this.#isSpaceLow ? this.#pauseMs : this.#shards.options.leftoverMs;
    if (Date.now() - createdMs >= waitMs) return true;
    this.#nextCheckMs = Math.min(this.#nextCheckMs, this.#checkedMs + this.#pauseMs);
    return false;
  }

  /** Updates the candidates and selects a file to empty. `live` maps file numbers to live bytes. */
  check(live: ReadonlyMap<number, number>, nowMs: number): void {
    const { dir, freeBytesMin, leftoverMs } = this.#shards.options;
    const freeBytes = freeBytesOf(dir);
    this.#isSpaceLow = freeBytes < freeBytesMin * RESUME_FACTOR;
    this.#checkedMs = nowMs;
    this.#findCandidates(live, nowMs);
    if (this.#emptied !== null && !this.#candidates.has(this.#emptied)) this.#emptied = null;
    /** Set if the selection is unfinished, so the next check is due immediately. */
    let isChoosing = false;
    if (this.#emptied === null) {
      const waitMs = this.#isSpaceLow ? 0 : leftoverMs;
      // Copying temporarily needs the live data's space twice.
      const ready = [...this.#candidates].filter(
        ([, { liveBytes, sinceMs }]) => nowMs - sinceMs >= waitMs && liveBytes < freeBytes / 2,
      );
      const [first] = ready.toSorted(([, a], [, b]) => a.liveBytes - b.liveBytes);
      if (first && this.#sumBatches(first[0]) && this.#isWorthEmptying(first[0], first[1].liveBytes))
        this.#emptied = first[0];
      isChoosing = first !== undefined && this.#emptied === null;
    }
    this.#nextCheckMs = isChoosing ? nowMs : this.#candidates.size > 0 ? nowMs + this.#pauseMs : Infinity;
  }

  #findCandidates(live: ReadonlyMap<number, number>, nowMs: number): void {
    const before = this.#candidates;
    this.#candidates = new Map();
    for (const { fileNo } of this.#shards.sealedFiles) {
      const liveBytes = live.get(fileNo) ?? 0;
      if (liveBytes === 0 || this.#shards.isDamaged(fileNo)) continue;
      // The file size is a cheap upper bound on the size of its batches.
      const isWorthIt =
        fileNo === this.#emptied ||
        (liveBytes <= this.#shards.sealedBytes(fileNo) * (1 - DEAD_SHARE_MIN) &&
          this.#isWorthEmptying(fileNo, liveBytes));
      if (!isWorthIt) continue;
      const known = before.get(fileNo);
      this.#candidates.set(fileNo, known?.liveBytes === liveBytes ? known : { liveBytes, sinceMs: nowMs });
    }
    for (const fileNo of this.#totals.keys()) if (!this.#shards.files.has(fileNo)) this.#totals.delete(fileNo);
  }

  /** Assumed true until the file's batches have been summed. */
  #isWorthEmptying(fileNo: number, liveBytes: number): boolean {
    const total = this.#totals.get(fileNo);
    return !total || total.next !== null || liveBytes <= total.storedBytes * (1 - DEAD_SHARE_MIN);
  }

  /** Runs one summing step. Returns true once the total is complete. */
  #sumBatches(fileNo: number): boolean {
    const { storedBytes, next } = this.#totals.get(fileNo) ?? {
      storedBytes: 0,
      next: { partitionId: 0, baseOffset: 0 },
    };
    if (next === null) return true;
    const more = this.#shards.query(fileNo, (file) => file.sumFrom(next));
    // The file is damaged, so the next check drops it.
    if (!more) return false;
    this.#totals.set(fileNo, { storedBytes: storedBytes + more.sizeBytes, next: more.next });
    return more.next === null;
  }

  get #pauseMs(): number {
    return this.#shards.options.leftoverMs / CHECKS_PER_PERIOD;
  }
}

/** Assumes unlimited space if the query fails. */
function freeBytesOf(dir: string): number {
  try {
    return spaceOf(statfsSync(dir)).freeBytes;
  } catch {
    return Infinity;
  }
}
