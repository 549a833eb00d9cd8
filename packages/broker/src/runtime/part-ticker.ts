/**
 * Ticks a broker's components and tracks their earliest deadline. Most turns of a busy broker only move records, so the
 * control plane is skipped in those until its deadline (T15).
 */
import type { BrokerPart } from "./broker-part.ts";

export class PartTicker {
  readonly #all: readonly BrokerPart[];
  readonly #dataPlane: readonly BrokerPart[];
  readonly #controlPlane: readonly BrokerPart[];
  readonly #quorum: { readonly revision: number };
  /** The quorum's revision when the control plane was last ticked. */
  #tickedRevision = -1;
  /** null: the control plane was ticked since the deadline was computed. */
  #controlDeadlineMs: number | null = null;

  /** `all` is in tick order, and includes `dataPlane`: the components that any input can affect. */
  constructor(all: readonly BrokerPart[], dataPlane: readonly BrokerPart[], quorum: { readonly revision: number }) {
    this.#all = all;
    this.#dataPlane = dataPlane.filter((part) => part.tick !== undefined || part.nextDeadlineMs !== undefined);
    this.#controlPlane = all.filter((part) => !dataPlane.includes(part));
    this.#quorum = quorum;
  }

  tick(nowMs: number, isDataOnly: boolean): void {
    const skipsControl = isDataOnly && nowMs < (this.#cachedDeadlineMs() ?? -Infinity);
    if (!skipsControl) {
      this.#tickedRevision = this.#quorum.revision;
      this.#controlDeadlineMs = null;
    }
    const parts = skipsControl ? this.#dataPlane : this.#all;
    for (const part of parts) part.tick?.();
  }

  /** Call at the end of each turn. */
  nextDeadlineMs(): number {
    this.#controlDeadlineMs = this.#cachedDeadlineMs() ?? earliestDeadlineMs(this.#controlPlane);
    return Math.min(this.#controlDeadlineMs, earliestDeadlineMs(this.#dataPlane));
  }

  /**
   * A write can reach the control plane only through the quorum: as a commit, or as an ISR change on the controller.
   */
  #cachedDeadlineMs(): number | null {
    return this.#tickedRevision === this.#quorum.revision ? this.#controlDeadlineMs : null;
  }
}

function earliestDeadlineMs(parts: readonly BrokerPart[]): number {
  let earliestMs = Infinity;
  for (const part of parts) earliestMs = Math.min(earliestMs, part.nextDeadlineMs?.() ?? Infinity);
  return earliestMs;
}
