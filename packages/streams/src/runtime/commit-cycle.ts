/** Decides when an instance processes, commits and restarts its tasks (SU1 to SU4, SU25). It does no I/O. */

/** A transactional commit that races with a rebalance may be rejected, and most rebalances end sooner than this. */
const REBALANCE_DEFERRAL_MS = 1_000;
const BACKOFF_MS = 100;
const BACKOFF_MAX_MS = 5_000;
/** After this long without an abort, the backoff starts again. */
const BACKOFF_RESET_MS = 30_000;
const SLOW_START_RECORDS_MAX = 4_096;
/**
 * A commit writes every changed key to the changelog, the output and SQLite. With many keys that takes longer than the
 * interval, so an instance that is behind processes input for this many times as long as its last commit took.
 */
const BACKLOG_WORK_PER_COMMIT = 8;

export class CommitCycle {
  /** "draining": no input is taken until the tasks are flushed and committed. "aborted": no task may start. */
  phase: "processing" | "draining" | "aborted" = "processing";
  /** When the phase ends, or since when the tasks are draining. */
  atMs: number;
  /** How many more records may be processed before the next commit. */
  allowance = Infinity;
  readonly #intervalMs: number;
  readonly #intervalMaxMs: number;
  /** How much later than `atMs` the next commit may start while there is a backlog. */
  #backlogDeferralMs = 0;
  #recordsPerCommit = Infinity;
  #backoffMs = 0;
  #lastAbortMs = -Infinity;

  constructor(intervalMs: number, nowMs: number, intervalMaxMs = intervalMs) {
    this.#intervalMs = intervalMs;
    this.#intervalMaxMs = intervalMaxMs;
    this.atMs = nowMs + intervalMs;
  }

  /**
   * `urgency`: "now" for a revocation, a close or a processor's request; "deferred" during a rebalance; "backlog" while
   * the brokers have more input.
   */
  step(nowMs: number, urgency: "now" | "normal" | "deferred" | "backlog"): void {
    if (this.phase === "draining") return;
    if (this.phase === "aborted" && urgency !== "now") {
      if (nowMs >= this.atMs) this.#process(nowMs);
      return;
    }
    const deferralMs =
      urgency === "deferred" ? REBALANCE_DEFERRAL_MS : urgency === "backlog" ? this.#backlogDeferralMs : 0;
    const dueMs = this.atMs + deferralMs;
    if (urgency !== "now" && this.allowance > 0 && nowMs < dueMs) return;
    this.phase = "draining";
    this.atMs = nowMs;
  }

  onProcessed(count: number): void {
    this.allowance -= count;
  }

  /** After an interval without work, a record need not wait a whole one. Commits with work are no more frequent. */
  onCommitted(nowMs: number, hadWork = true): void {
    const workMs = Math.min(BACKLOG_WORK_PER_COMMIT * (nowMs - this.atMs), this.#intervalMaxMs);
    this.#backlogDeferralMs = Math.max(0, workMs - this.#intervalMs);
    const doubled = 2 * this.#recordsPerCommit;
    if (this.allowance <= 0) this.#recordsPerCommit = doubled > SLOW_START_RECORDS_MAX ? Infinity : doubled;
    this.#process(nowMs);
    if (!hadWork) this.atMs = nowMs + this.#intervalMs / 10;
  }

  /** Returns the backoff. */
  onAborted(nowMs: number): number {
    const isRepeated = nowMs - this.#lastAbortMs < BACKOFF_RESET_MS;
    this.#backoffMs = isRepeated ? Math.min(2 * this.#backoffMs, BACKOFF_MAX_MS) : BACKOFF_MS;
    this.#lastAbortMs = nowMs;
    this.#recordsPerCommit = 1;
    this.phase = "aborted";
    this.atMs = nowMs + this.#backoffMs;
    return this.#backoffMs;
  }

  #process(nowMs: number): void {
    this.phase = "processing";
    this.atMs = nowMs + this.#intervalMs;
    this.allowance = this.#recordsPerCommit;
  }
}
