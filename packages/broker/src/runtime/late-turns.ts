/**
 * A turn that runs long after its deadline means that this process was paused, and that messages from other nodes are
 * still unread. Nodes that appear unresponsive then get two heartbeat intervals of grace. The grace period is granted
 * only once, so that a process that pauses repeatedly still detects failures.
 */
const LATE_MS = 100;

export class LateTurns {
  readonly #listenMs: number;
  #listensUntilMs: number | null = null;

  constructor(heartbeatIntervalMs: number) {
    this.#listenMs = 2 * heartbeatIntervalMs;
  }

  /**
   * Whether the deadline and any grace period have passed. Call it in every turn, with null if there is no deadline.
   */
  isOver(deadlineMs: number | null, nowMs: number): boolean {
    if (deadlineMs === null || deadlineMs > nowMs) {
      this.#listensUntilMs = null;
      return false;
    }
    if (this.#listensUntilMs === null && nowMs - deadlineMs > LATE_MS) this.#listensUntilMs = nowMs + this.#listenMs;
    if (this.#listensUntilMs !== null && nowMs < this.#listensUntilMs) return false;
    this.#listensUntilMs = null;
    return true;
  }

  /** When to check the deadline next. */
  nextMs(deadlineMs: number): number {
    return Math.max(deadlineMs, this.#listensUntilMs ?? deadlineMs);
  }
}
