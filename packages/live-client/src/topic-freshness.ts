/** Decides whether a subscription is current in one topic (FR5 to FR8). It does no I/O, and reads no clock. */
import type { Obstacle } from "./freshness.ts";

/**
 * The server reports a backlog each second, also one that a resume or a burst has just left and that is gone in a
 * moment. So its reports count only once they have continued for this long. A catch-up gets more time.
 */
const BACKLOG_MS = 1_500;
const LOADING_BACKLOG_MS = 4_500;

type Behind = "transaction" | "lagging";

export class TopicFreshness {
  /** On this connection. */
  hasCaughtUp = false;
  isUnavailable = false;
  behind: Behind | null = null;
  /** When the unbroken series of `lagging` reports began. */
  #backlogSinceMs: number | undefined;
  #reports = 0;

  /** The server reports that it is behind. This counts at once, ahead of the records that wait for the handler. */
  onBehind(behind: Behind, nowMs: number): void {
    this.#reports++;
    this.#backlogSinceMs = behind === "lagging" ? (this.#backlogSinceMs ?? nowMs) : undefined;
    const limitMs = this.hasCaughtUp ? BACKLOG_MS : LOADING_BACKLOG_MS;
    if (this.#backlogSinceMs === undefined || nowMs - this.#backlogSinceMs >= limitMs) this.behind = behind;
  }

  /** The server has sent what was overdue. Call the result when those records have been processed. */
  onSent(): () => void {
    const report = ++this.#reports;
    this.#backlogSinceMs = undefined;
    return () => {
      if (report === this.#reports) this.behind = null;
    };
  }

  /** The time of a pause does not count as a backlog. */
  onResume(): void {
    this.#backlogSinceMs = undefined;
  }

  /** `isLate`: messages are late on the connection, or in the subscription's queue. */
  obstacle(isLate: boolean): Obstacle | null {
    if (this.isUnavailable) return "unavailable";
    return this.behind ?? (isLate ? "lagging" : this.hasCaughtUp ? null : "loading");
  }
}
