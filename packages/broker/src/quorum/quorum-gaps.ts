/**
 * The periods in which the metadata log does not reflect the cluster's state, because no quorum could commit to it
 * (B98a). The log records only the election that ends such a period. Only a running node knows when it began.
 */
import type { Offset } from "@vitrine/core";

export interface QuorumGap {
  /** End of the committed metadata log during the gap. */
  readonly offset: Offset;
  readonly fromMs: number;
  /** Time of the election that ended it; null while it lasts. */
  readonly toMs: number | null;
  /** False: this node was not watching, and the quorum may have been lost at any time in the gap, or not at all. */
  readonly isObserved: boolean;
}

/** A point in the cluster's history, at which all metadata records below `offset` are applied. */
export interface HistoryPoint {
  readonly offset: Offset;
  /** The wall clock of the controller that wrote the last record, adjusted so that it never decreases. */
  readonly timestampMs: number;
}

/** Beyond this, the two oldest gaps merge into an unobserved one. */
const GAPS_MAX = 1_000;
/**
 * A leader forgets refused connections before it resigns, so it briefly claims a quorum again. A loss that returns
 * this soon, with nothing committed in between, never ended.
 */
const RELAPSE_MS = 5_000;

export class QuorumGaps {
  readonly #ended: QuorumGap[] = [];
  #open: QuorumGap | null = null;
  #dismissed: { readonly gap: QuorumGap; readonly atMs: number } | null = null;
  /** Epoch of the last leader that was reachable. */
  #epoch = -1;
  #watchingSinceMs = Infinity;
  #hasQuorum = false;

  get hasQuorum(): boolean {
    return this.#hasQuorum;
  }

  /** Oldest first. */
  get all(): readonly QuorumGap[] {
    return this.#open === null ? this.#ended : [...this.#ended, this.#open];
  }

  /** The gap that contains a time. */
  at(timeMs: number): QuorumGap | undefined {
    return this.all.findLast(({ fromMs, toMs }) => fromMs <= timeMs && timeMs < (toMs ?? Infinity));
  }

  /** The leader of `epoch` is reachable and has its majority. */
  reached(epoch: number, nowMs: number): void {
    // A leader without a majority resigns. If the same one still leads, only this node was cut off.
    if (epoch === this.#epoch) {
      this.#dismissed = this.#open && { gap: this.#open, atMs: nowMs };
      this.#open = null;
    }
    this.#epoch = epoch;
    this.#hasQuorum = true;
    this.#watchingSinceMs = Math.min(this.#watchingSinceMs, nowMs);
  }

  /** No leader with a majority is reachable. `last` is the last applied point of the log. */
  lost(last: HistoryPoint, nowMs: number): void {
    this.#hasQuorum = false;
    const dismissed = this.#dismissed;
    this.#dismissed = null;
    if (dismissed?.gap.offset === last.offset && nowMs - dismissed.atMs < RELAPSE_MS) this.#open ??= dismissed.gap;
    this.#open ??= { offset: last.offset, fromMs: Math.max(nowMs, last.timestampMs + 1), toMs: null, isObserved: true };
  }

  /** A snapshot replaced the history, possibly including the election that would have ended the open gap. */
  skipped(): void {
    this.#open = null;
  }

  /**
   * Records an election, and returns the gap that it ends. Records after that gap's offset were committed only by this
   * election. `last` is the point before the election, and `after` lists the points after an offset.
   */
  elected(atMs: number, last: HistoryPoint, after: (offset: Offset) => readonly HistoryPoint[]): QuorumGap | null {
    const open = this.#open;
    this.#open = null;
    if (open === null) {
      if (atMs <= this.#watchingSinceMs && last.offset > 0)
        this.#add({ offset: last.offset, fromMs: last.timestampMs + 1, toMs: atMs, isObserved: false });
      return null;
    }
    // A leader takes seconds to notice that it has lost its majority, so its first uncommitted write is a better
    // estimate.
    const fromMs = Math.min(open.fromMs, after(open.offset)[0]?.timestampMs ?? Infinity);
    const gap = { ...open, fromMs, toMs: atMs };
    return this.#add(gap) ? gap : null;
  }

  #add(gap: QuorumGap & { readonly toMs: number }): boolean {
    if (gap.fromMs >= gap.toMs) return false;
    this.#ended.push(gap);
    if (this.#ended.length > GAPS_MAX) {
      const { offset, fromMs } = this.#ended.shift()!;
      this.#ended[0] = { offset, fromMs, toMs: this.#ended[0]!.toMs, isObserved: false };
    }
    return true;
  }
}
