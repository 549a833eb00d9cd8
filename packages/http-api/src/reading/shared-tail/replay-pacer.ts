/** Makes long replays leave time for the live feeds of the same process (TL20). */

/** Replays yield for this long after a live record. */
const LIVE_MS = 1_000;
const WORK_MS = 3;
/** Bounds the cost for a replay that was waiting for its leader or its socket, not working. */
const PAUSE_MS_MAX = 20;

/**
 * Yielding to the event loop is not enough. A record needs many turns from its producer to its reader, and would wait
 * for a replay's slice in each of them.
 */
export class ReplayPacer {
  #liveUntilMs = 0;
  #resumeAtMs = 0;
  /** Null until a replay continues after the last pause. */
  #workingSinceMs: number | null = null;

  onLiveRecord(nowMs: number): void {
    this.#liveUntilMs = nowMs + LIVE_MS;
  }

  /** How long a replay must wait before its next delivery. All replays pause together, for as long as they worked. */
  pauseMs(nowMs: number): number {
    if (nowMs >= this.#liveUntilMs) return 0;
    if (nowMs < this.#resumeAtMs) return this.#resumeAtMs - nowMs;
    const workedMs = nowMs - (this.#workingSinceMs ??= nowMs);
    if (workedMs < WORK_MS) return 0;
    this.#workingSinceMs = null;
    this.#resumeAtMs = nowMs + Math.min(workedMs, PAUSE_MS_MAX);
    return this.#resumeAtMs - nowMs;
  }
}
