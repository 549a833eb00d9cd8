/** Disjoint offset ranges in ascending order. They are kept in blocks, so that a change does not move all of them. */
import type { ShareStateRange } from "@vitrine/protocol/types";

const BLOCK_LENGTH_MAX = 256;

export class RangeList<Range extends Pick<ShareStateRange, "firstOffset" | "lastOffset">> {
  /** No block is empty. */
  readonly #blocks: Range[][] = [];

  *[Symbol.iterator](): Iterator<Range> {
    for (const block of this.#blocks) yield* block;
  }

  /** The lowest range that ends at or after the offset. */
  ceiling(offset: number): Range | undefined {
    const block = this.#blocks[this.#blockIndex(offset)];
    return block?.[indexIn(block, offset)];
  }

  /** The range must not overlap any in the list. */
  insert(range: Range): void {
    const at = Math.min(this.#blockIndex(range.lastOffset), this.#blocks.length - 1);
    const block = this.#blocks[at];
    if (!block) return void this.#blocks.push([range]);
    block.splice(indexIn(block, range.lastOffset), 0, range);
    if (block.length > BLOCK_LENGTH_MAX) this.#blocks.splice(at + 1, 0, block.splice(BLOCK_LENGTH_MAX / 2));
  }

  /** The range must be in the list. */
  remove(range: Range): void {
    const at = this.#blockIndex(range.lastOffset);
    const block = this.#blocks[at]!;
    block.splice(indexIn(block, range.lastOffset), 1);
    if (block.length === 0) this.#blocks.splice(at, 1);
  }

  #blockIndex(offset: number): number {
    return firstIndex(this.#blocks.length, (at) => this.#blocks[at]!.at(-1)!.lastOffset >= offset);
  }
}

function indexIn(block: readonly { readonly lastOffset: number }[], offset: number): number {
  return firstIndex(block.length, (at) => block[at]!.lastOffset >= offset);
}

/** Binary search. Returns `length` if no index matches. */
function firstIndex(length: number, matches: (index: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
