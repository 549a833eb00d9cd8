/**
 * The transactions that hold back the last stable offset: those without a marker, and those whose marker is not yet
 * committed. Until the high watermark passes a marker, the next leader may not have it.
 */
import type { Offset } from "@vitrine/core";

/** A transaction that a marker has ended. */
export interface EndedTransaction {
  readonly firstOffset: Offset;
  readonly markerOffset: Offset;
}

/** Shared by all logs without transactions. Never modified. */
const NONE = new Map<number, Offset>();

export class OpenTransactions {
  /** First offsets by producer id. Insertion order is ascending, because a transaction begins at the log end. */
  #undecided = NONE;
  /** Ordered by marker offset. */
  #uncommitted: EndedTransaction[] = [];
  #firstOffset = Infinity;

  /** The first offset of the oldest open transaction; Infinity if there is none. */
  get firstOffset(): number {
    return this.#firstOffset;
  }

  /** The first offset of the oldest transaction without a marker; Infinity if there is none. */
  get firstUndecidedOffset(): number {
    for (const offset of this.#undecided.values()) return offset;
    return Infinity;
  }

  /** The first offsets of the transactions without a marker, by producer id. */
  get undecided(): ReadonlyMap<number, Offset> {
    return this.#undecided;
  }

  begin(producerId: number, firstOffset: Offset): void {
    if (this.#undecided === NONE) this.#undecided = new Map();
    this.#undecided.set(producerId, firstOffset);
    if (firstOffset < this.#firstOffset) this.#firstOffset = firstOffset;
  }

  end(producerId: number, transaction: EndedTransaction): void {
    this.#undecided.delete(producerId);
    this.#uncommitted.push(transaction);
  }

  /** Removes the transactions whose markers are now committed. */
  onHighWatermark(highWatermark: Offset): void {
    const [first] = this.#uncommitted;
    if (first === undefined || first.markerOffset >= highWatermark) return;
    this.#uncommitted = this.#uncommitted.filter(({ markerOffset }) => markerOffset >= highWatermark);
    this.#updateFirstOffset();
  }

  /** Replaces the state after startup or a truncation. */
  reset(undecided: readonly (readonly [number, Offset])[], uncommitted: readonly EndedTransaction[]): void {
    this.#undecided = undecided.length === 0 ? NONE : new Map(undecided.toSorted(([, a], [, b]) => a - b));
    this.#uncommitted = uncommitted.toSorted((a, b) => a.markerOffset - b.markerOffset);
    this.#updateFirstOffset();
  }

  #updateFirstOffset(): void {
    let first = this.firstUndecidedOffset;
    for (const { firstOffset } of this.#uncommitted) if (firstOffset < first) first = firstOffset;
    this.#firstOffset = first;
  }
}
