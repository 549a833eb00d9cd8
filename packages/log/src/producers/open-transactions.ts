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

/** Of all logs without transactions; never written. */
const NONE = new Map<number, Offset>();

export class OpenTransactions {
  /** First offsets by producer, ascending: a transaction begins at the end of the log. */
  #undecided = NONE;
  /** By their markers, ascending. */
  #uncommitted: EndedTransaction[] = [];
  #firstOffset = Infinity;

  /** Where the oldest of them begins; Infinity = there is none. */
  get firstOffset(): number {
    return this.#firstOffset;
  }

  /** Where the oldest begins that has no marker; Infinity = all are decided. */
  get firstUndecidedOffset(): number {
    for (const offset of this.#undecided.values()) return offset;
    return Infinity;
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

  /** Everything below is committed, markers too. */
  onHighWatermark(highWatermark: Offset): void {
    const [first] = this.#uncommitted;
    if (first === undefined || first.markerOffset >= highWatermark) return;
    this.#uncommitted = this.#uncommitted.filter(({ markerOffset }) => markerOffset >= highWatermark);
    this.#look();
  }

  /** Begins anew with what is known after a start or a cut. */
  reset(undecided: readonly (readonly [number, Offset])[], uncommitted: readonly EndedTransaction[]): void {
    this.#undecided = undecided.length === 0 ? NONE : new Map(undecided.toSorted(([, a], [, b]) => a - b));
    this.#uncommitted = uncommitted.toSorted((a, b) => a.markerOffset - b.markerOffset);
    this.#look();
  }

  #look(): void {
    let first = this.firstUndecidedOffset;
    for (const { firstOffset } of this.#uncommitted) if (firstOffset < first) first = firstOffset;
    this.#firstOffset = first;
  }
}
