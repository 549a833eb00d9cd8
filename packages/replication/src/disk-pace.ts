/**
 * The recent commit latency of this broker's disk, as the disk reports it, so that waiting for a CPU is not mistaken
 * for a slow disk.
 */
import type { CommitSpan } from "@vitrine/log";

/** Commits that take longer are waited for: a disk that is quicker has stored all before much more has come. */
const SLOW_COMMIT_MS = 1.5;
/** Of the newest commit in the averages. */
const WEIGHT = 1 / 8;

export class DiskPace {
  #commitMs = 0;
  /** From the end of a commit until the broker has heard of it. */
  #toldMs = 0;

  /** The broker hears of a commit. */
  committed({ beganMs, endedMs }: CommitSpan, nowMs: number): void {
    this.#commitMs += (endedMs - beganMs - this.#commitMs) * WEIGHT;
    this.#toldMs += (nowMs - endedMs - this.#toldMs) * WEIGHT;
  }

  /**
   * Whether it is worth more requests to have what comes in go with the next commit. Where news of a commit waits for long, processors are busy: there
   * commits are long for the same reason, and more requests would make everything later.
   */
  get isSlow(): boolean {
    return this.#commitMs >= SLOW_COMMIT_MS && this.#toldMs < this.#commitMs / 2;
  }
}
