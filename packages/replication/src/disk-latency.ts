/**
 * The recent commit latency of this broker's disk, as the disk reports it, so that waiting for a CPU is not mistaken
 * for a slow disk.
 */
import type { CommitSpan } from "@vitrine/storage/log";

/** The average commit latency from which the disk counts as slow. Few records arrive during a faster commit. */
const SLOW_COMMIT_MS = 1.5;
/** The weight of the latest commit in the moving averages. */
const WEIGHT = 1 / 8;

export class DiskLatency {
  #commitMs = 0;
  /** The average delay between the end of a commit and its notification to the broker. */
  #notificationDelayMs = 0;

  committed({ beganMs, endedMs }: CommitSpan, nowMs: number): void {
    this.#commitMs += (endedMs - beganMs - this.#commitMs) * WEIGHT;
    this.#notificationDelayMs += (nowMs - endedMs - this.#notificationDelayMs) * WEIGHT;
  }

  /**
   * Whether extra requests are worthwhile to get incoming records into the next commit. A long notification delay means
   * that the CPUs are saturated. That also lengthens commits, and extra requests would only add latency.
   */
  get isSlow(): boolean {
    return this.#commitMs >= SLOW_COMMIT_MS && this.#notificationDelayMs < this.#commitMs / 2;
  }
}
