/**
 * Selects files to empty even though they hold much live data (L84). A file exists as long as any of its data is live,
 * so data that is deleted early (a deleted topic, a shortened retention) would otherwise stay on disk as long as the
 * rest. When records simply age, each retention check frees more of a file, and soon the whole file is deleted. Copying
 * is therefore worthwhile only for a file in which nothing has been freed for a while, or for any file when disk space
 * is low.
 */
import { statfsSync } from "node:fs";
import { RESUME_FACTOR, spaceOf } from "@vitrine/log";
import { METADATA_SHARD } from "./file-names.ts";
import type { BatchPlace } from "./shard-file.ts";
import type { Shards } from "./shards.ts";

/** Not needed: so large a share is worth it. */
const DEAD_SHARE_MIN = 1 / 4;
/** How often files are looked at while leftovers stay. */
const LOOKS = 20;
const LOOK_AFTER_CUT_MS = 1_000;

/** A file that seems worth it, and since when as much in it is needed. */
interface Candidate {
  readonly liveBytes: number;
  readonly sinceMs: number;
}

/** All batches of a sealed file, needed or not, as far as they are added up: in steps, so that no commit waits for it. */
interface Weight {
  readonly storedBytes: number;
  /** null: this is all. */
  readonly next: BatchPlace | null;
}

export class Leftovers {
  readonly #shards: Shards;
  /** By file, and so is the other; bounded by them. */
  #candidates = new Map<number, Candidate>();
  readonly #weights = new Map<number, Weight>();
  #emptied: number | null = null;
  /** As long as produce may be refused for want of room. */
  #isRoomShort = false;
  #lookedMs = 0;
  /** Infinity: there is nothing to come back for. */
  #nextLookMs = 0;

  constructor(shards: Shards) {
    this.#shards = shards;
  }

  /** The sealed file that is emptied now, one at a time. */
  get emptied(): number | null {
    return this.#emptied;
  }

  /** Something was cut or removed. */
  noteCut(): void {
    this.#nextLookMs = Math.min(this.#nextLookMs, this.#lookedMs + Math.min(LOOK_AFTER_CUT_MS, this.#pauseMs));
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#nextLookMs || (this.#emptied !== null && !this.#shards.files.has(this.#emptied));
  }

  /**
   * Whether a file that is written is to be sealed, so that it can be emptied: half of it is not needed. Or its batches are tiny, and their rows take as
   * much room as they do; then it costs a file and nothing else, which is why it does not come at once.
   */
  isWorthSealing(createdMs: number, sizeBytes: number, liveBytes: number): boolean {
    if (liveBytes >= sizeBytes / 2) return false;
    const waitMs = this.#isRoomShort ? this.#pauseMs : this.#shards.options.leftoverMs;
    if (Date.now() - createdMs >= waitMs) return true;
    this.#nextLookMs = Math.min(this.#nextLookMs, this.#lookedMs + this.#pauseMs);
    return false;
  }

  /** `live`: needed bytes by file. */
  look(live: ReadonlyMap<number, number>, nowMs: number): void {
    const { dir, freeBytesMin, leftoverMs } = this.#shards.options;
    const freeBytes = freeBytesOf(dir);
    this.#isRoomShort = freeBytes < freeBytesMin * RESUME_FACTOR;
    this.#lookedMs = nowMs;
    this.#findCandidates(live, nowMs);
    if (this.#emptied !== null && !this.#candidates.has(this.#emptied)) this.#emptied = null;
    /** There may be another one that is worth it. */
    let isChoosing = false;
    if (this.#emptied === null) {
      const waitMs = this.#isRoomShort ? 0 : leftoverMs;
      // What is copied needs its room twice for a while.
      const ready = [...this.#candidates].filter(
        ([, { liveBytes, sinceMs }]) => nowMs - sinceMs >= waitMs && liveBytes < freeBytes / 2,
      );
      const [first] = ready.toSorted(([, a], [, b]) => a.liveBytes - b.liveBytes);
      if (first && this.#weigh(first[0]) && this.#isWorthIt(first[0], first[1].liveBytes)) this.#emptied = first[0];
      isChoosing = first !== undefined && this.#emptied === null;
    }
    this.#nextLookMs = isChoosing ? nowMs : this.#candidates.size > 0 ? nowMs + this.#pauseMs : Infinity;
  }

  #findCandidates(live: ReadonlyMap<number, number>, nowMs: number): void {
    const before = this.#candidates;
    this.#candidates = new Map();
    for (const { fileNo, shard } of this.#shards.sealedFiles) {
      const liveBytes = live.get(fileNo) ?? 0;
      if (shard === METADATA_SHARD || liveBytes === 0 || this.#shards.isDamaged(fileNo)) continue;
      // Its size is at hand, and more than that of its batches.
      const isWorthIt =
        fileNo === this.#emptied ||
        (liveBytes <= this.#shards.sealedBytes(fileNo) * (1 - DEAD_SHARE_MIN) && this.#isWorthIt(fileNo, liveBytes));
      if (!isWorthIt) continue;
      const known = before.get(fileNo);
      this.#candidates.set(fileNo, known?.liveBytes === liveBytes ? known : { liveBytes, sinceMs: nowMs });
    }
    for (const fileNo of this.#weights.keys()) if (!this.#shards.files.has(fileNo)) this.#weights.delete(fileNo);
  }

  /** As far as is known. */
  #isWorthIt(fileNo: number, liveBytes: number): boolean {
    const weight = this.#weights.get(fileNo);
    return !weight || weight.next !== null || liveBytes <= weight.storedBytes * (1 - DEAD_SHARE_MIN);
  }

  /** False while there is more to add up. */
  #weigh(fileNo: number): boolean {
    const { storedBytes, next } = this.#weights.get(fileNo) ?? {
      storedBytes: 0,
      next: { partitionId: 0, baseOffset: 0 },
    };
    if (next === null) return true;
    const more = this.#shards.ask(fileNo, (file) => file.sumFrom(next));
    // A damaged one is no candidate any more.
    if (!more) return false;
    this.#weights.set(fileNo, { storedBytes: storedBytes + more.sizeBytes, next: more.next });
    return more.next === null;
  }

  get #pauseMs(): number {
    return this.#shards.options.leftoverMs / LOOKS;
  }
}

/** A file system that cannot say counts as having room. */
function freeBytesOf(dir: string): number {
  try {
    return spaceOf(statfsSync(dir)).freeBytes;
  } catch {
    return Infinity;
  }
}
