/** Classifies the load, to decide whether staging is worthwhile (L90). */

/** A pause of this length ends a run of writes. */
const QUIET_MS = 500;
/** A load is sustained after this many write batches without such a pause. */
export const SUSTAINED_WRITE_BATCHES = 32;
const WINDOW_MS = 100;
/** More data than this in one window is a bulk load. */
export const WINDOW_BYTES_MAX = 2 * 1024 * 1024;

export class StagingPolicy {
  #writeBatches = 0;
  #lastMs = -Infinity;
  #windowStartMs = -Infinity;
  #windowBytes = 0;
  #previousWindowBytes = 0;

  /** Only a sustained load is worth a thread, and a delay before its records show in the data files. */
  get isSustained(): boolean {
    return this.#writeBatches > SUSTAINED_WRITE_BATCHES;
  }

  /** A bulk load is faster without staging, which writes the data a second time. */
  get isBulk(): boolean {
    return Math.max(this.#windowBytes, this.#previousWindowBytes) > WINDOW_BYTES_MAX;
  }

  /** Counts a write batch of records. */
  record(nowMs: number, bytes: number): void {
    this.#writeBatches = nowMs - this.#lastMs < QUIET_MS ? this.#writeBatches + 1 : 1;
    this.#lastMs = nowMs;
    const ageMs = nowMs - this.#windowStartMs;
    if (ageMs >= WINDOW_MS) {
      this.#previousWindowBytes = ageMs < 2 * WINDOW_MS ? this.#windowBytes : 0;
      this.#windowStartMs = nowMs;
      this.#windowBytes = 0;
    }
    this.#windowBytes += bytes;
  }
}
