/** Aborted transactions, whose records `read_committed` consumers skip (KIP-98). Lists are in marker order. */
import type { Offset } from "@vitrine/core";
import type { LogOp } from "../store/log-op.ts";
import type { AbortedTransaction, Batch } from "../types.ts";

const NONE: readonly AbortedTransaction[] = [];
/** The smallest list length at which entries of evicted batches are pruned. */
const PRUNE_LENGTH_MIN = 64;

/** The aborted transactions with records in [from, upTo). */
export function abortedIn(all: readonly AbortedTransaction[], from: number, upTo: number): AbortedTransaction[] {
  const found: AbortedTransaction[] = [];
  for (let at = firstEndingAt(all, from); at < all.length; at++) {
    const transaction = all[at]!;
    if (transaction.firstOffset < upTo) found.push(transaction);
    if (transaction.lastStableOffset >= upTo) break;
  }
  return found;
}

/** The aborted transactions that overlap the result of a read. */
export function abortedAmong(
  all: readonly AbortedTransaction[],
  from: Offset,
  batches: readonly Batch[],
): readonly AbortedTransaction[] {
  const last = batches.at(-1);
  if (all.length === 0 || !last) return NONE;
  return abortedIn(all, from, last.meta.lastOffset + 1);
}

/** Sorts by first offset, the order used in fetch responses. */
export function byFirstOffset(all: readonly AbortedTransaction[]): readonly AbortedTransaction[] {
  return all.length < 2 ? all : all.toSorted((a, b) => a.firstOffset - b.firstOffset);
}

/**
 * A disk's aborted transactions after an operation. A transaction whose marker compaction removed or emptied has no
 * records left.
 */
export function abortedAfter(all: readonly AbortedTransaction[], op: LogOp): readonly AbortedTransaction[] {
  switch (op.type) {
    case "aborted":
      return [...all, op.transaction];
    case "restart":
      return NONE;
    case "truncate":
      return all.length === 0 ? all : all.filter(({ lastOffset }) => lastOffset < op.offset);
    case "log-start":
      return all.length === 0 ? all : all.filter(({ lastOffset }) => lastOffset >= op.offset);
    case "replace": {
      if (op.aborted)
        return [...all.slice(0, firstEndingAt(all, op.from)), ...op.aborted, ...all.slice(firstEndingAt(all, op.upTo))];
      if (all.length === 0) return all;
      const left = new Set(op.batches.flatMap(({ meta }) => (meta.recordCount > 0 ? [meta.lastOffset] : [])));
      return all.filter(({ lastOffset }) => lastOffset < op.from || lastOffset >= op.upTo || left.has(lastOffset));
    }
    default:
      return all;
  }
}

/** The aborted transactions whose markers are still in memory. Older ones are only on disk. */
export class RecentAborted {
  #all: AbortedTransaction[] = [];
  #pruneAt = PRUNE_LENGTH_MIN;

  get all(): readonly AbortedTransaction[] {
    return this.#all;
  }

  /** `memoryStart` is the offset of the oldest batch in memory. */
  add(transaction: AbortedTransaction, memoryStart: Offset): void {
    if (this.#all.length >= this.#pruneAt) this.dropBelow(memoryStart);
    this.#all.push(transaction);
  }

  dropBelow(offset: Offset): void {
    this.#all.splice(0, firstEndingAt(this.#all, offset));
    this.#pruneAt = Math.max(PRUNE_LENGTH_MIN, this.#all.length * 2);
  }

  truncateTo(offset: Offset): void {
    this.#all.length = firstEndingAt(this.#all, offset);
  }
}

/** The index of the first transaction whose marker is at or above `offset`. */
function firstEndingAt(all: readonly AbortedTransaction[], offset: number): number {
  let low = 0;
  let high = all.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (all[middle]!.lastOffset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
