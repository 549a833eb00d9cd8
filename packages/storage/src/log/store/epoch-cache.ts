import { invariant, type Offset } from "@vitrine/core";

/** Where a leader epoch began in a log. */
export interface EpochEntry {
  readonly epoch: number;
  readonly startOffset: Offset;
}

/** An epoch and its end offset in this log. Both are -1 if the log has no epochs (Kafka's UNDEFINED_EPOCH_OFFSET). */
export interface EpochEnd {
  readonly epoch: number;
  /** Exclusive. */
  readonly endOffset: number;
}

/**
 * Maps leader epochs to their start offsets (KIP-101, KIP-279), so that a follower can find where its log diverges.
 * Invariant: entries strictly increase in epoch and in start offset.
 */
export class EpochCache {
  #entries: EpochEntry[];
  readonly #onChange: () => void;

  constructor(entries: readonly EpochEntry[] = [], onChange: () => void = () => {}) {
    this.#entries = [...entries];
    this.#onChange = onChange;
    for (let i = 1; i < this.#entries.length; i++) {
      const before = this.#entries[i - 1]!;
      const entry = this.#entries[i]!;
      invariant(before.epoch < entry.epoch && before.startOffset < entry.startOffset, "epoch entries must increase");
    }
  }

  /** Oldest first. The array is never changed afterwards. */
  get entries(): readonly EpochEntry[] {
    return this.#entries;
  }

  /** -1 if the cache is empty. */
  get latestEpoch(): number {
    const { length } = this.#entries;
    return length > 0 ? this.#entries[length - 1]!.epoch : -1;
  }

  /**
   * Records that an epoch starts at an offset. As in Kafka, conflicting entries (a later start or epoch) are removed.
   * Repeating an epoch changes nothing.
   */
  assign(epoch: number, startOffset: Offset): void {
    invariant(epoch >= 0, `not a valid leader epoch: ${epoch}`);
    const last = this.#entries.at(-1);
    if (last && last.epoch === epoch && last.startOffset <= startOffset) return;
    // Copy on write, because a pending write batch may still refer to the old array.
    const retained = this.#entries.findLastIndex((entry) => entry.epoch < epoch && entry.startOffset < startOffset) + 1;
    this.#entries = [...this.#entries.slice(0, retained), { epoch, startOffset }];
    this.#onChange();
  }

  /**
   * Removes the epochs that start at or after the new log end, even if no record was truncated. Otherwise a follower
   * would retry forever (KAFKA-10706).
   */
  truncateFromEnd(endOffset: Offset): void {
    const retained = this.#entries.filter((entry) => entry.startOffset < endOffset);
    if (retained.length === this.#entries.length) return;
    this.#entries = retained;
    this.#onChange();
  }

  /** Removes the epochs that end at or before the new log start. The epoch that spans it then starts there. */
  truncateFromStart(startOffset: Offset): void {
    const later = this.#entries.findIndex((entry) => entry.startOffset > startOffset);
    const spanning = (later === -1 ? this.#entries.length : later) - 1;
    if (spanning < 0 || (spanning === 0 && this.#entries[0]!.startOffset === startOffset)) return;
    this.#entries = [{ epoch: this.#entries[spanning]!.epoch, startOffset }, ...this.#entries.slice(spanning + 1)];
    this.#onChange();
  }

  clear(): void {
    if (this.#entries.length === 0) return;
    this.#entries = [];
    this.#onChange();
  }

  /**
   * Returns the largest known epoch at or below the requested one, and its end offset (KIP-279). If all entries are
   * newer, returns the requested epoch and the first start offset. Both are -1 for an empty cache or a negative epoch.
   */
  endOffsetFor(requestedEpoch: number, logEndOffset: Offset): EpochEnd {
    if (requestedEpoch < 0 || this.#entries.length === 0) return { epoch: -1, endOffset: -1 };
    const higher = this.#entries.findIndex((entry) => entry.epoch > requestedEpoch);
    if (higher === -1) return { epoch: this.latestEpoch, endOffset: logEndOffset };
    const endOffset = this.#entries[higher]!.startOffset;
    return { epoch: higher === 0 ? requestedEpoch : this.#entries[higher - 1]!.epoch, endOffset };
  }

  /** The epoch that wrote an offset, or -1 when that is not known. */
  epochAt(offset: number): number {
    return this.#entries.findLast((entry) => entry.startOffset <= offset)?.epoch ?? -1;
  }
}
