/**
 * A turn that runs long after its deadline means that this process was paused, and that messages from other nodes are
 * still unread. Nodes that appear unresponsive then get two heartbeat intervals of grace. The grace period is granted
 * only once, so that a process that pauses repeatedly still detects failures.
 */
const LATE_MS = 100;

export class LateTurns {
  readonly #graceMs: number;
  #graceEndMs: number | null = null;

  constructor(heartbeatIntervalMs: number) {
    this.#graceMs = 2 * heartbeatIntervalMs;
  }

  /**
   * Whether the deadline and any grace period have passed. Call it in every turn, with null if there is no deadline.
   */
  isExpired(deadlineMs: number | null, nowMs: number): boolean {
    if (deadlineMs === null || deadlineMs > nowMs) {
      this.#graceEndMs = null;
      return false;
    }
    if (this.#graceEndMs === null && nowMs - deadlineMs > LATE_MS) this.#graceEndMs = nowMs + this.#graceMs;
    if (this.#graceEndMs !== null && nowMs < this.#graceEndMs) return false;
    this.#graceEndMs = null;
    return true;
  }

  /** When to check the deadline next. */
  nextMs(deadlineMs: number): number {
    return Math.max(deadlineMs, this.#graceEndMs ?? deadlineMs);
  }
}
