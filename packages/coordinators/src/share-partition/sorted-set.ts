import { invariant } from "@vitrine/core";

const CHUNK_LENGTH_MAX = 256;

/** The first index whose item satisfies a predicate that is false for a prefix of the array and true after it. */
function firstIndex<Item>(items: readonly Item[], isReached: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isReached(items[middle]!)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** A sorted array in chunks, so that an insertion or a removal moves few items. No two items may compare as equal. */
export class SortedSet<Item> {
  readonly #compare: (a: Item, b: Item) => number;
  /** None is empty. */
  readonly #chunks: Item[][] = [];
  #size = 0;

  constructor(compare: (a: Item, b: Item) => number) {
    this.#compare = compare;
  }

  get size(): number {
    return this.#size;
  }

  first(): Item | undefined {
    return this.#chunks[0]?.[0];
  }

  /** The first item that satisfies the predicate, which must also hold for all later items. */
  find(isReached: (item: Item) => boolean): Item | undefined {
    const chunk = this.#chunks[this.#chunkIndex(isReached)];
    return chunk?.[firstIndex(chunk, isReached)];
  }

  add(item: Item): void {
    this.#size += 1;
    const isReached = (other: Item): boolean => this.#compare(other, item) >= 0;
    const at = Math.min(this.#chunkIndex(isReached), this.#chunks.length - 1);
    const chunk = this.#chunks[at];
    if (!chunk) {
      this.#chunks.push([item]);
      return;
    }
    chunk.splice(firstIndex(chunk, isReached), 0, item);
    if (chunk.length > CHUNK_LENGTH_MAX) this.#chunks.splice(at + 1, 0, chunk.splice(CHUNK_LENGTH_MAX / 2));
  }

  delete(item: Item): void {
    const isReached = (other: Item): boolean => this.#compare(other, item) >= 0;
    const at = this.#chunkIndex(isReached);
    const chunk = this.#chunks[at] ?? [];
    const [removed] = chunk.splice(firstIndex(chunk, isReached), 1);
    invariant(removed === item, "a sorted set does not have the item to delete");
    if (chunk.length === 0) this.#chunks.splice(at, 1);
    this.#size -= 1;
  }

  /** The set must not change during the iteration. */
  *[Symbol.iterator](): Generator<Item> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  #chunkIndex(isReached: (item: Item) => boolean): number {
    return firstIndex(this.#chunks, (chunk) => isReached(chunk[chunk.length - 1]!));
  }
}
