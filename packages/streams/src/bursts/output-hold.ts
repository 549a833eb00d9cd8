/** Decides whether output waits for the commit, so that a slow burst runs outside the transaction (SB5, SB6). */
import type { TopologyPlan } from "../core/plan.ts";

export const HELD_BYTES_MAX = 64 << 20;

interface Timing {
  readonly isExactlyOnce: boolean;
  readonly commitIntervalMs: number;
  readonly transactionTimeoutMs: number;
}

export class OutputHold {
  isHolding = false;
  /** Whether a burst that was too large to hold has kept the current transaction open beyond its timeout. */
  hasOverrun = false;
  readonly #timing: Timing;
  #holdsAlways: boolean;
  #hasOverflowed = false;

  constructor({ subtopologies }: Pick<TopologyPlan, "subtopologies">, timing: Timing) {
    this.#timing = timing;
    this.#holdsAlways = subtopologies.some(({ nodes }) => nodes.some(({ label }) => label === "mapAsync"));
  }

  /** Call it before output is sent. `transactionAgeMs` is 0 without a transaction. */
  step(phase: "processing" | "burst" | "commit", bytes: number, transactionAgeMs: number): void {
    const { isExactlyOnce, commitIntervalMs, transactionTimeoutMs } = this.#timing;
    const isOpen = transactionAgeMs > 0;
    this.#holdsAlways ||= transactionAgeMs > (commitIntervalMs + transactionTimeoutMs) / 2;
    const isWanted = isExactlyOnce && !isOpen && phase !== "commit" && (this.#holdsAlways || phase === "burst");
    if (!isOpen) this.#hasOverflowed = isWanted && bytes > HELD_BYTES_MAX;
    this.isHolding = isWanted && !this.#hasOverflowed;
    this.hasOverrun = this.#hasOverflowed && phase === "burst" && transactionAgeMs >= transactionTimeoutMs;
  }
}
