import { RECENT_FAILURES_MAX } from "./limits.ts";
import type { Span } from "./record-state.ts";
import { SortedSet } from "./sorted-set.ts";

interface Failure extends Span {
  readonly deliveryCount: number;
}

/** The most recent failures, because the complete state does not distinguish accepted from failed records (SP33). */
export class RecentFailures {
  readonly #byOffset = new SortedSet<Failure>((a, b) => a.firstOffset - b.firstOffset);
  readonly #ring: Failure[] = [];
  #next = 0;

  add({ firstOffset, lastOffset }: Span, deliveryCount: number): void {
    const oldest = this.#ring[this.#next];
    if (oldest && this.#at(oldest.firstOffset) === oldest) this.#byOffset.delete(oldest);
    const failure = { firstOffset, lastOffset, deliveryCount };
    this.#byOffset.add(failure);
    this.#ring[this.#next] = failure;
    this.#next = (this.#next + 1) % RECENT_FAILURES_MAX;
  }

  /** The delivery that failed the record; null if the record is not known to have failed. */
  deliveryCountOf(offset: number): number | null {
    return this.#at(offset)?.deliveryCount ?? null;
  }

  /** Drops the range that contains the offset, which may fail again. */
  forget(offset: number): void {
    const failure = this.#at(offset);
    if (failure) this.#byOffset.delete(failure);
  }

  #at(offset: number): Failure | null {
    const failure = this.#byOffset.find(({ lastOffset }) => lastOffset >= offset);
    return failure && failure.firstOffset <= offset ? failure : null;
  }
}
